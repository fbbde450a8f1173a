// A set as a row of replica cards. The ordinals are fixed, while their pods come and go.
import { claimNames as claimsOfPod } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { isStopped, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { clusterByOrdinal } from '../../../core/api/ordinal/cluster-assignment.ts';
import { claimNames, ordinalState, podNameOf } from '../../../core/api/ordinal/members.ts';
import { listedOrdinals, parseRanges } from '../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf, parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import { explainPod, stateOf } from '../../explain/plan/pods/explain-pod.ts';
import type { MemberReport, Reason } from '../../explain/plan/reason.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { StatusTone } from '../protocol.ts';
import { needsUser, type Diagnosis } from './diagnosis.ts';

export interface ReplicaCard {
  readonly name: string;
  readonly ordinal: number | undefined;
  readonly pod: Pod | undefined;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly reasons: readonly Reason[];
  readonly tone: StatusTone;
  readonly state: string;
  /** For a set that spans several clusters. */
  readonly cluster?: string | undefined;
}

/** A range of removed ordinals can be huge, so only its first few get a card. */
const GAP_BOXES_MAX = 3;

/**
 * Returns one card per ordinal: for members, terminating members, offline members with their PVCs,
 * and gaps.
 */
export function replicaCardsOf(
  set: AnySet,
  workload: Workload,
  { reports }: Diagnosis,
): ReplicaCard[] {
  const pods = new Map(workload.pods.map((pod) => [ordinalOf(pod), pod]));
  const claims = new Map(workload.claims.map((claim) => [nameOf(claim), claim]));
  const reasons = new Map<number, MemberReport>();
  for (const report of reports) {
    for (let at = report.ordinals.first; at <= report.ordinals.last; at++) reasons.set(at, report);
  }
  const { division, cluster: here } = set.status ?? {};
  const kept = [...claims.keys()].flatMap((name) => {
    const { ordinal } = parsePodName(name);
    return claimNames(set, ordinal).includes(name) ? [ordinal] : [];
  });
  const { removed, offline } = set.spec?.ordinals ?? {};
  const holes = [...parseRanges(removed), ...parseRanges(offline)].flatMap(({ first, last }) =>
    Array.from({ length: Math.min(last - first + 1, GAP_BOXES_MAX) }, (_, at) => first + at),
  );
  const earlier = listedOrdinals(set.status?.stop?.members);
  const ordinals = new Set([...reasons.keys(), ...earlier, ...pods.keys(), ...kept, ...holes]);
  return [...ordinals]
    .toSorted((left, right) => left - right)
    .map((ordinal) => {
      const pod = pods.get(ordinal);
      const names = new Set([...claimNames(set, ordinal), ...(pod ? claimsOfPod(pod) : [])]);
      const own = [...names].flatMap((name) => claims.get(name) ?? []);
      const { waits = [], state } = reasons.get(ordinal) ?? {};
      const cluster = division && clusterByOrdinal(division).get(ordinal);
      const name = podNameOf(set, ordinal);
      const box = { name, ordinal, pod, cluster, claims: own, reasons: waits };
      // A local PVC of a member in another cluster is an old one.
      if (state && !pod && cluster !== undefined && cluster !== here)
        return { ...box, claims: [], ...lookOf(state, waits) };
      if (ordinalState(set, ordinal) === 'running' || (earlier.has(ordinal) && !isStopped(set)))
        return { ...box, ...lookOf(stateOf(pod), waits) };
      if (isStopped(set) && (pod || earlier.has(ordinal)))
        return { ...box, tone: pod ? 'wait' : 'rest', state: pod ? 'stopping' : 'stopped' };
      if (pod) return { ...box, tone: waits.some(needsUser) ? 'bad' : 'wait', state: 'leaving' };
      if (ordinalState(set, ordinal) === 'offline')
        return { ...box, tone: 'rest', state: 'offline' };
      return { ...box, tone: 'rest', state: own.length > 0 ? 'scaled down' : 'removed' };
    });
}

/** The card of a pod without an ordinal. */
export function cardOfPod(pod: Pod, { claims, facts }: Workload): ReplicaCard {
  const names = claimsOfPod(pod);
  const isDone = pod.status?.phase === 'Succeeded';
  const reasons = isDone ? [] : explainPod(pod, facts);
  return {
    name: nameOf(pod),
    ordinal: undefined,
    pod,
    reasons,
    claims: claims.filter((claim) => names.includes(nameOf(claim))),
    ...(isDone ? { tone: 'rest', state: 'done' } : lookOf(stateOf(pod), reasons)),
  };
}

const WORDS = { missing: 'waiting' } as const;

function lookOf(
  state: MemberReport['state'],
  reasons: readonly Reason[],
): Pick<ReplicaCard, 'tone' | 'state'> {
  // A ready member that waits for its turn in an update is healthy.
  if (state === 'ready' && !reasons.some(needsUser)) return { tone: 'ok', state };
  if (reasons.some(needsUser))
    return { tone: 'bad', state: state === 'ready' ? 'needs attention' : state };
  return { tone: 'wait', state: state in WORDS ? WORDS[state as keyof typeof WORDS] : state };
}
