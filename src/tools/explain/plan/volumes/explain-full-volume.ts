// Explains full volumes, which are identified by their PVCs.
import {
  statusCapacityOf,
  isSmallerSize,
  requestedSizeOf,
} from '../../../../core/api/core/volume/claim-size.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { parseQuantityToNumber } from '../../../../core/api/meta/quantity.ts';
import { FULL_DISK } from '../../../../core/api/storage/full-disk.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { sharesFileSystem } from '../../../../core/api/storage/volume-usage.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import { expandCommandOf } from '../../../expand/plan/command-of-claim.ts';
import { kubectl } from '../command.ts';
import { logKey, type ClaimUsageStats, type ClusterFacts } from '../facts.ts';
import { canGrow } from '../forecast/workarounds.ts';
import { explainBreakage } from '../pods/explain-breakage.ts';
import { makeReason, type Reason } from '../reason.ts';
import { doubledSize, largerVolumeSteps } from './larger-volume.ts';
import { pendingResize } from './pending-resize.ts';
import { spaceAdvice } from './space-advice.ts';

const MIB = 2 ** 20;
/**
 * The free space below which a volume counts as full, because writes fail before the last block is
 * used. The byte limit exists because 2% of a large volume is still plenty.
 */
const FULL = { share: 0.02, bytes: 16 * MIB, inodes: 16 };

function lacksBytes(fill: ClaimUsageStats | undefined): boolean {
  if (!fill || fill.capacityBytes === 0) return false;
  return fill.availableBytes <= Math.min(fill.capacityBytes * FULL.share, FULL.bytes);
}

const lacksInodes = (fill: ClaimUsageStats | undefined) =>
  !!fill?.inodes &&
  (fill.inodesFree ?? Infinity) <= Math.min(fill.inodes * FULL.share, FULL.inodes);

export const isFull = (fill: ClaimUsageStats | undefined) => lacksBytes(fill) || lacksInodes(fill);

/** `what` names the volume in the message, such as `its volume`. */
export function explainFullClaim(
  claim: PersistentVolumeClaim,
  what: string,
  facts: ClusterFacts,
): Reason[] {
  const broken = explainBreakage(claim, what);
  if (broken.length > 0) return broken;
  if (facts.isOrdinal && facts.fills?.get(keyOf(claim))?.isNodeFull) {
    const message = `${what} takes no writes: ${FULL_DISK.message}`;
    return [makeReason('VolumeFull', { message, opens: FULL_DISK.remedy })];
  }
  return explainFill(claim, what, facts).map((reason) => withSpaceAdvice(reason, claim, facts));
}

function withSpaceAdvice(reason: Reason, claim: PersistentVolumeClaim, facts: ClusterFacts) {
  const user = facts.pods.find((pod) => claimNames(pod).includes(nameOf(claim)));
  const how = user && spaceAdvice(user, [nameOf(claim)]);
  return how ? { ...reason, opens: [...reason.opens, { how, commands: [] }] } : reason;
}

function explainFill(claim: PersistentVolumeClaim, what: string, facts: ClusterFacts): Reason[] {
  const fill = facts.fills?.get(keyOf(claim));
  if (!isFull(fill)) return [];
  if (sharesFileSystem(claim, fill)) {
    return [
      makeReason('VolumeFull', {
        message: `${what} shares a file system with other data, and that has no free ${lacksBytes(fill) ? 'space' : 'inodes'}`,
        opens: 'free up space on that file system, or enlarge it; expanding the PVC adds no space',
      }),
    ];
  }
  const size = claim.status?.capacity?.['storage'] ?? '0';
  // A kubelet measures about once a minute, and a second expansion could not be taken back.
  if (fill && 2 * fill.capacityBytes <= parseQuantityToNumber(size)) {
    return [
      makeReason('VolumeFull', {
        message: `${what} was full when its node last measured it, with at most half of its ${size}`,
        opens:
          'if it has just been expanded, wait for the next measurement; otherwise free up space',
      }),
    ];
  }
  const message = lacksBytes(fill)
    ? `${what} is full: all of its ${size} are used`
    : `${what} can take no more files: all of its ${fill?.inodes} inodes are used`;
  const cleanUp = lacksBytes(fill) ? 'free up space' : 'delete files';
  return [withRemedy(claim, { message, cleanUp }, facts)];
}

interface Fullness {
  readonly message: string;
  readonly cleanUp: string;
}

function withRemedy(claim: PersistentVolumeClaim, full: Fullness, facts: ClusterFacts): Reason {
  const { message, cleanUp } = full;
  const size = claim.status?.capacity?.['storage'] ?? '0';
  const requested = claim.spec?.resources?.requests?.['storage'] ?? size;
  if (parseQuantityToNumber(requested) > parseQuantityToNumber(size)) {
    const resize = pendingResize(claim, facts);
    const { opens, commands } = resize ?? {
      opens: 'see its progress:',
      commands: [kubectl('describe', claim)],
    };
    const asked = `an expansion to ${requested} has been requested; ${opens}`;
    return makeReason('VolumeFull', { message, opens: asked, commands });
  }
  if (!canGrow(claim, facts)) return explainFixedClaim(claim, full, facts);
  return makeReason('VolumeFull', {
    message,
    opens: `${cleanUp}, or expand the volume:`,
    commands: [expandCommandOf(claim, doubledSize(claim), facts.sets)],
  });
}

function explainFixedClaim(
  claim: PersistentVolumeClaim,
  { message, cleanUp }: Fullness,
  facts: ClusterFacts,
): Reason {
  const steps = largerVolumeSteps(claim, facts);
  const other = steps.length > 0 ? 'follow the steps below' : 'restore a backup to a larger volume';
  const opens = `${cleanUp}, or ${other}; the StorageClass ${classOf(claim)} does not allow volume expansion`;
  const reason = makeReason('VolumeFull', { message, opens });
  return { ...reason, opens: [...reason.opens, ...steps] };
}

export const NO_SPACE = /no space left on device|ENOSPC|disk full|disk is full/i;

export const reportsNoSpace = (log: string) => NO_SPACE.test(log);

/** A database removes the file that did not fit, such as a segment of its write-ahead log. */
const NEARLY_FULL_SHARE = 0.2;

const isNearlyFull = (claim: PersistentVolumeClaim, fill: ClaimUsageStats) =>
  !sharesFileSystem(claim, fill) &&
  fill.availableBytes <= fill.capacityBytes * NEARLY_FULL_SHARE &&
  2 * fill.capacityBytes > parseQuantityToNumber(claim.status?.capacity?.['storage'] ?? '0');

/**
 * A volume that only a crash log shows to be full. Many kubelets measure no volume, and `df` cannot
 * run in a container that has crashed.
 */
function explainUnmeasuredClaim(pod: Pod, facts: ClusterFacts): Reason[] {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const logs = [...initContainers, ...containers].map(
    ({ name }) => facts.logs?.get(logKey(pod, name)) ?? '',
  );
  const said = logs.find(reportsNoSpace);
  const names = said === undefined ? [] : possiblyFullClaims(pod, said, facts);
  const claim = facts.claims?.find((pvc) => names.length === 1 && nameOf(pvc) === names[0]);
  const fill = claim && facts.fills?.get(keyOf(claim));
  if (!claim || (fill && !isNearlyFull(claim, fill))) return [];
  if (mayHaveGrownSinceCrash(claim, pod)) {
    const message = `its PVC ${nameOf(claim)} has changed since the last crash, and may have enough space now`;
    return [
      makeReason('VolumeFull', { message, opens: 'wait for the next start', byItself: true }),
    ];
  }
  const state = fill ? 'is nearly full, and' : 'could not be measured, but';
  const message = `the volume of its PVC ${nameOf(claim)} ${state} the log says that no space is left`;
  const reason = withRemedy(claim, { message, cleanUp: 'free up space' }, facts);
  return [withSpaceAdvice(reason, claim, facts)];
}

/**
 * An expansion ends with a write to the PVC's status. The log is then outdated, and a second
 * expansion could not be taken back.
 */
function mayHaveGrownSinceCrash(claim: PersistentVolumeClaim, pod: Pod): boolean {
  if (isSmallerSize(statusCapacityOf(claim), requestedSizeOf(claim))) return false;
  const writes = (claim.metadata.managedFields ?? [])
    .filter(({ subresource }) => subresource === 'status')
    .flatMap(({ time }) => parseTime(time) ?? []);
  const starts = containerStatusesOf(pod).flatMap(
    ({ state, lastState }) =>
      parseTime((state?.terminated ?? lastState?.terminated)?.startedAt) ?? [],
  );
  return writes.length > 0 && Math.max(...starts) <= Math.max(...writes);
}

export function explainFullClaims(pod: Pod, facts: ClusterFacts): Reason[] {
  const names = claimNames(pod);
  const measured = (names.length === 0 ? [] : (facts.claims ?? []))
    .filter((claim) => names.includes(nameOf(claim)))
    .flatMap((claim) => explainFullClaim(claim, `the volume of its PVC ${nameOf(claim)}`, facts));
  return measured.length > 0 ? measured : explainUnmeasuredClaim(pod, facts);
}

/**
 * Returns the PVCs that the out-of-space message `said` may be about: the full ones, or else those
 * whose mount paths it names, or else all.
 */
export function possiblyFullClaims(pod: Pod, said: string, { fills }: ClusterFacts): string[] {
  const all = claimNames(pod);
  const full = all.filter((name) => isFull(fills?.get(`${namespaceOf(pod)}/${name}`)));
  if (full.length > 0) return full;
  const { containers = [], initContainers = [], volumes = [] } = pod.spec ?? {};
  const mounts = [...containers, ...initContainers].flatMap(
    ({ volumeMounts = [] }) => volumeMounts,
  );
  const named = volumes
    .filter(({ name }) =>
      mounts.some((mount) => mount.name === name && said.includes(mount.mountPath)),
    )
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
  return named.length > 0 ? named : all;
}
