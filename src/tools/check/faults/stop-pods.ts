// The faults `restart` and `stop-all` delete pods, and record how they have stopped.
import { nameOf } from '../../../core/api/meta/object.ts';
import { nodes } from '../../../core/api/resources.ts';
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { logOf } from '../observe/diagnose.ts';
import { errorsLoggedDuringStop } from '../observe/follow-log.ts';
import { GRACE_MS_MAX } from '../observe/until-ready.ts';
import type { CheckedMember } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';
import { cordon } from './drain.ts';
import type { Fault } from './fault.ts';
import { forbidPods } from './forbid-pods.ts';

const KILLED = 137;
/**
 * Stateless pods get a short grace period, because the way in which they stop cannot endanger data.
 */
const STATELESS_GRACE_SECONDS = 2;
/** The log of a pod that does not stop is read this long before the pod is killed. */
const LAST_LOOK_MS = 1000;

export const restart: Fault = async (run, { members, names, begin }) => {
  begin(`delete pod ${names}`, `pod ${names} was deleted`);
  await Promise.all(members.map((member) => stopMember(run, member)));
  return undefined;
};

export async function stopMember(run: Run, member: CheckedMember): Promise<void> {
  const { name, pod, group } = member;
  const lines = await errorsLoggedDuringStop(run.application, pod, () => deleteMember(run, member));
  if (lines.length > 0) run.record({ kind: 'logged-errors', member: name, group, lines });
}

async function deleteMember(run: Run, { pod, group }: CheckedMember): Promise<void> {
  const isStateless = run.setting.layout.groups.some(
    (layout) => layout.object === group && !layout.isTarget,
  );
  const own = pod.spec?.terminationGracePeriodSeconds ?? 30;
  const graceMs = Math.min(1000 * own, GRACE_MS_MAX);
  const startMs = monotonicMs(systemClock);
  const isGone = async () => (await run.reread(pod)) === undefined;
  await run.deletePod(pod, isStateless ? Math.min(own, STATELESS_GRACE_SECONDS) : undefined);
  const obstacle = () => `pod ${nameOf(pod)} has not stopped, and has a grace period of ${own}s`;
  const isPrompt = await run.until(isGone, graceMs - LAST_LOOK_MS, obstacle);
  const lines = isPrompt ? [] : await logOf(run.application, pod);
  const hasEnded = isPrompt || (await run.until(isGone, LAST_LOOK_MS + 5000));
  const wasLate = !hasEnded || monotonicMs(systemClock) - startMs >= graceMs;
  if (!hasEnded) {
    await run.deletePod(pod, 1);
    await run.confirm(`pod ${nameOf(pod)} still exists`, isGone);
  }
  // A grace period of 0 asks for SIGKILL.
  if (!wasLate || own === 0 || isStateless) return;
  const killed = (run.lastSeen(pod)?.status?.containerStatuses ?? [])
    .filter(({ state }) => state?.terminated?.exitCode === KILLED)
    .map(({ name }) => name);
  const isDeaf = (pod.spec?.containers ?? []).every(
    ({ name, lifecycle }) => killed.includes(name) && !lifecycle?.preStop,
  );
  const graceSeconds = graceMs / 1000;
  run.record({ kind: 'stopped', pod: nameOf(pod), group, graceSeconds, killed, isDeaf, lines });
}

/** Keeps all members down until the last has stopped, as the replacement of a node pool does. */
export const stopAll: Fault = async (run, { members, begin }) => {
  const { namespace } = run.application.cluster;
  const pods = members.map(({ pod }) => pod);
  const release = await (namespace === undefined
    ? cordonAll(run)
    : forbidPods(run, namespace, pods));
  begin('delete all pods', 'all members were stopped');
  await Promise.all(members.map((member) => stopMember(run, member)));
  const heal = async () => {
    run.step('let the pods start again');
    await release();
  };
  return { heal };
};

async function cordonAll(run: Run) {
  const { items } = await run.client.resource(nodes).list();
  const names = items.filter(({ spec }) => !spec?.unschedulable).map(nameOf);
  for (const name of names) await cordon(run, name, true);
  return async () => {
    for (const name of names) await cordon(run, name, false);
  };
}
