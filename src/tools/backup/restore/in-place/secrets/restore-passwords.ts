// Gives the Secrets of reinstalled databases the passwords of the restored data. A present value is
// overwritten only when the replaced data or another Secret has it.
import { podSpecsOf } from '../../../../../core/api/core/pod/pod-specs.ts';
import { claimNames } from '../../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, Secret } from '../../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isNotFound,
  StatusError,
} from '../../../../../core/api/meta/status-error.ts';
import { secrets } from '../../../../../core/api/resources.ts';
import type { Client } from '../../../../../core/client/client.ts';
import { listPods } from '../../../../../core/client/list-pods.ts';
import type { OperationContext } from '../../../../../core/volume-copy/operation-context.ts';
import { readSettingObjects } from '../../../../members/setting-objects.ts';
import { CLOCK_SKEW_MS_MAX, sha256 } from '../../../format/backup-format.ts';
import { claimWorkloads, listWorkloads } from '../../../objects/claim-workloads.ts';
import type { NamespaceView } from '../../../objects/namespace-view.ts';
import type { ReadBackup } from '../../../read/read-backup.ts';
import {
  changedKeys,
  PASSWORD_MANAGER,
  planPasswords,
  writtenKeys,
  type PasswordValues,
  type RestoredPasswords,
} from '../../plan/plan-passwords.ts';
import { claimsOf } from '../empty-workloads.ts';
import type { RestoredMember } from '../restored-members.ts';
import { changedSecretsWarning } from './changed-secrets.ts';
import { outdatedPodsWarning } from './outdated-pods.ts';

/** A Secret that changes this often while it is written belongs to somebody else. */
const ATTEMPTS_MAX = 3;
/** Leaves room for the suffix within the 253 characters of a name. */
const NAME_LENGTH_MAX = 230;

interface Restore {
  readonly backup: ReadBackup;
  /** The backup's objects of the application. */
  readonly stored: readonly KubernetesObject[];
  readonly members: readonly RestoredMember[];
  readonly view: NamespaceView;
}

/** Changes nothing. Returns only the Secrets that the user may write. */
export async function readPasswords(
  client: Client,
  { backup, stored, members, view }: Restore,
): Promise<RestoredPasswords[]> {
  const storedSecrets = stored.filter((one): one is Secret => groupKindOf(one) === '/Secret');
  if (!storedSecrets[0] || !members[0]) return [];
  const own = members[0].workloads;
  const settings: KubernetesObject[] = [];
  for (const workload of own) settings.push(...(await readSettingObjects(client, workload)));
  const others = (await listWorkloads(client, namespaceOf(storedSecrets[0]))).filter(
    (live) => !own.some((workload) => titleOf(workload) === titleOf(live)),
  );
  const volumes = members.flatMap((member) => member.volumes);
  const live = [...own, ...others];
  const names = [...new Set([...view.claims.map(nameOf), ...claimsOf(members)])];
  const withClaims = claimWorkloads(names, { live, stored: [], pods: view.pods });
  // A Job with the image of a database runs one of its clients.
  const workloads = [...new Set([...live, ...withClaims.map(({ object }) => object)])]
    .filter(({ apiVersion }) => !apiVersion.startsWith('batch/'))
    .map((object) => {
      const { claims = [] } = withClaims.find((user) => user.object === object) ?? {};
      const restored = volumes.filter((volume) => claims.includes(nameOf(volume.stored)));
      return { specs: podSpecsOf(object), hasClaims: claims.length > 0, restored };
    });
  const earliestMs = Date.parse(backup.info.created) - CLOCK_SKEW_MS_MAX;
  const undone = backup.info.previous?.passwords;
  const facts = { earliestMs, undone, stored: storedSecrets, settings, workloads };
  const isContinued = members.some(({ unfinished }) => unfinished);
  const found: RestoredPasswords[] = [];
  for (const passwords of planPasswords(facts)) {
    const isWanted =
      changedKeys(passwords).length > 0
        ? await patchKeys(client, passwords, { dryRun: true }).catch(ignoring(isRefusal))
        : isContinued && writtenKeys(passwords).keys.length > 0;
    if (isWanted) found.push(passwords);
  }
  return found;
}

/** A database that is left running keeps its data, and so its Secrets too. */
export function withoutSpared(
  passwords: readonly RestoredPasswords[],
  members: readonly RestoredMember[],
  work: OperationContext,
): RestoredPasswords[] {
  const restored = claimsOf(members);
  const spared = passwords.filter(({ claims }) => claims.some((one) => !restored.includes(one)));
  if (spared.length > 0) work.warn(changedSecretsWarning(spared.map(({ live }) => nameOf(live))));
  return passwords.filter((one) => !spared.includes(one));
}

/** RBAC, a quota or an admission policy is against the request. */
const isRefusal = (error: unknown) =>
  error instanceof StatusError && [400, 403, 404, 422].includes(error.code);

function patchKeys(client: Client, passwords: PasswordValues, { dryRun = false } = {}) {
  const { live } = passwords;
  // The precondition ensures that only the values which have been kept are overwritten.
  const metadata = dryRun ? {} : { resourceVersion: live.metadata.resourceVersion };
  const body = { metadata, data: valuesOf(changedKeys(passwords), passwords) };
  return client
    .resource(secrets)
    .patch(
      namespacedName(live),
      { type: 'merge', body },
      { dryRun, fieldManager: PASSWORD_MANAGER },
    );
}

const valuesOf = (keys: readonly string[], { data = {} }: Pick<Secret, 'data'>) =>
  Object.fromEntries(Object.entries(data).filter(([key]) => keys.includes(key)));

export const keysText = (keys: readonly string[]) =>
  `${keys.length > 1 ? 'keys' : 'key'} ${keys.join(', ')}`;

interface Replacement {
  readonly passwords: readonly RestoredPasswords[];
  readonly members: readonly RestoredMember[];
  /** The Secrets that this run has stored with the replaced data. */
  readonly saved: readonly Secret[];
}

/** Call it when the data is complete, and before the databases start. */
export async function restorePasswords(
  client: Client,
  { passwords, members, saved }: Replacement,
  work: OperationContext,
): Promise<void> {
  for (const planned of passwords) {
    const name = nameOf(planned.live);
    const live = await overwrite(client, { ...planned, saved }, work).catch(ignoring(isRefusal));
    if (!live) {
      work.warn(changedSecretsWarning([name]));
      continue;
    }
    const { keys, time } = writtenKeys({ ...planned, live });
    if (keys.length === 0) continue;
    work.warn(
      `Secret ${name} has the backup's ${keysText(keys)} again, which the restored database expects`,
      'If a manifest or the values of a chart set another password, correct them before they are applied again',
    );
    await warnOfOutdatedPods(client, { live, keys, time, members }, work);
  }
}

/** Returns the Secret with the backup's values, or undefined if they could not be written. */
async function overwrite(
  client: Client,
  { live: planned, data, saved }: RestoredPasswords & Pick<Replacement, 'saved'>,
  work: OperationContext,
): Promise<Secret | undefined> {
  for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
    const live = await client.resource(secrets).get(namespacedName(planned));
    const keys = changedKeys({ live, data });
    if (keys.length === 0) return live;
    const copy = saved.find((secret) => nameOf(secret) === nameOf(live));
    if (keys.some((key) => copy?.data?.[key] !== live.data?.[key]))
      await keepInOtherSecret(client, { live, keys }, work);
    const written = await patchKeys(client, { live, data }).catch(ignoring(isConflict));
    if (written) return written;
  }
  return undefined;
}

/** The name follows from the Secret's version, so a repeated run finds the same copy. */
async function keepInOtherSecret(
  client: Client,
  { live, keys }: { live: Secret; keys: readonly string[] },
  work: OperationContext,
): Promise<void> {
  const version = sha256(`${uidOf(live)} ${live.metadata.resourceVersion}`).slice(0, 8);
  const name = `${nameOf(live).slice(0, NAME_LENGTH_MAX).replace(/\.$/, '')}-replaced-${version}`;
  const metadata = { namespace: namespaceOf(live), name };
  await client
    .resource(secrets)
    .create({ apiVersion: 'v1', kind: 'Secret', metadata, data: valuesOf(keys, live) })
    .catch(ignoring(isAlreadyExists));
  work.warn(
    `the present ${keysText(keys)} of Secret ${nameOf(live)} ${keys.length > 1 ? 'are' : 'is'} kept in Secret ${name}`,
    'Delete that Secret when you no longer need it',
  );
}

interface WrittenKeys {
  readonly live: Secret;
  readonly keys: readonly string[];
  /** Pods that are created later get the backup's values. */
  readonly time?: string | undefined;
  readonly members: readonly RestoredMember[];
}

export async function warnOfOutdatedPods(
  client: Client,
  { live, keys, time, members }: WrittenKeys,
  work: OperationContext,
): Promise<void> {
  const restored = claimsOf(members);
  const staysRunning = (pod: Pod) => !claimNames(pod).some((claim) => restored.includes(claim));
  const isOlder = ({ metadata }: Pod) => !time || (metadata.creationTimestamp ?? '') <= time;
  const pods = (await listPods(client, namespaceOf(live))).filter(staysRunning).filter(isOlder);
  const workloads = await listWorkloads(client, namespaceOf(live));
  const warning = outdatedPodsWarning({ secret: live, keys, pods, workloads });
  if (warning) work.warn(...warning);
}

/** Reads the Secrets again, for the replaced data. */
export async function presentSecrets(client: Client, passwords: readonly RestoredPasswords[]) {
  const found: Secret[] = [];
  for (const { live } of passwords) {
    const reading = client.resource(secrets).get(namespacedName(live));
    found.push((await reading.catch(ignoring(isNotFound))) ?? live);
  }
  return found;
}
