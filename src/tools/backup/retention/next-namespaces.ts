// The order in which the namespaces in the backups of a cluster are verified.

interface Backup {
  readonly info?: { readonly volumes?: readonly { claim: string; measure?: object }[] } | undefined;
  readonly verifications?: readonly { scope: string; time: string; foundBy?: string }[];
}

export function namespacesWithData({ info }: Backup): string[] {
  const withData = (info?.volumes ?? []).filter(({ measure }) => measure);
  return [...new Set(withData.map(({ claim }) => claim.split('/')[0]!))].toSorted();
}

/** The namespaces of `newest` that have data, beginning after the one that was verified last. */
export function nextNamespaces(newest: Backup, all: readonly Backup[]): string[] {
  const namespaces = namespacesWithData(newest);
  const last = all
    .flatMap(({ verifications = [] }) => verifications)
    .filter(({ scope, foundBy }) => !foundBy && /^([^.]+)\.namespace\.\1$/.test(scope))
    .toSorted((one, other) => Date.parse(one.time) - Date.parse(other.time))
    .at(-1)
    ?.scope.split('.')[0];
  const isLater = (namespace: string) => namespace > (last ?? '');
  return [...namespaces.filter(isLater), ...namespaces.filter((namespace) => !isLater(namespace))];
}
