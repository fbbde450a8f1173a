// Warns about Secrets that have changed since the backup, and that a restore does not touch. Most
// databases store their passwords with their data, so the restored passwords would not match them.
import type { Secret } from '../../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../../core/api/meta/group-kind.ts';
import { jsonEqual } from '../../../../../core/api/meta/json-equal.ts';
import {
  nameOf,
  namespacedName,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../../../core/api/meta/status-error.ts';
import { secrets } from '../../../../../core/api/resources.ts';
import { warningOf } from '../../../../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../../core/volume-copy/operation-context.ts';
import { isHelmRecord } from '../../../objects/helm-release.ts';
import { isSameButForAddresses } from '../../copies/own-addresses.ts';
import { isForCopy, type RestoreDecision } from '../../plan/decide-restore.ts';
import type { RestoredPasswords } from '../../plan/plan-passwords.ts';

interface ComparedSecrets {
  /** The backup's objects of the application. */
  readonly stored: KubernetesObject[];
  readonly decision: RestoreDecision | undefined;
  /** The keys that the restore brings back. */
  readonly passwords?: readonly RestoredPasswords[];
}

export const changedSecretsWarning = (names: readonly string[]) =>
  `Secret ${names.join(', ')} has changed since the backup and stays as it is, but the restored data may expect the earlier passwords or keys; ` +
  'to get those back too, delete the Secret, restore once more without --in-place, and restart the pods';

export async function warnOfSecrets(
  { client }: OpenCluster,
  { stored, decision, passwords = [] }: ComparedSecrets,
  { warn }: OperationContext,
) {
  const changed = new Set<string>();
  const absent = new Set<string>();
  for (const secret of stored.filter(
    (object): object is Secret => groupKindOf(object) === '/Secret',
  )) {
    const name = namespacedName(secret);
    if (isHelmRecord(secret)) continue;
    const live = await client
      .resource(secrets)
      .get(name)
      .catch((error: unknown) =>
        isNotFound(error) ? void absent.add(name.name) : ignoring(isForbidden)(error),
      );
    if (!live || jsonEqual(live.data ?? {}, secret.data ?? {})) continue;
    const restored = passwords.find((one) => nameOf(one.live) === name.name);
    if (restored) {
      warnOfOtherKeys(secret, restored, warn);
      continue;
    }
    const from = decision?.from.namespace ?? name.namespace;
    if (!isSameButForAddresses([live, secret], { around: stored, from })) changed.add(name.name);
  }
  const isCopy = !!decision && isForCopy(decision);
  const source = decision?.isPromotion ? 'the copy' : 'the original';
  const target = decision?.isPromotion ? 'the original' : 'the copy';
  if (isCopy && absent.size > 0)
    warn(
      ...warningOf(
        'missing-secret',
        `${target} lacks ${source}'s Secret ${[...absent].join(', ')}, whose passwords or keys the data may expect`,
      ),
    );
  if (changed.size === 0) return;
  if (isCopy)
    return warn(
      ...warningOf(
        'changed-secret',
        `Secret ${[...changed].join(', ')} of ${target} differs from ${source}'s and stays as it is, but the data may expect ${source}'s passwords or keys; until you set ${target}'s in its database, its clients and replicas may be unable to log in`,
      ),
    );
  warn(changedSecretsWarning([...changed]));
}

function warnOfOtherKeys(
  { data: stored = {} }: Secret,
  { live, data }: RestoredPasswords,
  warn: OperationContext['warn'],
): void {
  const keys = Object.keys(stored).filter(
    (key) => !(key in data) && live.data?.[key] !== stored[key],
  );
  if (keys.length > 0)
    warn(
      ...warningOf(
        'changed-keys',
        `these keys of Secret ${nameOf(live)} differ from the backup and stay as they are, because the database does not read them as passwords: ${keys.join(', ')}`,
        'Check whether one of them contains the present password, or is a key that the restored data needs',
      ),
    );
}
