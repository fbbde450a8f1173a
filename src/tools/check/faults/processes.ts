// The faults `crash` and `pause` kill and freeze the processes of members.
import { healTarget } from '../../../cluster/faults/inject-faults.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { restartsOf } from '../plan/application-state.ts';
import type { CheckedMember } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';
import { breakAll, podTarget, type Fault } from './fault.ts';

export const crash: Fault = async (run, { members, names, begin }) => {
  begin(`kill ${names}`, `${names} was killed with SIGKILL`);
  await kill(run, members);
  return undefined;
};

export async function kill(run: Run, members: readonly CheckedMember[]): Promise<void> {
  await breakAll(
    run,
    members.map(({ pod }) => podTarget(pod)),
    'kill',
  );
  await untilRestarted(run, members);
}

/** Waits for the restart, because a pod's status may still predate the fault. */
export async function untilRestarted(run: Run, members: readonly CheckedMember[]): Promise<void> {
  for (const { pod } of members) {
    await run.confirm(`the containers of ${nameOf(pod)} did not end`, async () => {
      const current = await run.reread(pod);
      const isWaiting = current?.status?.containerStatuses?.some(({ state }) => !state?.running);
      return !current || isWaiting === true || restartsOf(current) > restartsOf(pod);
    });
  }
}

export const pause: Fault = async (run, { members, names, begin }) => {
  const targets = members.map(({ pod }) => podTarget(pod));
  begin(`pause ${names}`, `${names} was paused`);
  await breakAll(run, targets, 'freeze');
  const heal = async () => {
    run.step(`${names} continues`);
    // A liveness probe or an operator may have replaced the pod.
    await Promise.all(
      targets.map((target) => healTarget(run.client, target).catch(ignoring(isNotFound))),
    );
  };
  return { heal, away: names };
};
