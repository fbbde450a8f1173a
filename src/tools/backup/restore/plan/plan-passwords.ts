// Decides which passwords a restore in place brings back. After a reinstallation a Secret has a new
// password, which the restored database does not know.
import type { PodSpec, Secret } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { dataOriginOf } from '../../../../core/api/ordinal/data-origin.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import type { ClassifiedClaim } from './claim-state.ts';
import { passwordKeys, usedKeys } from './password-keys.ts';

/** The field manager of the restored keys, by which a continued restore recognizes them. */
export const PASSWORD_MANAGER = 'ordinal-restore-passwords';

/** A workload, or a pod with PVCs that belongs to none. */
export interface SecretUser {
  readonly specs: readonly PodSpec[];
  readonly hasClaims: boolean;
  /** Its PVCs that the restore replaces. */
  readonly restored: readonly Pick<ClassifiedClaim, 'stored' | 'live'>[];
}

export interface PasswordFacts {
  /** The earliest time at which the backup can have been taken, by the cluster's clock. */
  readonly earliestMs: number;
  /** For an undo: the keys that the restore has overwritten, such as `db/password`. */
  readonly undone?: readonly string[] | undefined;
  /** The Secrets of the backup. */
  readonly stored: readonly Secret[];
  /** The present Secrets and ConfigMaps of the restored workloads. */
  readonly settings: readonly KubernetesObject[];
  /** All of the namespace, also those that are not restored. */
  readonly workloads: readonly SecretUser[];
}

export interface RestoredPasswords {
  readonly live: Secret;
  /** The backup's values of the keys that the databases read as passwords, in base64. */
  readonly data: Readonly<Record<string, string>>;
  /** The PVCs of the databases that use the Secret. */
  readonly claims: readonly string[];
}

export type PasswordValues = Pick<RestoredPasswords, 'live' | 'data'>;

export function planPasswords(facts: PasswordFacts): RestoredPasswords[] {
  const { earliestMs, undone = [], settings, workloads } = facts;
  // The UID decides, because clocks differ. The time matters for a backup of an unknown cluster.
  const isNewer = (live: KubernetesObject, stored: KubernetesObject) => {
    const isOlder = Date.parse(live.metadata.creationTimestamp ?? '') < earliestMs;
    return uidOf(live) !== uidOf(stored) && !isOlder;
  };
  // A migrated or moved PVC is a new object with the old data.
  const hasNewClaims = ({ restored }: SecretUser) =>
    restored.every(
      ({ live, stored }) =>
        !live || (isNewer(live, stored) && !dataOriginOf(live).claims.includes(uidOf(stored))),
    );
  return facts.stored.flatMap((stored) => {
    const name = nameOf(stored);
    const live = settings.find(
      (object): object is Secret => object.kind === 'Secret' && nameOf(object) === name,
    );
    if (!live || live.immutable || controllerOf(live)) return [];
    const keysOf = ({ specs }: SecretUser) =>
      specs.flatMap((spec) => (serversOfPod(spec).length > 0 ? usedKeys(spec, [live]) : []));
    const users = workloads.filter((workload) => keysOf(workload).length > 0);
    const databases = users.filter(({ restored }) => restored.length > 0);
    const isReinstalled = isNewer(live, stored) && databases.every(hasNewClaims);
    const isUndone = (key: string) => undone.includes(`${name}/${key}`);
    const entries = databases
      .flatMap(({ specs }) => specs.flatMap((spec) => passwordKeys(spec, settings)))
      .filter(({ secret, key }) => secret === name && (isReinstalled || isUndone(key)))
      .flatMap(({ key }) => (stored.data?.[key] ? [[key, stored.data[key]] as const] : []));
    const data = Object.fromEntries(entries);
    // A cache without a PVC is no obstacle if it has a key of its own.
    const isShared = users
      .filter((user) => !databases.includes(user))
      .some((user) => user.hasClaims || keysOf(user).some(({ key }) => key in data));
    const claims = databases.flatMap(({ restored }) => restored.map((one) => nameOf(one.stored)));
    return entries.length > 0 && !isShared ? { live, data, claims } : [];
  });
}

/** The keys whose present values differ from the backup's. */
export const changedKeys = ({ live, data }: PasswordValues): string[] =>
  Object.keys(data).filter((key) => live.data?.[key] !== data[key]);

/** The keys that a restore has written and that nobody has changed since, and when it wrote. */
export function writtenKeys({ live, data }: PasswordValues) {
  const entry = live.metadata.managedFields?.find(({ manager }) => manager === PASSWORD_MANAGER);
  const owned = (entry?.fieldsV1 as { 'f:data'?: object } | undefined)?.['f:data'] ?? {};
  return { keys: Object.keys(data).filter((key) => `f:${key}` in owned), time: entry?.time };
}
