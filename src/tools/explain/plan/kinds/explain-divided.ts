// Explains a multi-cluster set from one cluster: local members from their pods, and the others from
// the status. Also has the notes for changes to such a set.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { type AnySet, type ClusterReport } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../../core/api/ordinal/chosen-ordinals.ts';
import { parseOrdinals, rangeWith } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import {
  destinationOf,
  holdersOf,
} from '../../../../statefulset/controller/plan/divided/division.ts';
import { isGated } from '../../../../statefulset/controller/plan/divided/observation.ts';
import { ordinalOf, podNameOf } from '../../../../statefulset/controller/plan/identity.ts';
import { desiredOrdinals } from '../../../../statefulset/controller/plan/ordinals.ts';
import { kubectl } from '../command.ts';
import { membersOf } from '../engine-view.ts';
import { explainPod, stateOf } from '../explain-pod.ts';
import type { Facts } from '../facts.ts';
import { mergeMembers } from '../merge-members.ts';
import {
  type Explained,
  listed,
  makeReason,
  type MemberReport,
  type Reason,
  severityOf,
} from '../reason.ts';

export function explainDivided(set: AnySet, facts: Facts): Explained & { isSettled: boolean } {
  const { division, cluster } = set.status ?? {};
  const { count, ordinalAt } = desiredOrdinals(set);
  const wanted = Array.from({ length: count }, (_, index) => ordinalAt(index));
  const pods = new Map(membersOf(set, facts.pods).map((pod) => [ordinalOf(pod), pod]));
  const ordinals = [...new Set([...wanted, ...pods.keys()])].toSorted((a, b) => a - b);
  const reports = ordinals.map((ordinal): MemberReport => {
    const pod = pods.get(ordinal);
    const known = {
      object: `Pod/${podNameOf(set, ordinal)}`,
      ordinals: { first: ordinal, last: ordinal },
    };
    if (!pod) return { ...known, ...withoutPod(set, ordinal) };
    const waits = isGated(pod) && !isTerminating(pod) ? [forHome(set)] : explainPod(pod, facts);
    return { ...known, state: stateOf(pod), waits };
  });
  const waits = ofWhole(set);
  const all = [...waits, ...reports.flatMap((report) => report.waits)];
  const ready = reports.filter(({ state }) => state === 'ready').length;
  const shares = (division?.clusters ?? []).map(
    ({ context, ordinals: held, fencedBy }) =>
      `${context}${context === cluster ? ' (here)' : ''} ${fencedBy ? 'is fenced' : `has ${held || 'none'}`}`,
  );
  const edits = cluster === division?.home ? '' : ', so change the set there';
  return {
    object: `${set.kind}/${nameOf(set)}`,
    namespace: namespaceOf(set),
    severity: severityOf(all, ready > 0 || count === 0),
    summary: `${ready} of ${count} ready`,
    waits,
    members: mergeMembers(reports),
    ...(division && {
      notes: [`${shares.join(', ')}; ${division.home} is the home cluster${edits}.`],
    }),
    isSettled: all.length === 0,
  };
}

function withoutPod(set: AnySet, ordinal: number): Pick<MemberReport, 'state' | 'waits'> {
  const { division, cluster, clusters = [] } = set.status ?? {};
  const holder = division && holdersOf(division).get(ordinal);
  const report = clusters.find(({ context }) => context === holder);
  if (!report || holder === cluster) return { state: 'missing', waits: [forHome(set)] };
  if (rangeWith(parseOrdinals(report.ready), ordinal)) return { state: 'ready', waits: [] };
  const isSeen = report.state === 'Answers';
  const reason = makeReason('InAnotherCluster', {
    message: isSeen
      ? `it is not ready in ${holder}${report.message ? `: ${report.message}` : ''}`
      : `its state in ${holder} is unknown`,
    opens: isSeen
      ? `run \`ordinal why\` in ${holder} for details`
      : `wait for ${holder} to respond, or fence that cluster`,
    byItself: isSeen && !report.message,
  });
  return { state: 'not ready', waits: [reason] };
}

function forHome(set: AnySet): Reason {
  const isWhole = findCondition(set.status?.conditions, 'ClustersReady')?.status === 'True';
  return makeReason('HomeDecides', {
    message: isWhole
      ? `the home cluster ${set.status?.division?.home} will start it in order`
      : 'it will be started when it is certain not to be running in another cluster',
    opens: 'wait for the controller in the home cluster; its events show any failures',
    byItself: isWhole,
  });
}

function ofWhole(set: AnySet): Reason[] {
  const { conditions, clusters = [] } = set.status ?? {};
  const progress = findCondition(conditions, 'Progressing');
  const whole = findCondition(conditions, 'ClustersReady');
  const since = whole?.lastTransitionTime;
  const lost = clusters.filter(({ state }) => state === 'Lost');
  const waits = lost.map((report) => explainLost(set, report, since));
  if (lost.length === 0 && whole?.status !== 'True' && progress?.reason !== 'InvalidSpec') {
    const { reason = 'NoHome', message = 'no controller has reconciled it yet' } = whole ?? {};
    const opens =
      'check that each of its clusters has a link, the namespace and a running controller';
    waits.push(makeReason(reason, { message, since, opens }));
  }
  if (isTerminating(set)) {
    const message = 'the set is being deleted, starting with its copies in the other clusters';
    const opens = 'wait for each cluster to respond, or fence those that are lost';
    return [...waits, makeReason('SetTerminating', { message, opens, byItself: true })];
  }
  if (!progress || progress.reason === 'Complete') return waits;
  const { reason = '', message, status } = progress;
  const updated = `${set.status?.updatedAvailableReplicas ?? 0} of ${desiredOrdinals(set).count}`;
  const byItself = status === 'True' && reason !== 'Held';
  const told = makeReason(reason, {
    message: message ?? `${updated} members are up to date and available`,
    opens: byItself
      ? 'wait for the rollout to continue across the clusters'
      : 'change the set in its home cluster',
    byItself,
  });
  return [...waits, told];
}

function explainLost(set: AnySet, report: ClusterReport, since: string | undefined): Reason {
  const { context, message } = report;
  const { division, cluster } = set.status ?? {};
  const isHome = context === division?.home;
  const at = set.spec?.clusters?.findIndex((one) => one.context === context) ?? -1;
  const patch = [
    { op: 'test', path: `/spec/clusters/${at}/context`, value: context },
    { op: 'add', path: `/spec/clusters/${at}/fenced`, value: true },
  ];
  const isHere = at >= 0 && (isHome || cluster === division?.home);
  const word = 'Only after you have made sure that no member is running there, mark it as fenced';
  return makeReason(isHome ? 'HomeLost' : 'ClusterLost', {
    message: `${context}${isHome ? ', the home cluster,' : ''} is unreachable: ${message}`,
    since,
    opens:
      'wait for the cluster to return. ' +
      `${word}${isHere ? ':' : ` in the home cluster: { context: ${context}, fenced: true }`}`,
    commands: isHere ? [kubectl('patch', set, '--type=json', '-p', JSON.stringify(patch))] : [],
  });
}

/**
 * The notes that `ordinal plan` prints for a multi-cluster set. It cannot forecast such a set,
 * because it cannot see the pods of other clusters.
 */
export function notesOnDivided(live: AnySet | undefined, wanted: AnySet): string[] {
  const { division, cluster } = live?.status ?? {};
  const notes = ['The set spans several clusters, so its steps and times cannot be forecast.'];
  if (!live) return notes;
  if (division && division.home !== cluster) {
    const isTaken = wanted.spec?.clusters?.some(
      (one) => one.context === division.home && one.fenced,
    );
    if (!isTaken)
      return [`This is a copy: the home cluster ${division.home} will revert the change.`];
    return [
      ...notes,
      `This cluster takes over from ${division.home}, where no member may be running.`,
    ];
  }
  if (!division) {
    return [
      ...notes,
      'Members whose ordinals are assigned to other clusters start there without their data.',
    ];
  }
  const moves = new Map<string, string[]>();
  for (const ordinal of ordinalsOf(wanted)) {
    const [from, to] = [holdersOf(division).get(ordinal), destinationOf(wanted, division, ordinal)];
    if (from === undefined || from === to) continue;
    const way = `from ${from} to ${to}`;
    moves.set(way, [...(moves.get(way) ?? []), podNameOf(wanted, ordinal)]);
  }
  const told = [...moves].map(
    ([way, names]) => `${listed(names)}: ${way}, without the data; the old PVCs are retained.`,
  );
  return [...notes, ...told];
}
