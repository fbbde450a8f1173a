// Finds the obstacles to a move, before anything is changed.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import { isReleaseRecordOf, releaseNameOf } from '../../../core/api/meta/helm-release.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { reportedStall } from '../../../core/api/ordinal/accepted-spec.ts';
import {
  isDividedSet,
  isStoppedOrStarting,
  type AnySet,
} from '../../../core/api/ordinal/any-set.ts';
import { firstUidOf } from '../../../core/api/ordinal/first-uid.ts';
import { runningOrdinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  annotationOf,
  claimNamesOf,
  COPY_OF_ANNOTATION,
  hasMovedGate,
  isOutdatedPlaceholder,
  membersOf,
  overriddenFieldsOf,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../core/api/ordinal/move-record.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import { isReadWriteOncePod } from '../../../core/volume-copy/plan/helper-pod.ts';
import { reasonsAgainstStop, refusalAmong } from '../../stops/plan/stop-reasons.ts';
import { budgetCountsFor } from './budgets.ts';
import { otherUserOf } from './claim-users.ts';
import { bondObstacle, separationObstacle } from './concerns.ts';
import { operatedMoveAdvice } from './operated-recipe.ts';
import type { MoveSettings, Obstacle, PreMoveState } from './pre-move-state.ts';
import { releaseMoveCommand, workloadsBeside, workloadWordOf } from './release-parts.ts';
import { startObstacle } from './target-start.ts';
import type { SideView } from './view.ts';

export const isCopyOf = (claim: PersistentVolumeClaim, set: AnySet) =>
  annotationOf(claim, COPY_OF_ANNOTATION) === firstUidOf(set);

/**
 * The PVCs that the pod template references by name, unless the target cluster already has an
 * unrelated PVC of that name.
 */
export function sharedClaims({ source, target, named }: PreMoveState): string[] {
  const isAnother = (name: string) =>
    target.claims.some((claim) => nameOf(claim) === name && !isCopyOf(claim, source.set));
  return named.filter((name) => !isAnother(name));
}

export function obstaclesOf(survey: PreMoveState, settings: MoveSettings): Obstacle[] {
  const start = startObstacle(survey, settings);
  const found: Found[] = [
    ...ofSource(survey),
    ...ofTarget(survey, settings),
    start && [start.message, start.action],
    ...ofSharing(survey, settings),
    ...ofPace(survey, settings),
  ];
  return found.flatMap((obstacle) =>
    obstacle ? [{ message: obstacle[0], action: obstacle[1] }] : [],
  );
}

type Found = readonly [message: string, action: string] | false | undefined;

function ofSource(survey: PreMoveState): Found[] {
  const { set, pods } = survey.source;
  const name = nameOf(set);
  const owner = controllerOf(set);
  const members = membersOf({ own: overriddenFieldsOf(set) });
  const own = pods.filter((pod) => controllerOf(pod)?.uid === uidOf(set));
  const wanted = new Set(runningOrdinalsOf(set).map((ordinal) => podNameOf(set, ordinal)));
  const old = refusalAmong(own.flatMap((pod) => reasonsAgainstStop({ set, pod }, 'move')));
  const going = own.find((pod) => !wanted.has(nameOf(pod)));
  const [shared] = sharedClaims(survey);
  const [autoscaler] = survey.autoscalers;
  const stall = reportedStall(set);
  return [
    isTerminating(set) && [`${name} is being deleted`, 'choose another set'],
    (members.length === 0 || annotationOf(set, PLACEHOLDER_FOR_ANNOTATION) !== undefined) && [
      `${name} has no members in this cluster`,
      'copy its PVCs with `ordinal backup` and `ordinal restore`',
    ],
    owner && [
      `${name} belongs to ${owner.kind} ${owner.name}, whose operator would undo each step`,
      operatedMoveAdvice(owner.kind, apiGroupOf(owner)),
    ],
    isStoppedOrStarting(set) && [
      `${name} is stopped, or its members are still starting`,
      'remove spec.stopped, and wait until the set is ready',
    ],
    stall && [
      `the last edit of ${name} is stalled, so its members do not have its spec: ${stall.message}`,
      'correct or revert that edit',
    ],
    isDividedSet(set) && [`${name} is divided over clusters`, 'change spec.clusters instead'],
    autoscaler !== undefined && [
      `the autoscaler ${autoscaler} would restart members that have moved`,
      'delete it, and create it in the target cluster after the move',
    ],
    going && [`${nameOf(going)} is still being removed`, 'wait until the set has scaled down'],
    old && [old.message, old.remedy],
    shared !== undefined &&
      members.length > 1 && [
        `all members use the PVC ${shared}, which can be in only one cluster`,
        'create a PVC of this name in the target cluster, for the same storage or a copy',
      ],
  ];
}

function ofTarget(survey: PreMoveState, { storageClass }: MoveSettings): Found[] {
  const { source, target } = survey;
  const { set } = source;
  const name = nameOf(set);
  const members = membersOf({ own: overriddenFieldsOf(set) });
  const podNames = new Set(members.map((ordinal) => podNameOf(set, ordinal)));
  const claimNames = new Set(
    members.flatMap((member) => claimNamesOf(set, member, { shared: [] })),
  );
  const pod = target.pods.find(
    (candidate) => podNames.has(nameOf(candidate)) && !hasMovedGate(candidate.spec),
  );
  const foreign = target.claims.filter(
    (claim) => claimNames.has(nameOf(claim)) && !isCopyOf(claim, set),
  );
  const there = target.set;
  const isEmpty =
    there?.spec?.replicas === 0 ||
    (there &&
      annotationOf(there, PLACEHOLDER_FOR_ANNOTATION) !== undefined &&
      runningOrdinalsOf(there).length === 0) ||
    hasMovedGate(there?.spec?.template.spec);
  const templatesOf = (one: AnySet) => claimNamesOf(one, 0, { shared: [] }).toSorted().join();
  const isUnknown = storageClass !== undefined && target.classes?.includes(storageClass) === false;
  const remove = 'delete it there, or move to another cluster';
  return [
    !target.servesKind && [`${target.name} has no ${set.kind}s`, 'run `ordinal install` there'],
    (target.hasNamesake || (there && !isEmpty)) && [
      `${target.name} already has a set called ${name}`,
      remove,
    ],
    there &&
      !isOutdatedPlaceholder(there, set) &&
      templatesOf(there) !== templatesOf(set) && [
        `the empty set ${name} in ${target.name} has different volumeClaimTemplates`,
        'give them the same names, or delete it',
      ],
    pod && [`${target.name} already has a pod ${nameOf(pod)}`, remove],
    foreign.length > 0 && [
      `${target.name} has PVCs that contain other data: ${foreign.map(nameOf).join(', ')}`,
      'delete them there; a move never overwrites them',
    ],
    isUnknown && [
      `${target.name} has no StorageClass ${storageClass}`,
      `${quotedCommand('kubectl', 'get', 'storageclass', ...(target.commandOptions ?? []))} lists the available ones`,
    ],
  ];
}

function ofSharing(survey: PreMoveState, { isOfGroup }: MoveSettings): Found[] {
  const { source, target } = survey;
  const { set } = source;
  const record = { own: overriddenFieldsOf(set), shared: sharedClaims(survey) };
  const claims = membersOf(record).flatMap((ordinal) => claimNamesOf(set, ordinal, record));
  const here = otherUserOf(claims, { set, pods: source.pods.filter((pod) => !isOfGroup?.(pod)) });
  const there = otherUserOf(claims, { set, pods: target.pods });
  return [
    here !== undefined && [
      `${here} too, and the move would miss what that pod writes`,
      'stop that pod first',
    ],
    there !== undefined && [
      `in ${target.name}, ${there}, which the move would overwrite`,
      'stop that pod first, and save what it has written',
    ],
  ];
}

function ofPace(survey: PreMoveState, settings: MoveSettings): Found[] {
  const { source, members } = survey;
  const { isAtOnce } = settings;
  if (isAtOnce === true) return [];
  const { set } = source;
  const record = { own: overriddenFieldsOf(set) };
  const counts = budgetCountsFor({ ...source, record }, set.spec?.template.metadata?.labels);
  const tight = counts.find(({ needed, most }) => needed >= most && most > 0);
  const role = members.electionRole;
  const separation = separationObstacle(survey, settings);
  const bond = bondObstacle(survey, settings);
  return [
    bond && [bond.message, bond.action],
    tight && [
      `${tight.rule} requires ${tight.most === 1 ? 'the only pod' : `all ${tight.most} pods`}, so no member may stop`,
      'require fewer, or stop all members together with --at-once',
    ],
    role !== undefined &&
      isAtOnce === undefined &&
      runningOrdinalsOf(set).length > 1 && [
        `its members may elect their leader through the API (Role ${role}), as Patroni ` +
          'does, and then each cluster would get its own leader',
        'use --at-once, or --one-by-one if they do not elect that way',
      ],
    separation && [separation.message, separation.action],
  ];
}

/** Warnings that do not prevent the move. */
export function moveWarningsOf(survey: PreMoveState, settings: MoveSettings = {}): string[] {
  const { source, target } = survey;
  const { set } = source;
  const members = membersOf({ own: overriddenFieldsOf(set) });
  const shared = sharedClaims(survey);
  const moving = new Set(members.flatMap((ordinal) => claimNamesOf(set, ordinal, { shared })));
  const isOfSet = (name: string) => {
    const { ordinal } = parsePodName(name);
    return claimNamesOf(set, ordinal, { shared: [] }).includes(name);
  };
  const spareIn = ({ claims }: Pick<SideView, 'claims'>) =>
    claims.map(nameOf).filter((name) => isOfSet(name) && !moving.has(name));
  const spare = spareIn(source);
  const behind = settings.isOfGroup ? [] : spare;
  const outdated = spareIn(target).filter((name) => !(settings.isOfGroup && spare.includes(name)));
  const single = source.claims.filter(
    (claim) => moving.has(nameOf(claim)) && isReadWriteOncePod(claim),
  );
  const keys = Object.keys({ ...set.metadata.labels, ...set.metadata.annotations });
  const keeper = keys.find((key) => /^(argocd\.argoproj|\w+\.toolkit\.fluxcd)\.io\//.test(key));
  const hasPaths = set.spec?.template.spec?.volumes?.some(({ hostPath }) => hostPath);
  return [
    keeper !== undefined &&
      `suspend the GitOps tool that syncs the set (${keeper}), or it undoes each step`,
    releaseWarning(survey, settings),
    behind.length > 0 && `these PVCs belong to no member and are not moved: ${behind.join(', ')}`,
    outdated.length > 0 &&
      `these PVCs in ${target.name} belong to no member; delete them, or a scale-up starts ` +
        `members on their old data: ${outdated.join(', ')}`,
    single.length > 0 &&
      'PVCs with ReadWriteOncePod are copied only after their member has stopped',
    hasPaths && 'the contents of hostPath volumes are not moved',
    ...survey.named
      .filter((name) => !shared.includes(name))
      .map((name) => `the existing PVC ${name} in ${target.name} is used as it is`),
  ].filter((remark) => typeof remark === 'string');
}

function releaseWarning(survey: PreMoveState, { isOfRelease }: MoveSettings): string | undefined {
  const { set } = survey.source;
  const release = releaseNameOf(set);
  if (release === undefined) return undefined;
  if (!survey.objects.some(isReleaseRecordOf(set)))
    return `the Helm release ${release} is not stored in this namespace and is not moved`;
  const others = isOfRelease ? [] : workloadsBeside(set, survey.workloads);
  if (others.length === 0) return undefined;
  const { args } = releaseMoveCommand(set, survey.target.moveOptions ?? []);
  return `the Helm release ${release} moves to ${survey.target.name}, but its other workloads stay behind (${others.map(workloadWordOf).join(', ')}); ${quotedCommand('ordinal', ...args)} takes them along`;
}
