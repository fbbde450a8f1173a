// The page of one workload: what it waits for, and one page of its members.
import { podDnsName } from '../../../core/api/core/pod-dns-name.ts';
import { podStatusColumns } from '../../../core/api/core/pod/pod-reason.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  type AnySet,
  isDividedSet,
  isStoppedOrStarting,
} from '../../../core/api/ordinal/any-set.ts';
import { breakagesOf } from '../../../core/api/ordinal/breakage.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import type { Rollout } from '../../explain/plan/forecast/forecast-rollout.ts';
import { forecastSet } from '../../explain/plan/forecast/forecast-set.ts';
import { QUICK_FORECAST_MEMBERS_MAX } from '../../explain/plan/forecast/pending-deletions.ts';
import { warningsOfHostPrograms } from '../../explain/plan/pods/host-programs.ts';
import { writeText, type WriteStep } from '../../explain/written.ts';
import type { Usage } from '../cluster/usage-history.ts';
import { refOf, type Workload } from '../cluster/workloads.ts';
import type { MemberView, RevisionMark, WorkloadView } from '../protocol.ts';
import { claimView } from './claim-view.ts';
import { diagnose, updateRevisionOf, waitView, type Diagnosis } from './diagnosis.ts';
import { cardOfPod, replicaCardsOf, type ReplicaCard } from './replica-cards.ts';
import { revisionMarks } from './revision-views.ts';

const PAGE_SIZE = 20;
const WAITS_MAX = 20;

export interface ViewTools {
  readonly usage: Usage;
  readonly write: WriteStep;
}

/**
 * `from` is the position or the name of a member on the wanted page. Without it, the page is that
 * of the first member with a problem.
 */
export function workloadView(
  workload: Workload,
  tools: ViewTools,
  from?: number | string,
): WorkloadView {
  const { ref, set, facts } = workload;
  const diagnosis = diagnose(workload);
  const { tone, summary, wanted, findings } = diagnosis;
  const { boxes, page } = pageOf(workload, diagnosis, from);
  const marks = set ? revisionMarks(set, facts) : new Map<string, RevisionMark>();
  const turnOf = set ? turnsOf(set, workload) : () => undefined;
  return {
    ...ref,
    isSet: set !== undefined,
    tone,
    summary,
    page,
    wanted: set?.spec?.replicas ?? wanted,
    waits: findings.slice(0, WAITS_MAX).map((finding) => waitView(finding, tools.write)),
    warnings: warningsOfHostPrograms(workload.pods, facts).map((text) =>
      writeText(text, tools.write),
    ),
    members: boxes.map((box) => ({
      ...memberView(box, workload, tools),
      revision: box.pod && marks.get(revisionOf(box.pod)),
      turn: turnOf(box),
    })),
  };
}

function pageOf(workload: Workload, diagnosis: Diagnosis, asked: number | string | undefined) {
  const paged = <T>(all: readonly T[], first: number, name: (item: T) => string) => {
    const named = typeof asked === 'number' ? asked : all.findIndex((item) => name(item) === asked);
    const at = Math.max(Math.min(named < 0 ? first : named, all.length - 1), 0);
    const from = at - (at % PAGE_SIZE);
    const page = { from, size: PAGE_SIZE, total: all.length };
    return { boxes: all.slice(from, from + PAGE_SIZE), page };
  };
  if (workload.set) {
    const all = replicaCardsOf(workload.set, workload, diagnosis);
    const at = (wanted: string) => all.findIndex(({ tone }) => tone === wanted);
    return paged(all, at('bad') >= 0 ? at('bad') : at('wait'), ({ name }) => name);
  }
  const pods = podsInOrder(workload.pods);
  const { boxes, page } = paged(
    pods,
    pods.findIndex((pod) => !isRunningReady(pod)),
    nameOf,
  );
  return { boxes: boxes.map((pod) => cardOfPod(pod, workload)), page };
}

const collator = new Intl.Collator('en', { numeric: true });

/** `web-2` before `web-10`. */
export const byName = (left: string, right: string): number => collator.compare(left, right);

export const podsInOrder = (pods: readonly Pod[]): Pod[] =>
  pods.toSorted((left, right) => byName(nameOf(left), nameOf(right)));

function memberView(box: ReplicaCard, { set, facts }: Workload, { usage, write }: ViewTools) {
  const { name, ordinal, tone, state, pod, cluster, claims, reasons } = box;
  const { containers = [], initContainers = [], nodeName } = pod?.spec ?? {};
  const node = facts.nodes?.find((candidate) => nameOf(candidate) === nodeName);
  const parts = [...(pod ? [pod] : []), ...(node ? [node] : []), ...claims];
  return {
    name,
    ordinal,
    tone,
    state,
    hasPod: pod !== undefined,
    role: pod && roleOf(pod, set),
    cluster,
    node: nodeName,
    address: pod?.status?.podIP,
    dnsName: pod && podDnsName(pod, facts.services),
    restarts: pod ? podStatusColumns(pod).restarts : 0,
    containers: [...containers, ...initContainers].map((container) => container.name),
    ports: containers
      .flatMap(({ ports = [] }) => ports)
      .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
      .map(({ containerPort }) => containerPort),
    claims: claims.map((claim) => claimView(claim, usage)),
    waits: reasons.map((reason) => waitView({ who: name, reason }, write)),
    broken: parts.filter((part) => breakagesOf(part).length > 0).map(refOf),
  } satisfies Partial<MemberView>;
}

/**
 * Uses the set's leader selector, or else an operator's role label: `role`, `cnpg.io/instanceRole`.
 */
function roleOf(pod: Pod, set: AnySet | undefined): string | undefined {
  if (set && isLeaderPod(set, pod)) return 'leader';
  const { labels = {} } = pod.metadata;
  return Object.entries(labels).find(([key]) => /(^|[/-]|instance)role$/i.test(key))?.[1];
}

/**
 * Forecasts the rest of the rollout, assuming that the members which are already updated become
 * ready.
 */
export function remainingRollout(set: AnySet, { pods, facts }: Workload): Rollout | undefined {
  const isDone = pods.length === set.spec?.replicas && !isUpdating(set, pods);
  const size = Math.max(pods.length, set.spec?.replicas ?? 1);
  const isInvalid = set.status?.conditions?.some(({ reason }) => reason === 'InvalidSpec');
  if (isStoppedOrStarting(set)) return undefined;
  if (isDone || isInvalid || isDividedSet(set) || size > QUICK_FORECAST_MEMBERS_MAX)
    return undefined;
  const holdsUp = (pod: Pod) =>
    revisionOf(pod) === updateRevisionOf(set) &&
    pod.status?.phase === 'Running' &&
    !isRunningReady(pod);
  const conditions = [
    { type: 'Ready', status: 'True', lastTransitionTime: formatTime(facts.nowMs) },
  ];
  const hoped = facts.pods.map((pod) =>
    holdsUp(pod) ? { ...pod, status: { phase: 'Running', conditions } } : pod,
  );
  return forecastSet({ live: set, wanted: set }, { ...facts, pods: hoped, fills: undefined })
    .rollout;
}

const isUpdating = (set: AnySet, pods: readonly Pod[]) =>
  updateRevisionOf(set) !== '' && pods.some((pod) => revisionOf(pod) !== updateRevisionOf(set));

function turnsOf(set: AnySet, workload: Workload): (box: ReplicaCard) => string | undefined {
  // The order of an update depends on pods in other clusters.
  if (isDividedSet(set) || !isUpdating(set, workload.pods)) return () => undefined;
  const steps = remainingRollout(set, workload)?.steps ?? [];
  const coming = steps.filter(({ does }) => does === 'restart' || does === 'resize');
  return ({ name, pod, tone, state }) => {
    if (tone === 'rest' || state === 'leaving') return 'not part of the rollout';
    if (!pod || state === 'terminating') return 'now';
    if (revisionOf(pod) === updateRevisionOf(set)) return tone === 'ok' ? 'done' : 'now';
    const at = coming.findIndex((step) => step.pod === name);
    if (at < 0) return 'not yet updated';
    return at === 0 ? 'next' : `after ${coming[at - 1]?.pod}`;
  };
}
