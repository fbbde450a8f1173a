// Finds the obstacles to the move of a group, before anything is changed.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { Deployment } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { MOVES_WITH } from '../../../../core/api/ordinal/move-group.ts';
import { annotationOf } from '../../../../core/api/ordinal/move-record.ts';
import {
  commandLines,
  commandOf,
  quotedCommand,
  type Command,
} from '../../../../core/base/pure/command.ts';
import { configLacksOf } from '../../../stops/plan/next-pod.ts';
import type { MoveSettings, Obstacle } from '../pre-move-state.ts';
import { workloadWordOf } from '../release-parts.ts';
import { isForManyNodes } from './copies.ts';
import type { GroupSurvey, OtherUser } from './survey.ts';
import { hasSharedStorage, isLeftByMove, type ClaimEnds } from './target-claims.ts';
import { claimsOfPodsOf, isGated, isIdle, podsOfWorkload } from './workloads.ts';

type Cluster = GroupSurvey['origin'];

export const commandIn = ({ commandOptions = [] }: Cluster, { program, args }: Command) =>
  commandOf(program, ...args, ...commandOptions);

const kubectl = (verb: string[], object: KubernetesObject, ...args: string[]) =>
  commandOf('kubectl', ...verb, workloadWordOf(object), '-n', namespaceOf(object), ...args);

const linesIn = (cluster: Cluster, commands: readonly Command[]) =>
  `${commandLines(commands.map((command) => commandIn(cluster, command)))}\n`;

/** The command after which the workload or pod no longer uses its PVCs. */
function stopCommandOf(object: KubernetesObject): Command {
  if (object.kind === 'CronJob')
    return kubectl(['patch'], object, '-p', '{"spec":{"suspend":true}}');
  const canScale = ['Deployment', 'StatefulSet', 'OrdinalSet'].includes(object.kind);
  const { spec } = object as {
    spec?: { persistentVolumeClaimRetentionPolicy?: { whenScaled?: string } };
  };
  const losesClaims = spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  if (losesClaims) return commandOf('ordinal', ...kubectl(['scale'], object, '--replicas=0').args);
  return canScale ? kubectl(['scale'], object, '--replicas=0') : kubectl(['delete'], object);
}

export function groupObstacleOf(survey: GroupSurvey, settings: MoveSettings): Obstacle | undefined {
  const { claims, origin, target } = survey;
  const { storageClass } = settings;
  const isUnknown = storageClass !== undefined && target.classes?.includes(storageClass) === false;
  const list = quotedCommand('kubectl', 'get', 'storageclass', ...(target.commandOptions ?? []));
  return (
    sourceObstacle(survey) ??
    userObstacle(survey, survey.users, origin) ??
    namesakeObstacle(survey) ??
    claims.map((ends) => claimObstacle(ends, survey)).find(Boolean) ??
    userObstacle(survey, target.users, target) ??
    (isUnknown
      ? {
          message: `${target.name} has no StorageClass ${storageClass}`,
          action: `${list} lists the available ones`,
        }
      : undefined) ??
    (settings.isReversal ? undefined : startObstacle(survey))
  );
}

function sourceObstacle({ content, group, origin, target }: GroupSurvey): Obstacle | undefined {
  const { workloads, claims } = content;
  const other = [...workloads, ...target.workloads]
    .map((one) => annotationOf(one, MOVES_WITH))
    .find((subject) => subject !== undefined && subject !== group.subject);
  if (other) {
    const action = `finish the move of ${other} first, or reverse it with --back`;
    return { message: `a part of ${group.subject} has an unfinished move with ${other}`, action };
  }
  const going = claims.find(isTerminating);
  if (going) {
    const message = `the PVC ${nameOf(going)} is being deleted, so its data is lost when its pods stop`;
    const why = commandOf('ordinal', 'why', `pvc/${nameOf(going)}`, '-n', namespaceOf(going));
    return { message, action: `restart no pod, and see how to save it:${linesIn(origin, [why])}` };
  }
  const paused = workloads.find((one) => (one as Deployment).spec?.paused);
  return (
    paused && {
      message: `${workloadWordOf(paused)} is paused, so it would start no pod in ${target.name}`,
      action: `resume or undo its rollout first:${linesIn(origin, [kubectl(['rollout', 'resume'], paused)])}`,
    }
  );
}

/** Storage that both clusters mount, and that is meant for many nodes, may have other users. */
function userObstacle({ claims }: GroupSurvey, users: readonly OtherUser[], cluster: Cluster) {
  const open = claims.filter((ends) => hasSharedStorage(ends) && isForManyNodes(ends.claim));
  const isOpen = (name: string) => open.some(({ claim }) => nameOf(claim) === name);
  const found = users.filter((user) => !user.claims.every(isOpen));
  if (found.length === 0) return undefined;
  const uses = found.map(({ object, claims: names }) => {
    const owner = controllerOf(object);
    return `${workloadWordOf(object)}${owner ? ` of ${owner.kind} ${owner.name}` : ''} uses the PVC ${names.join(', ')}`;
  });
  const stops = found
    .filter(({ object }) => !controllerOf(object))
    .map(({ object }) => stopCommandOf(object));
  const wait = found.some(({ object }) => object.kind === 'Job') ? 'let the Job finish, or ' : '';
  const how =
    stops.length === found.length
      ? `:${linesIn(cluster, stops)}`
      : '; an operator has to stop its own pods';
  return {
    message: `in ${cluster.name}, ${uses.join(', and ')}; the move cannot stop that, so the PVC could be written in both clusters`,
    action: `${wait}stop that yourself, and run the move again${how}`,
  };
}

function namesakeObstacle({ target }: GroupSurvey): Obstacle | undefined {
  const running = target.workloads.filter((one) => !isGated(one) && !isIdle(one));
  if (running.length === 0) return undefined;
  return {
    message: `${target.name} already runs ${running.map(workloadWordOf).join(', ')}`,
    action: `move to another cluster, or stop that there if nobody needs it:${linesIn(target, running.map(stopCommandOf))}`,
  };
}

function claimObstacle(ends: ClaimEnds, { target }: GroupSurvey): Obstacle | undefined {
  const { there } = ends;
  if (!there) return undefined;
  const name = nameOf(there);
  if (isTerminating(there)) {
    const message = `the PVC ${name} in ${target.name} is being deleted`;
    return { message, action: 'run the command again when that PVC is gone' };
  }
  if (hasSharedStorage(ends) || isLeftByMove(ends)) return undefined;
  const place = ['-n', namespaceOf(there)];
  const [what, command] = there.spec?.volumeName
    ? [
        'keep its files under another name',
        commandOf('ordinal', 'reassign', `pvc/${name}`, '--to', `${name}-other`, ...place),
      ]
    : [
        'it has no volume yet, so delete it',
        commandOf('kubectl', 'delete', `pvc/${name}`, ...place),
      ];
  return {
    message: `${target.name} has a PVC ${name} that no move of this data has left there, and a move never overwrites or uses such a PVC`,
    action: `${what}, and run the move again:${linesIn(target, [command])}`,
  };
}

/** A running pod may hold the last copy of a deleted Secret. */
function startObstacle({ source: { group }, target }: GroupSurvey): Obstacle | undefined {
  for (const workload of group!.workloads) {
    if (!podsOfWorkload(group!, workload).some(({ status }) => status?.phase === 'Running'))
      continue;
    const lacks = configLacksOf(podTemplateOf(workload)?.spec, target.configs).map(
      (one) => one.message,
    );
    if (lacks.length === 0) continue;
    return {
      message: `${workloadWordOf(workload)} could not start in ${target.name}: ${[...new Set(lacks)].join('; ')}`,
      action: `restart no pod until you have added what is missing, with the values that the running pods still use; a move copies only the objects that ${target.name} does not have yet`,
    };
  }
  return undefined;
}

/** Warnings that do not prevent the move. */
export function groupWarningsOf({ content, group, claims, target }: GroupSurvey): string[] {
  const volumes = content.workloads.flatMap((one) => podTemplateOf(one)?.spec?.volumes ?? []);
  const mounted = new Set(content.workloads.flatMap(claimsOfPodsOf));
  const isLate = claims.some(
    ({ claim }) =>
      claim.spec?.accessModes?.includes('ReadWriteOncePod') && mounted.has(nameOf(claim)),
  );
  return [
    isLate &&
      'a PVC has ReadWriteOncePod, so the files are copied only after the pods have stopped',
    volumes.some(({ hostPath }) => hostPath) && 'the contents of hostPath volumes are not moved',
    ...group.sharedStorage.map(
      (name) => `the PVC ${name} has the same storage in ${target.name}, so it is not copied`,
    ),
  ].filter((remark) => typeof remark === 'string');
}
