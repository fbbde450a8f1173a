// `ordinal restore --verify`: restores a set into an isolated scratch namespace, checks that its
// members start, runs a command in them, and deletes the copy.
import type { Condition, Pod } from '../../api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { ignoring, isNotFound } from '../../api/meta/status-error.ts';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import { execInPod } from '../../client/exec.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { findCustomKind } from '../../client/served-kinds.ts';
import { untilSeen } from '../../client/until-seen.ts';
import { dataContainerOf, memberOf, type Member } from '../../volume-copy/plan/member.ts';
import { withoutPlacement } from '../../volume-copy/plan/placement.ts';
import { timeoutOf, workOf, type Work } from '../../volume-copy/work.ts';
import { activeOrdinalsOf } from '../claim-users.ts';
import { groupOf } from '../kept-objects.ts';
import { listPods } from '../list-pods.ts';
import { openBackup, warnOfGaps, type BackupSource } from '../open-backup.ts';
import { ownerOfSets } from '../operated-objects.ts';
import { works } from '../plan-stop.ts';
import type { ReadBackup } from '../read-backup.ts';
import { restoreObjects } from '../restore-objects.ts';
import { removeOld } from '../remove-old.ts';
import { selectObjects, type Wanted } from '../restore-selection.ts';
import { setKeyOf, type SetName } from '../set-name.ts';
import { isSet } from '../set-objects.ts';
import { isolate, isolateAndCheck, type Isolation } from './isolation.ts';
import { newScratchName, withScratchNamespace } from './scratch-namespace.ts';
import { leakOf, trialCopy } from './trial-copy.ts';

const OUTPUT_CHARACTERS_MAX = 4000;

export interface VerifyOptions extends BackupSource {
  /** A shell command that has to succeed in every member. */
  readonly run?: string | undefined;
  /** A scratch namespace to use instead of a temporary one. */
  readonly newNamespace?: string | undefined;
  /** Start the copy even if it might reach the original. */
  readonly withoutIsolation?: boolean | undefined;
  /** After a success, how many backups of the set remain, counting back from the verified one. */
  readonly keep?: number | undefined;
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
  cluster: OpenCluster,
  options: VerifyOptions,
): Promise<VerifyResult> {
  const work = workOf(options);
  const { backup, set, place } = await openBackup(cluster, options);
  const { name, info } = backup;
  const { keep } = options;
  // A success for one set says nothing about the other sets in the same backup.
  const isWhole = info.set !== undefined && (!set || setKeyOf(set) === info.set);
  if (keep !== undefined && !isWhole) {
    const message = `--keep needs a verification of the whole backup, and ${name} covers ${info.set ?? 'the whole cluster'}`;
    const action = 'omit --keep, or verify the set or database that was backed up';
    throw new OrdinalError('ORD_VERIFY', message, { action });
  }
  const result = await verifySet(cluster, { ...options, backup, named: set }, work);
  const clusterIds = info.cluster === undefined ? [] : [info.cluster];
  if (keep !== undefined) await removeOld(place, { name, info, clusterIds, keep }, work);
  return result;
}

async function verifySet(
  cluster: OpenCluster,
  options: VerifyOptions & { readonly backup: ReadBackup; readonly named: SetName | undefined },
  work: Work,
): Promise<VerifyResult> {
  const { backup, named } = options;
  warnOfGaps(backup, work);
  const set = named ?? (await onlySetOf(cluster, backup));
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
    if (!members[0]) throw failed(backup, `${set.kind} ${key} has no members to start`);
    const usesApi = wanted.some(({ object }) => object.kind === 'RoleBinding');
    const isolation = { scratch, member: withoutPlacement(members[0]), usesApi };
    await cutOff(cluster, { ...isolation, isChecked: !options.withoutIsolation }, work);
    const owners = [scratch.owner];
    await restoreObjects(cluster, { backup, wanted, owners, ignorePlacement: false }, work);
    const copy = { ...set, namespace: name };
    await awaitMembers(cluster, { copy, members }, work).catch((error: unknown) => {
      const isTimeout = error instanceof OrdinalError && error.code === 'ORD_TIMEOUT';
      throw isTimeout ? failed(backup, error.message) : error;
    });
    const results: MemberResult[] = [];
    for (const member of members) {
      const result = await check(cluster, { namespace: name, member, run: options.run }, work);
      options.onMember?.(result);
      results.push(result);
    }
    const failing = results.filter(({ failure }) => failure).map(({ member }) => member);
    if (failing.length > 0) throw failed(backup, `the command failed in ${failing.join(', ')}`);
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
    : `--verify checks one set, and the backup ${backup.name} contains ${sets.length}`;
  const action = owner
    ? 'install its operator'
    : 'name one: ordinal restore SOURCE sts/web --verify';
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

async function awaitMembers(
  { client }: OpenCluster,
  { copy, members }: { copy: SetName; members: readonly Member[] },
  work: Work,
): Promise<void> {
  let obstacles: string[] = [];
  const look = async () => {
    const pods = await listPods(client, copy.namespace);
    obstacles = members.flatMap(({ name }) => {
      const pod = pods.find((one) => nameOf(one) === name);
      return pod && works(pod) ? [] : `${name} ${stateOf(pod)}`;
    });
    const { custom, namespace, name } = copy;
    const api = custom && client.resource(custom);
    const owner = await api?.get({ namespace, name }).catch(ignoring(isNotFound));
    const ready = owner && readyConditionOf(owner);
    if (ready && ready.status !== 'True') obstacles.push(`${copy.kind} ${name}: ${ready.message}`);
    return obstacles.length === 0 || undefined;
  };
  await untilSeen(look, {
    what: 'the restored members are ready',
    reason: () => obstacles.join('; '),
    timeoutMs: timeoutOf(work),
    signal: work.signal,
  });
}

function readyConditionOf(object: KubernetesObject): Condition | undefined {
  const { status } = object as { status?: { conditions?: Condition[] } };
  return status?.conditions?.find(({ type }) => type === 'Ready');
}

/** The pod will be deleted, so this is all that the user learns about it. */
function stateOf(pod: Pod | undefined): string {
  if (!pod) return 'has no pod';
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const { name, state, lastState, ready } of [
    ...initContainerStatuses,
    ...containerStatuses,
  ]) {
    const ended = state?.terminated ?? lastState?.terminated;
    if (ready || ended?.exitCode === 0) continue;
    if (ended)
      return `has a container ${name} that exited with ${ended.exitCode} ${ended.message ?? ''}`.trim();
    if (state?.waiting?.message) return `cannot start ${name}: ${state.waiting.message}`;
  }
  const cause = conditions.find(({ status, message }) => status === 'False' && message)?.message;
  return cause ? `is not ready: ${cause}` : 'is not ready';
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

const failed = ({ name }: ReadBackup, reason: string) =>
  new OrdinalError('ORD_VERIFY', `the backup ${name} failed its verification: ${reason}`);

function notIsolated(reason: string): OrdinalError {
  const message = `the copy would not be isolated from the original: ${reason}`;
  const action =
    'add --without-isolation only if the copy cannot reach the original or never connects to it';
  return new OrdinalError('ORD_VERIFY_ISOLATION', message, { action });
}
