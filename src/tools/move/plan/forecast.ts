// What a move would do, with sizes and times: for `--dry-run`.
import type { Pod } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../core/api/meta/quantity.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  claimNamesOf,
  isOfflineMember,
  type MoveRecord,
} from '../../../core/api/ordinal/move-record.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { isReadWriteOncePod } from '../../../core/volume-copy/plan/helper-pod.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { groupCopiesOf } from './group/copies.ts';
import { isCronJob } from './group/workloads.ts';
import { effectiveSizeOf } from './new-objects.ts';
import type { SideView } from './view.ts';

export interface MemberForecast {
  readonly pod: string;
  readonly claims: readonly string[];
  readonly bytes: number;
  /** False if no node has reported the usage, in which case this is the size of the PVCs. */
  readonly isMeasured: boolean;
  readonly isAtRest: boolean;
  readonly handsOver: boolean;
  readonly copySeconds: number;
  /** The downtime, excluding the time that the member takes to stop. */
  readonly downSeconds: number;
}

export interface ForecastFacts {
  readonly side: SideView;
  readonly record: Pick<MoveRecord, 'own' | 'shared' | 'isAtOnce'>;
  /** The ordinals in the order in which they move. */
  readonly ordinals: readonly number[];
  /** By claim. */
  readonly usedBytes: ReadonlyMap<string, number>;
  readonly bytesPerSecond: number;
}

/** The time to start two pods, and to find the files that are not changing. */
const COPY_START_SECONDS = 4;
const LAST_PASS_SECONDS = 1;
/** The assumed start time of a pod whose status does not show one. */
const START_SECONDS = 10;

/** The members of a set, or the workloads and unused PVCs of a group. */
function rowsOf({ side, record, ordinals }: ForecastFacts) {
  const { set, group } = side;
  const claimsOf = (ordinal: number) =>
    side.claims.filter((claim) => claimNamesOf(set, ordinal, record).includes(nameOf(claim)));
  if (group) {
    const bound = claimsOf(0).filter(({ status }) => status?.phase !== 'Pending');
    return groupCopiesOf(group, bound).map(({ workload, member: { name, pod }, claims }) => {
      const hasPods = workload !== undefined && !isCronJob(workload);
      return { name, pod, claims, rests: workload === undefined, hasPods };
    });
  }
  return ordinals.map((ordinal) => {
    const name = podNameOf(set, ordinal);
    const pod = side.pods.find((candidate) => nameOf(candidate) === name);
    return {
      name,
      pod,
      claims: claimsOf(ordinal),
      rests: isOfflineMember(record, ordinal),
      hasPods: true,
    };
  });
}

export function forecastOf(facts: ForecastFacts): MemberForecast[] {
  const { side, record, usedBytes, bytesPerSecond } = facts;
  const { set } = side;
  const leader = set.spec?.hooks?.handOver && parsedSelector(record.own.leader?.selector);
  return rowsOf(facts).map(({ name, pod, claims, rests, hasPods }) => {
    const sizes = claims.map(
      (claim) =>
        usedBytes.get(nameOf(claim)) ?? quantityToNumber(parseQuantity(effectiveSizeOf(claim))),
    );
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    const seconds = claims.length > 0 ? Math.ceil(bytes / bytesPerSecond) + COPY_START_SECONDS : 0;
    const isLate = claims.some(isReadWriteOncePod);
    const lastSeconds = isLate ? seconds : Math.min(seconds, LAST_PASS_SECONDS);
    return {
      pod: name,
      claims: claims.map(nameOf),
      bytes,
      isMeasured: claims.every((claim) => usedBytes.has(nameOf(claim))),
      isAtRest: rests,
      handsOver: !record.isAtOnce && !!leader && !!pod && matches(leader, pod.metadata.labels),
      copySeconds: isLate && !rests ? 0 : seconds,
      downSeconds: rests ? 0 : lastSeconds + (hasPods ? startSecondsOf(pod) : 0),
    };
  });
}

/** The duration of the pod's last start. */
function startSecondsOf(pod: Pod | undefined): number {
  const ready = findCondition(pod?.status?.conditions, 'Ready');
  const [main] = pod?.status?.containerStatuses ?? [];
  const began = main?.restartCount ? main.state?.running?.startedAt : pod?.status?.startTime;
  const fromMs = parseTime(began);
  const untilMs = parseTime(ready?.lastTransitionTime);
  if (ready?.status !== 'True' || fromMs === undefined || untilMs === undefined) {
    return START_SECONDS;
  }
  return Math.max(Math.ceil((untilMs - fromMs) / 1000), 1);
}
