// Explains a multi-cluster set from one cluster: local members from their pods, and the others from
// the status.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type {
  AnySet,
  AnySetCondition,
  ClusterReport,
} from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  isFenced,
  isGated,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import {
  CHANGE_DISCARDED,
  CHANGED_OUTSIDE_HOME,
  HOME_LACKS_SET,
  LINK_MISSING,
  unlinkedClustersIn,
} from '../../../../core/api/ordinal/condition-names.ts';
import {
  annotatedFences,
  FENCED_CLUSTERS_ANNOTATION,
} from '../../../../core/api/ordinal/fence-marks.ts';
import {
  desiredOrdinals,
  isBeyondReplicas,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { parseOrdinals, rangeContaining } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { skipLeaveAnnotation, skipsLeave } from '../../../../core/api/ordinal/skip-leave.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { startedMembersOf } from '../../../../statefulset/controller/plan/membership/started-members.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { kubectl, applyCommand, whyCommand, type Command } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPod, stateOf } from '../pods/explain-pod.ts';
import {
  type DerivedExplanation,
  makeReason,
  type MemberReport,
  type Reason,
  severityOf,
  truncatedListText,
} from '../reason.ts';
import { mergeMembers } from '../sets/merge-members.ts';
import { notesOnClusters, notesOnElection } from './divided-notes.ts';

export function explainDividedSet(
  set: AnySet,
  facts: ClusterFacts,
): DerivedExplanation & { isSettled: boolean } {
  const { division, cluster } = set.status ?? {};
  const { count, ordinalAt } = desiredOrdinals(set);
  const wanted = Array.from({ length: count }, (_, index) => ordinalAt(index));
  const pods = new Map(memberPodsOf(set, facts.pods).map((pod) => [ordinalOf(pod), pod]));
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
  const ofMembers = reports.flatMap((report) => report.waits);
  const waits = ofWhole(
    set,
    ofMembers.some(({ byItself }) => !byItself),
  );
  const all = [...waits, ...ofMembers];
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
      notes: [
        `${shares.join(', ')}; ${division.home} is the home cluster${edits}.`,
        ...notesOnClusters(set),
        ...notesOnElection(set, facts.roles),
      ],
    }),
    isSettled: all.length === 0,
  };
}

/** A command for another of the set's clusters. */
const quotedIn = (context: string, { program, args }: Command) =>
  quotedCommand(program, ...args, program === 'helm' ? '--kube-context' : '--context', context);

function withoutPod(set: AnySet, ordinal: number): Pick<MemberReport, 'state' | 'waits'> {
  const { division, cluster, clusters = [] } = set.status ?? {};
  const holder = division && clusterByOrdinal(division).get(ordinal);
  const report = clusters.find(({ context }) => context === holder);
  if (!report || holder === cluster) return { state: 'missing', waits: [forHome(set)] };
  if (rangeContaining(parseOrdinals(report.ready), ordinal)) return { state: 'ready', waits: [] };
  const isSeen = report.state === 'Answers';
  // The members of a cluster that only lacks its link still run, so it must not be fenced.
  const unseen =
    report.state === 'Refuses'
      ? `create or repair the link with ${quotedCommand('ordinal', 'link', report.context)}`
      : `wait for ${holder} to respond, or fence that cluster`;
  const reason = makeReason('InAnotherCluster', {
    message: isSeen
      ? `it is not ready in ${holder}${report.message ? `: ${report.message}` : ''}`
      : `its state in ${holder} is unknown`,
    opens: isSeen ? `run ${quotedIn(report.context, whyCommand(set))} for details` : unseen,
    byItself: isSeen && !report.message,
  });
  return { state: 'not ready', waits: [reason] };
}

function forHome(set: AnySet): Reason {
  const { status, reason } = findCondition(set.status?.conditions, 'ClustersReady') ?? {};
  const isWhole = status === 'True' || reason === LINK_MISSING;
  return makeReason('HomeDecides', {
    message: isWhole
      ? `the home cluster ${set.status?.division?.home} will start it in order`
      : 'it will be started when it is certain not to be running in another cluster',
    opens: 'wait for the controller in the home cluster; its events show any failures',
    byItself: isWhole,
  });
}

function ofWhole(set: AnySet, isMemberStuck: boolean): Reason[] {
  const { conditions, clusters = [], division } = set.status ?? {};
  const progress = findCondition(conditions, 'Progressing');
  const whole = findCondition(conditions, 'ClustersReady');
  const since = whole?.lastTransitionTime;
  const lost = clusters.filter(({ state }) => state === 'Lost');
  const waits = lost.map((report) => explainLost(set, report, since));
  if (whole?.reason === LINK_MISSING) waits.push(explainMissingLink(whole));
  else if (lost.length === 0 && whole?.status !== 'True' && progress?.reason !== 'InvalidSpec') {
    const { reason = 'NoHome', message = 'no controller has reconciled it yet' } = whole ?? {};
    const opens = message.endsWith(HOME_LACKS_SET)
      ? `apply the manifest in ${division?.home} again, which then continues with the running members: ${quotedIn(division?.home ?? '', applyCommand(set))}`
      : 'check that each of its clusters has a link, the namespace and a running controller';
    waits.push(makeReason(reason, { message, since, opens }));
  }
  if (isTerminating(set)) {
    const message = 'the set is being deleted, starting with its copies in the other clusters';
    const opens = 'wait for each cluster to respond, or fence those that are lost';
    return [...waits, makeReason('SetTerminating', { message, opens, byItself: true })];
  }
  const leaves = explainFencedLeaves(set);
  if (leaves.length > 0 && progress?.reason !== CHANGED_OUTSIDE_HOME) return [...waits, ...leaves];
  if (!progress || progress.reason === 'Complete') return waits;
  const { reason = '', message, status } = progress;
  if (reason === CHANGED_OUTSIDE_HOME) {
    const opens = `apply the change in ${division?.home}, or, if it is not wanted, dismiss this report:`;
    const commands = [kubectl('annotate', set, `${CHANGE_DISCARDED}-`)];
    return [...waits, makeReason(reason, { message: message ?? '', opens, commands })];
  }
  const { count } = desiredOrdinals(set);
  const updated = `${Math.min(set.status?.updatedAvailableReplicas ?? 0, count)} of ${count}`;
  const byItself = status === 'True' && reason !== 'Held';
  // Waiting does not help then, and the member's own reason says what does.
  if (byItself && isMemberStuck) return waits;
  const told = makeReason(reason, {
    message: message ?? `${updated} members are up to date and available`,
    opens: byItself
      ? 'wait for the rollout to continue across the clusters'
      : 'change the set in its home cluster',
    byItself,
  });
  return [...waits, told];
}

function explainMissingLink({ message = '', lastTransitionTime }: AnySetCondition): Reason {
  const [from = '', to = ''] = unlinkedClustersIn(message) ?? [];
  return makeReason(LINK_MISSING, {
    message,
    since: lastTransitionTime,
    opens:
      'every cluster needs a link to each of the others. Create or repair it, with the options of your other links:',
    commands: [{ program: 'ordinal', args: ['link', to, '--context', from] }],
  });
}

/** OS-336. An earlier controller forgot the cluster of such a member. */
function explainFencedLeaves(set: AnySet): Reason[] {
  const { division, cluster } = set.status ?? {};
  if (!division) return [];
  const holderOf = (ordinal: number) => clusterByOrdinal(division).get(ordinal);
  const ordinals = [...startedMembersOf(set)].filter((ordinal) => {
    const holder = holderOf(ordinal);
    const isOutOfReach = holder === undefined || isFenced(division, holder);
    return isOutOfReach && isBeyondReplicas(set, ordinal) && !skipsLeave(set, ordinal);
  });
  if (ordinals.length === 0) return [];
  const names = truncatedListText(ordinals.map((ordinal) => podNameOf(set, ordinal)));
  const holders = [...new Set(ordinals.flatMap((ordinal) => holderOf(ordinal) ?? []))];
  const isHome = division.home === cluster;
  const lifting = holders.length > 0 ? 'lift the fence when that cluster is back. Or ' : '';
  const reason = makeReason('LeaveNeedsPod', {
    message: `hooks.leave cannot run in ${names}, whose cluster ${holders.map((name) => `${name} `).join('or ')}is fenced`,
    opens: isHome
      ? `${lifting}remove ${names} from the application's cluster yourself, and then give up the hook, which keeps the PVCs:`
      : `run ${quotedIn(division.home, whyCommand(set))} for the steps`,
    commands: isHome
      ? [kubectl('annotate', set, '--overwrite', skipLeaveAnnotation(set, ordinals))]
      : [],
  });
  return [reason];
}

function explainLost(set: AnySet, report: ClusterReport, since: string | undefined): Reason {
  const { context, message } = report;
  const { division, cluster } = set.status ?? {};
  const isHome = context === division?.home;
  const isHere = !division || isHome || cluster === division?.home;
  const fence = `${FENCED_CLUSTERS_ANNOTATION}=${[...new Set([...annotatedFences(set), context])].join()}`;
  const word = 'Only after you have made sure that no member is running there, mark it as fenced';
  return makeReason(isHome ? 'HomeLost' : 'ClusterLost', {
    message: `${context}${isHome ? ', the home cluster,' : ''} is unreachable: ${message}`,
    since,
    opens:
      'wait for the cluster to return. ' +
      `${word}${isHere ? ':' : ` in the home cluster ${division?.home}, with the annotation ${fence}`}`,
    commands: isHere ? [kubectl('annotate', set, '--overwrite', fence)] : [],
  });
}
