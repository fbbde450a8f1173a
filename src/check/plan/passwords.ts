// Finds the passwords in Secrets: those that an upgrade has changed, and those to hide.
import type { Pod, Secret } from '../../api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../api/meta/object.ts';

/** Certificates and session keys may change with each upgrade. These are stored with the data. */
const PASSWORD_KEY = /passw|(^|[-_.])(pass|pwd)$|erlang.?cookie/i;

/** Returns `Secret NAME, key KEY` for each changed password that one of the pods uses. */
export function changedPasswords(
  before: readonly Secret[],
  after: readonly Secret[],
  pods: readonly Pod[],
): string[] {
  return after.flatMap((secret) => {
    const old = before.find((one) => keyOf(one) === keyOf(secret))?.data ?? {};
    if (!pods.some((pod) => uses(pod, secret))) return [];
    return Object.entries(secret.data ?? {})
      .filter(([key, value]) => PASSWORD_KEY.test(key) && key in old && old[key] !== value)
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

const CONFIDENTIAL_KEY = /pass|pwd|secret|token|key|cookie|auth|credential|salt/i;
/** Hiding a shorter text would garble a report. A long one is hidden whatever its key is. */
const [HIDDEN_LENGTH_MIN, ALWAYS_HIDDEN_LENGTH, HIDDEN_LENGTH_MAX] = [3, 16, 4096];

/** The values of Secrets that a report must not show. */
export function passwordsIn(secrets: readonly Secret[]): string[] {
  return secrets.flatMap(({ data = {}, stringData = {} }) => {
    const decoded = Object.entries(data).map(([key, value]) => [
      key,
      Buffer.from(value, 'base64').toString(),
    ]);
    return [...decoded, ...Object.entries(stringData)].flatMap(([key = '', value = '']) => {
      const text = String(value).trim();
      const least = CONFIDENTIAL_KEY.test(key) ? HIDDEN_LENGTH_MIN : ALWAYS_HIDDEN_LENGTH;
      // A Secret may hold a whole configuration file or URL, of which a log shows only a part.
      const parts = text.matchAll(
        /(?:pass\w*|secret|token)["']?[ \t]*[:= ][ \t]*["']?([^\s"',;]{6,})|:\/\/[^/:@\s]*:([^/@\s]{3,})@/gi,
      );
      const inner =
        text.length > HIDDEN_LENGTH_MAX * 16
          ? []
          : Array.from(parts, ([, word, login]) => word ?? login ?? '');
      return text.length >= least && text.length <= HIDDEN_LENGTH_MAX ? [text, ...inner] : inner;
    });
  });
}
