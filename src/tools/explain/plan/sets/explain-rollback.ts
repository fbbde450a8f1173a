// A member that crashes after a rollback, on a volume that the newer version has already used.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import { controllerOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { dataRecordsOf } from '../../../../core/api/ordinal/data-records.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isBelowPartition } from '../../../../core/api/ordinal/update-reach.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import {
  recordedFailure,
  templateAtRevision,
} from '../../../../core/workload/plan/revision-data.ts';
import { outlookOf } from '../../../../statefulset/controller/plan/outlook.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { catalogEntryOf } from '../../../catalog/plan/catalog.ts';
import { parseImage } from '../../../catalog/plan/image.ts';
import { isBefore, versionOf } from '../../../catalog/plan/versions.ts';
import { kubectl, rolloutCommand, objectArguments } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { mayHaveRejectedData } from '../pods/explain-crash.ts';
import type { Reason, Step } from '../reason.ts';
import { needsDeletion } from './replacement.ts';

/**
 * A pod that has never worked crashes at least this often, because the longest back-off is five
 * minutes. A pod with fewer crashes has worked for a while.
 */
const CRASH_PERIOD_MS = 360_000;
/**
 * A PVC that is older than its pod by less than this counts as new, because a set creates the pod
 * right after the PVC.
 */
const CREATION_MS = 2000;

const createdMs = ({ metadata }: KubernetesObject) => parseTime(metadata.creationTimestamp) ?? NaN;
const isCrash = ({ reason }: Reason) => ['ContainerCrashes', 'ContainerRestarts'].includes(reason);

/**
 * Replaces the advice for a crash that followed a rollback. Returns undefined for any other crash.
 */
export function explainRollback(
  pod: Pod,
  reasons: readonly Reason[],
  { snapshot, facts }: { snapshot: Snapshot; facts: ClusterFacts },
): Reason[] | undefined {
  if (!reasons.some(isCrash) || reasons.some(({ reason }) => reason === 'VolumeFull'))
    return undefined;
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const crashed = [...initContainerStatuses, ...containerStatuses].find(
    (status) =>
      mayHaveRejectedData(pod, status, facts) &&
      facts.nowMs - createdMs(pod) <= (status.restartCount + 1) * CRASH_PERIOD_MS,
  );
  const used = claimNames(pod).find((name) => {
    const claim = snapshot.claim(name);
    return claim && createdMs(claim) + CREATION_MS <= createdMs(pod);
  });
  const newer = crashed && newerVersion(pod, crashed.name, snapshot);
  if (!newer || used === undefined || wasNeverReached(pod, newer.revision, snapshot))
    return undefined;
  const rollback: Reason = {
    reason: 'DataOfNewerVersion',
    message: `it has crashed since a rollback: the volume of PVC ${used} was used by a newer version (${newer.name}), which may have converted the data`,
    opens: [forwardStep(pod, newer.revision, snapshot), restoreStep(snapshot.set)],
    byItself: false,
  };
  const onlyLogs = (reason: Reason): Reason => ({
    ...reason,
    opens: reason.opens
      .filter(({ commands }) => commands.length > 0)
      .map(({ commands }) => ({ how: 'see the logs:', commands })),
  });
  return [...reasons.map((reason) => (isCrash(reason) ? onlyLogs(reason) : reason)), rollback];
}

/**
 * A member that is updated earlier still has its pod from before that revision. A lost pod of a
 * StatefulSet gets the revision out of turn, unless a partition keeps it.
 */
function wasNeverReached(pod: Pod, revision: ControllerRevision, snapshot: Snapshot): boolean {
  const { set, pods } = snapshot;
  if (set.spec?.updateStrategy?.rollingUpdate?.group) return false;
  if (set.kind !== 'OrdinalSet' && !isBelowPartition(set, ordinalOf(pod))) return false;
  const placeOf = (member: Pod) => outlookOf(snapshot, ordinalOf(member)).place ?? Infinity;
  return pods.some(
    (other) => placeOf(other) < placeOf(pod) && createdMs(other) < createdMs(revision),
  );
}

/**
 * Returns the revision that preceded the pod's revision, if it has a later version of the program,
 * which means that the set was rolled back.
 */
function newerVersion(pod: Pod, container: string, { set, revisions }: Snapshot) {
  const { update, known = [] } = revisions;
  if (revisionOf(pod) !== nameOf(update)) return undefined;
  const revision = known.findLast((candidate) => candidate.revision < update.revision);
  if (!revision) return undefined;
  const imageAt = (one: ControllerRevision) => {
    const { containers = [], initContainers = [] } = templateAtRevision(set, one).spec ?? {};
    return [...containers, ...initContainers].find(({ name }) => name === container)?.image;
  };
  const own = imageAt(update);
  const other = imageAt(revision);
  // If the tags do not decide, compare creation times: a rollback gives an old ControllerRevision a
  // new number, but not a new creation time.
  const order = compareTags(other, own) || createdMs(revision) - createdMs(update);
  if (!(order > 0)) return undefined;
  const name = other === undefined || other === own ? `revision ${revision.revision}` : other;
  return { revision, name };
}

/** Returns 0 unless both are versions of the same image. */
function compareTags(left: string | undefined, right: string | undefined): number {
  if (parseImage(left).name !== parseImage(right).name) return 0;
  const program = catalogEntryOf({ image: left }) ?? {
    name: parseImage(left).name,
    peers: { stored: false },
  };
  const [one, other] = [left, right].map((image) => versionOf(image, program));
  return Number(isBefore(other, one?.join('.'))) - Number(isBefore(one, other?.join('.')));
}

function forwardStep(pod: Pod, newer: ControllerRevision, snapshot: Snapshot): Step {
  const { set } = snapshot;
  const deletion = needsDeletion(pod, snapshot) ? [kubectl('delete', pod)] : [];
  const how = 'go forward to that version again, which keeps the data';
  const release = helmReleaseOf(set);
  const owner = controllerOf(set);
  // Helm or an operator would revert a direct change.
  const source = release
    ? `the Helm release ${release}`
    : owner && `${owner.kind.toLowerCase()}/${owner.name}`;
  if (source === undefined) {
    const needsConsent = set.kind !== 'StatefulSet' && recordedFailure(newer) !== undefined;
    const consent = needsConsent ? ['--allow-failed'] : [];
    const undo = rolloutCommand('undo', set, `--to-revision=${newer.revision}`, ...consent);
    return { how: `${how}:`, commands: [undo, ...deletion] };
  }
  const then = deletion.length > 0 ? ', and then delete the pod:' : '';
  return { how: `${how}: set it in ${source}${then}`, commands: deletion };
}

function restoreStep(set: AnySet): Step {
  // An operator may have several sets, which have to return to the backup together.
  const owner = dataRecordsOf(set) && controllerOf(set);
  const subject = owner
    ? { ...set, kind: owner.kind, metadata: { ...set.metadata, name: owner.name } }
    : set;
  return {
    how: 'or restore a backup from before the upgrade, as SOURCE/NAME if SOURCE has later ones; all members are down meanwhile, and lose what was written since:',
    commands: [
      {
        program: 'ordinal',
        args: ['restore', 'SOURCE', ...objectArguments(subject), '--in-place'],
      },
    ],
  };
}
