// `ordinal backup verify`: restores a set into an isolated scratch namespace, checks that its
// members start, runs a command in them, and deletes the copy.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { execInPod } from '../../../core/client/exec.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { patientCluster } from '../../../core/client/patient-cluster.ts';
import { findCustomKind } from '../../../core/client/served-kinds.ts';
import { dataContainerOf, memberOf, type Member } from '../../../core/volume-copy/plan/member.ts';
import { withoutPlacement } from '../../../core/volume-copy/plan/placement.ts';
import { startingAgain } from '../../../core/volume-copy/start-again.ts';
import { timeoutOf, workOf, type Work } from '../../../core/volume-copy/work.ts';
import { awaitMembers } from '../restore/await-members.ts';
import { scopeName } from '../format/backup-format.ts';
import { activeOrdinalsOf } from '../objects/claim-users.ts';
import { recordedIdentity } from '../format/cluster-id.ts';
import { groupOf, isClaim } from '../objects/stored-objects.ts';
import { openBackup, warnOfGaps, type BackupSource } from '../restore/open-backup.ts';
import { ownerOfSets } from '../objects/operated-objects.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { restoreObjects } from '../restore/objects/restore-objects.ts';
import { removeOld } from '../retention/remove-old.ts';
import { selectObjects, type Wanted } from '../restore/objects/restore-selection.ts';
import { deleteRetainedVolumes, isProvisionedFor } from '../create/retained-copies.ts';
import { hasRules, type RetentionPolicy } from '../retention/retention.ts';
import { isSetName, setKeyOf, type SetName } from '../objects/set-name.ts';
import { isSet } from '../objects/set-objects.ts';
import { storeFailure, storeSuccess } from '../format/verifications.ts';
import { isolate, isolateAndCheck, type Isolation } from './isolation.ts';
import { newScratchName, withScratchNamespace, type Scratch } from './scratch-namespace.ts';
import { leakOf, trialCopy } from './trial-copy.ts';

const OUTPUT_CHARACTERS_MAX = 4000;

export interface VerifyOptions extends BackupSource, RetentionPolicy {
  /** A shell command that has to succeed in every member. */
  readonly run?: string | undefined;
  /** A scratch namespace to use instead of a temporary one. */
  readonly newNamespace?: string | undefined;
  /** Start the copy even if it might reach the original. */
  readonly withoutIsolation?: boolean | undefined;
  /** Receives each member's result as soon as it is known. */
  readonly onMember?: (result: MemberResult) => void;
}

export interface MemberResult {
  readonly member: string;
  /** Why the command failed; undefined if it succeeded, or if there is none. */
  readonly failure?: string | undefined;
  /** The end of what the command printed. */
  readonly output: string;
}

export interface VerifyResult {
  readonly backup: string;
  readonly members: readonly MemberResult[];
  /** How many volumes were restored. */
  readonly volumes: number;
}

/**
 * Throws OrdinalError unless the backup works: `ORD_VERIFY` if it was restored, but failed a check.
 */
export async function verifyBackup(
  given: OpenCluster,
  options: VerifyOptions,
): Promise<VerifyResult> {
  const work = workOf(options);
  const cluster = patientCluster(given, work);
  const source = { ...options, allowFailed: true, isRehearsal: true };
  const { backup, set: named, place } = await openBackup(cluster, source);
  const { name, info } = backup;
  const set = named ?? (await onlySetOf(cluster, backup));
  if (!isSetName(set) && !set.custom) {
    const action = 'name one of its sets: ordinal backup verify SOURCE sts/web';
    const message = `backup verify starts a copy of one set, and cannot verify a ${set.kind}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  // A success for one set says nothing about the other sets in the same backup.
  const isWhole = setKeyOf(set) === info.set;
  if (hasRules(options) && !isWhole) {
    const message = `--keep needs a verification of the whole backup, and ${name} covers ${info.set ?? 'the whole cluster'}`;
    const action = 'omit --keep, or verify the set or database that was backed up';
    throw new OrdinalError('ORD_VERIFY', message, { action });
  }
  const subject = { place, backup: name, scope: scopeName(setKeyOf(set)) };
  const attempt = (own: Work) => verifySet(cluster, { ...options, backup, set }, own);
  const result = await startingAgain(work, attempt).catch(async (error: unknown) => {
    if (error instanceof FailedVerification) throw await storeFailure(subject, error.reason, error);
    const isDamaged = error instanceof OrdinalError && error.code === 'ORD_BACKUP_DAMAGED';
    throw isDamaged ? await storeFailure(subject, 'it is damaged', error) : error;
  });
  await storeSuccess(subject, work);
  await removeOld(place, { name, info, here: recordedIdentity(info), policy: options }, work);
  return result;
}

async function verifySet(
  cluster: OpenCluster,
  options: Omit<VerifyOptions, 'set'> & { readonly backup: ReadBackup; readonly set: SetName },
  work: Work,
): Promise<VerifyResult> {
  const { backup, set } = options;
  warnOfGaps(backup, work);
  const name = options.newNamespace ?? newScratchName();
  const selected = selectObjects(backup, { set, newNamespace: name });
  const leak = leakOf(selected);
  if (leak && !options.withoutIsolation) throw notIsolated(leak);
  const request = { name, original: set.namespace, custom: set.custom };
  return await withScratchNamespace(cluster.client, { request, work }, async (scratch) => {
    const key = `${set.namespace}/${set.name}`;
    const wanted = trialCopy(selected, {
      owner: scratch.owner,
      customKind: set.custom && `${set.custom.group}/${set.kind}`,
      cluster: backup.info.divided?.find((part) => part.set === key)?.cluster,
    });
    const members = membersOf(wanted);
    if (!members[0]) {
      const message = `cannot verify ${backup.name}: ${set.kind} ${key} has no members to start`;
      throw new OrdinalError('ORD_VERIFY', message);
    }
    const usesApi = wanted.some(({ object }) => object.kind === 'RoleBinding');
    const isolation = { scratch, member: withoutPlacement(members[0]), usesApi };
    await cutOff(cluster, { ...isolation, isChecked: !options.withoutIsolation }, work);
    const owners = [scratch.owner];
    try {
      await restoreObjects(cluster, { backup, wanted, owners, ignorePlacement: false }, work);
    } finally {
      await dropVolumesAfterwards(cluster, { scratch, wanted }, work);
    }
    const copy = { ...set, namespace: name };
    await awaitMembers(cluster, { set: copy, members }, work).catch((error: unknown) => {
      const isTimeout = error instanceof OrdinalError && error.code === 'ORD_TIMEOUT';
      throw isTimeout
        ? new FailedVerification(backup, 'the members did not become ready', error.message)
        : error;
    });
    const results: MemberResult[] = [];
    for (const member of members) {
      const result = await check(cluster, { namespace: name, member, run: options.run }, work);
      options.onMember?.(result);
      results.push(result);
    }
    const failing = results.filter(({ failure }) => failure).map(({ member }) => member);
    if (failing.length > 0)
      throw new FailedVerification(backup, `the command failed in ${failing.join(', ')}`);
    const volumes = wanted.filter(({ volume }) => volume).length;
    return { backup: backup.name, members: results, volumes };
  });
}

/** The backup of one set can be verified without naming the set. */
async function onlySetOf({ client }: OpenCluster, backup: ReadBackup): Promise<SetName> {
  const sets = backup.objects.filter(isSet);
  const owner = ownerOfSets(backup.objects);
  const object = owner ?? (sets.length === 1 ? sets[0] : undefined);
  const custom = owner && (await findCustomKind(client, `${owner.kind}.${groupOf(owner)}`));
  if (object && (custom || !owner)) {
    const place = { namespace: namespaceOf(object), name: nameOf(object) };
    return { kind: object.kind, ...place, ...(custom && { custom }) };
  }
  const message = owner
    ? `this cluster does not serve the kind of ${owner.kind} ${keyOf(owner)}`
    : `backup verify checks one set, and the backup ${backup.name} contains ${sets.length}`;
  const action = owner ? 'install its operator' : 'name one: ordinal backup verify SOURCE sts/web';
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

function membersOf(wanted: readonly Wanted[]): Member[] {
  const sets = wanted.map(({ object }) => object).filter(isSet);
  return sets.flatMap((set) => activeOrdinalsOf(set).map((ordinal) => memberOf(set, ordinal)));
}

async function cutOff(
  cluster: OpenCluster,
  { isChecked, ...isolation }: Isolation & { readonly isChecked: boolean },
  work: Work,
): Promise<void> {
  if (!isChecked) {
    work.warn('the isolation is not checked: the copy may be able to reach the original');
    return await isolate(cluster.client, isolation);
  }
  const doubt = await isolateAndCheck(cluster, isolation, work);
  if (doubt) throw notIsolated(doubt);
}

/** The data of the copy must not outlive it, whatever its storage class retains. */
async function dropVolumesAfterwards(
  { client }: OpenCluster,
  { scratch, wanted }: { scratch: Scratch; wanted: readonly Wanted[] },
  work: Work,
): Promise<void> {
  const list = await client
    .resource(persistentVolumeClaims)
    .list({ namespace: scratch.name })
    .catch(() => {});
  const live = list?.items ?? [];
  const volumes = live.flatMap(({ spec }) => spec?.volumeName ?? []);
  // A PVC that could not be filled is already gone.
  const claims = [...live, ...wanted.map(({ object }) => object).filter(isClaim)];
  const isTemporary = ({ metadata, spec }: PersistentVolume) =>
    spec?.claimRef?.namespace === scratch.name &&
    isProvisionedFor(metadata.name ?? '', spec.claimRef.uid) &&
    Date.parse(metadata.creationTimestamp ?? '') >= scratch.sinceMs;
  await deleteRetainedVolumes(client, { claims, volumes, isTemporary }, work);
}

async function check(
  { connection }: OpenCluster,
  { namespace, member, run }: { namespace: string; member: Member; run: string | undefined },
  work: Work,
): Promise<MemberResult> {
  if (run === undefined) return { member: member.name, output: '' };
  const target = { namespace, pod: member.name, container: dataContainerOf(member)?.name ?? '' };
  const deadline = AbortSignal.timeout(timeoutOf(work));
  const signal = AbortSignal.any([work.signal, deadline]);
  let output = '';
  const keep = (piece: Buffer) =>
    (output = (output + piece.toString()).slice(-OUTPUT_CHARACTERS_MAX));
  const onStdout = (piece: Buffer) => Promise.resolve(void keep(piece));
  let failure: string | undefined;
  try {
    const call = { ...target, command: ['sh', '-c', run], onStdout, signal };
    const { exitCode, stderr } = await execInPod(connection, call);
    keep(stderr);
    if (exitCode !== 0) failure = `exit code ${exitCode}`;
  } catch (error) {
    work.signal.throwIfAborted();
    failure = deadline.aborted ? 'timed out' : errorMessage(error);
  }
  return { member: member.name, failure, output };
}

/** The fault is the backup's, not that of the cluster in which it was tried. */
class FailedVerification extends OrdinalError {
  /** It is stored unencrypted, so it quotes nothing that the members have printed. */
  readonly reason: string;

  constructor({ name }: ReadBackup, reason: string, details = reason) {
    super('ORD_VERIFY', `the backup ${name} failed its verification: ${details}`);
    this.reason = reason;
  }
}

function notIsolated(reason: string): OrdinalError {
  const message = `the copy would not be isolated from the original: ${reason}`;
  const action =
    'add --without-isolation only if the copy cannot reach the original or never connects to it';
  return new OrdinalError('ORD_VERIFY_ISOLATION', message, { action });
}
