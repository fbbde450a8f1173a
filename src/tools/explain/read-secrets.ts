// Checks the TLS Secrets of Ingresses. Only their problems are kept, not their data.
import type { Ingress } from '../../core/api/generated/types.ts';
import { namespaceOf, splitKey } from '../../core/api/meta/object.ts';
import { isNotFound } from '../../core/api/meta/status-error.ts';
import { readKeyPair, type UnfitSecret } from '../../core/api/networking/tls-secret.ts';
import { secrets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';

/** By `namespace/name`. Throws StatusError where the reader may not see them. */
export async function readUnfitSecrets(
  client: Client,
  ingresses: readonly Ingress[],
): Promise<Map<string, UnfitSecret>> {
  const keys = ingresses.flatMap((ingress) =>
    (ingress.spec?.tls ?? []).flatMap(({ secretName }) =>
      secretName ? `${namespaceOf(ingress)}/${secretName}` : [],
    ),
  );
  const unfit = new Map<string, UnfitSecret>();
  const look = async (key: string) => {
    const name = splitKey(key);
    const secret = await client
      .resource(secrets)
      .get(name)
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
        return undefined;
      });
    const pair = readKeyPair(name.name, secret);
    if ('reason' in pair) unfit.set(key, pair);
  };
  await Promise.all([...new Set(keys)].map(look));
  return unfit;
}
