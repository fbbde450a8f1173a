// The command that removes the newline that `echo` has added to an entry of a Secret.

/** The value passes through pipes only, so it is in no argument and on no screen. */
export function trimCommand(namespace: string, secretName: string, entry: string): string {
  const kubectl = `kubectl -n ${namespace}`;
  return [
    `${kubectl} get secret ${secretName} -o 'jsonpath={.data.${entry}}'`,
    'base64 -d',
    String.raw`tr -d '\r\n'`,
    `${kubectl} create secret generic ${secretName} --from-file=${entry}=/dev/stdin --dry-run=client -o json`,
    `${kubectl} patch secret ${secretName} --patch-file=/dev/stdin`,
  ].join(' | ');
}
