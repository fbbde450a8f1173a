// Finds the members that a step is aimed at, and injects its fault.
import { allMembers } from '../plan/application-state.ts';
import { isReplicated, targetsOf } from '../plan/layout.ts';
import { lastRolesOf } from '../plan/run-state.ts';
import { FAULT_TRAITS } from '../plan/schedules/fault-traits.ts';
import {
  stepText,
  type FaultName,
  type FaultTarget,
  type Injection,
  type Schedule,
} from '../plan/schedules/schedule.ts';
import type { CheckedMember, CheckedApplication } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';
import { diskFull } from './disk-full.ts';
import { drain } from './drain.ts';
import { NotApplicable, type Fault, type ActiveFault } from './fault.ts';
import { partition, powerLoss } from './nodes.ts';
import { crash, pause } from './processes.ts';
import { backUpAndRestore } from './restore.ts';
import { scaleDown } from './scale.ts';
import { restart, stopAll } from './stop-pods.ts';
import { reinstall, rollingRestart, upgrade } from './upgrade.ts';
import { fileDamageFault, emptyDisk, staleDiskFault, snapshot } from './volumes.ts';

const FAULTS: Readonly<Record<FaultName, Fault>> = {
  restart,
  crash,
  'stop-all': stopAll,
  pause,
  partition,
  'power-loss': powerLoss,
  drain,
  upgrade,
  'rolling-restart': rollingRestart,
  'scale-down': scaleDown,
  'disk-full': diskFull,
  snapshot,
  'empty-disk': emptyDisk,
  'old-disk': staleDiskFault,
  truncate: fileDamageFault('truncate'),
  'flip-bit': fileDamageFault('flip-bit'),
  restore: backUpAndRestore,
  reinstall,
};

/** Why a schedule cannot run on a user's own cluster, if it cannot. */
export function ownClusterObstacle(schedule: Schedule): string | undefined {
  const step = schedule.find(
    (candidate): candidate is Injection =>
      candidate.do === 'inject' && !FAULT_TRAITS[candidate.fault].isWithinNamespace,
  );
  if (!step) return undefined;
  const need =
    step.fault === 'restore' ? 'would back up the whole cluster' : 'needs access to the nodes';
  return `the fault ${step.fault} ${need}, and --context touches only its own namespace`;
}

export async function inject(run: Run, step: Injection): Promise<ActiveFault | undefined> {
  const state = await run.application.read();
  const target = step.target ?? { role: 'all' };
  const members = membersFor(run, state, target);
  const nodes =
    'node' in target ? [target.node] : members.flatMap(({ pod }) => pod.spec?.nodeName ?? []);
  if (members.length === 0) {
    const choices = choicesFor(run, state, target);
    throw new NotApplicable(`the step "${stepText(step)}" hits no member; ${choices}`);
  }
  const isEverything = step.fault === 'rolling-restart' && !step.target;
  return await FAULTS[step.fault](run, {
    step,
    members,
    groups: state.groups.filter(
      ({ object, replicas }) =>
        (isEverything && replicas > 0) || members.some(({ group }) => group === object),
    ),
    nodes: [...new Set(nodes)].sort(),
    names: members.map(({ name }) => name).join(', '),
    begin(text, after, hit = members) {
      run.record({
        kind: 'step',
        text,
        after,
        fault: step.fault,
        members: hit.map(({ name }) => name),
      });
    },
  });
}

/**
 * Lists the valid choices for this kind of target, for an error message. A saved schedule may have
 * been edited to name one that does not exist.
 */
function choicesFor(run: Run, subject: CheckedApplication, target: FaultTarget): string {
  const listed = (names: readonly string[]) => [...new Set(names)].join(', ') || 'none';
  if ('node' in target) {
    const nodes = allMembers(subject).flatMap(({ pod }) => pod.spec?.nodeName ?? []);
    return `nodes with members: ${listed(nodes)}`;
  }
  if ('group' in target || target.database === undefined) {
    const sizes = subject.groups.map(({ object, members }) => `${object} has ${members.length}`);
    return `members now: ${listed(sizes)}`;
  }
  return `databases: ${listed(run.setting.layout.databases.map(({ name }) => name))}`;
}

function membersFor(
  run: Run,
  subject: CheckedApplication,
  target: FaultTarget,
): readonly CheckedMember[] {
  const { databases } = run.setting.layout;
  const all = targetsOf(subject, databases).flatMap(({ members }) => members);
  if ('node' in target) return all.filter(({ pod }) => pod.spec?.nodeName === target.node);
  if ('group' in target) {
    const { members = [] } = subject.groups.find(({ object }) => object === target.group) ?? {};
    return target.index === undefined ? members : members.slice(target.index, target.index + 1);
  }
  if (target.role === 'all' && target.database === undefined) return all;
  const database = databases.find((layout) =>
    target.database === undefined ? isReplicated(layout) : layout.name === target.database,
  );
  if (!database && target.database !== undefined) return [];
  const own = database
    ? allMembers(subject).filter(({ name }) => database.members.includes(name))
    : all;
  if (target.role === 'all') return own;
  const roles = lastRolesOf(run, database?.name ?? '');
  const hits = ({ name }: CheckedMember) =>
    run.events.filter((event) => event.kind === 'step' && event.members?.includes(name)).length;
  const isLeader = ({ name }: CheckedMember) => Number(roles[name] === 'leader');
  const sign = target.role === 'leader' ? -1 : 1;
  const ranked = own.toSorted(
    (left, right) => sign * (isLeader(left) - isLeader(right)) || hits(left) - hits(right),
  );
  return ranked.slice(0, target.role === 'minority' ? Math.max((own.length - 1) >> 1, 1) : 1);
}
