// Finds the passwords in Secrets that an upgrade has changed.
import type { Pod, Secret } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { mentionsPassword } from '../../catalog/plan/secret-names.ts';

/**
 * Certificates and session keys may change with each upgrade. Passwords and Erlang cookies may not,
 * because they are stored with the data.
 */
const isStored = (key: string) => mentionsPassword(key) || /erlang.?cookie/i.test(key);

/** Returns `Secret NAME, key KEY` for each changed password that one of the pods uses. */
export function changedPasswords(
  before: readonly Secret[],
  after: readonly Secret[],
  pods: readonly Pod[],
): string[] {
  return after.flatMap((secret) => {
    const old = before.find((other) => keyOf(other) === keyOf(secret))?.data ?? {};
    if (!pods.some((pod) => uses(pod, secret))) return [];
    return Object.entries(secret.data ?? {})
      .filter(([key, value]) => isStored(key) && key in old && old[key] !== value)
      .map(([key]) => `Secret ${nameOf(secret)}, key ${key}`);
  });
}

function uses(pod: Pod, secret: Secret): boolean {
  const { containers = [], initContainers = [], volumes = [] } = pod.spec ?? {};
  const names = [
    ...[...containers, ...initContainers].flatMap(({ env = [], envFrom = [] }) => [
      ...env.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name),
      ...envFrom.map(({ secretRef }) => secretRef?.name),
    ]),
    ...volumes.flatMap((volume) => [
      volume.secret?.secretName,
      ...(volume.projected?.sources ?? []).map((source) => source.secret?.name),
    ]),
  ];
  return namespaceOf(pod) === namespaceOf(secret) && names.includes(nameOf(secret));
}
