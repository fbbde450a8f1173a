// The commands that give the volumes of a workload to its successor, and those that give them back.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import {
  objectInNamespaceOf,
  type PvcVolume,
  type Workload,
} from '../../catalog/plan/data/workload.ts';
import type { Application } from './application.ts';
import type { Change } from './change.ts';
import { stopCommands, stopBothVersions } from './commands.ts';
import type { Command, Problem, Step } from './finding.ts';
import { deleteJobPodsCommands, jobsMounting } from './jobs.ts';
import { identityOf, listText } from './object-names.ts';

interface Move {
  readonly old: Workload;
  readonly next: Workload;
  readonly disk: PvcVolume;
  readonly replacement: PvcVolume;
  readonly change: Change;
}

export function volumeReassignmentSteps(move: Move): Pick<Problem, 'steps' | 'solved'> {
  const { old, next, disk, replacement, change } = move;
  const { before, after, renders } = change;
  const usersOf = ({ users }: Application, { claims }: PvcVolume) =>
    users.get(`${old.namespace}/${claims[0]}`) ?? [];
  const adoption = (application: Application, { claims }: PvcVolume) => {
    const claim = objectInNamespaceOf(application, old, ['PersistentVolumeClaim', claims[0]]);
    const isOfRelease = claim !== undefined && hookEventsOf(claim).length === 0;
    return isOfRelease && renders.release !== undefined ? ['--release', renders.release] : [];
  };
  const reassign = (from: PvcVolume, to: PvcVolume, flags: readonly string[]) =>
    disk.claims.map((_, index): Command => {
      const names = [`pvc/${from.claims[index]}`, '--to', to.claims[index] ?? ''];
      return { program: 'ordinal', args: ['reassign', ...names, ...flags, '-n', old.namespace] };
    });
  // The volume is retained if the new set owns its PVCs: a rollback may delete the set, and no
  // annotation would then protect them.
  const retains = replacement.template !== undefined && next.deletesClaims;
  const flags = [...adoption(after, replacement), ...(retains ? ['--retain'] : [])];
  const clearing = deleteJobPodsCommands(jobsMounting(before, old.namespace, disk.claims));
  const stop = clearing.length > 0 ? 'Delete the finished pods that mount the PVC, stop' : 'Stop';
  const forward: Step = {
    how: retains
      ? `${stop} the old pods, and give the volume to the new PVC. The volume is retained, because the new set deletes its PVCs in a rollback:`
      : `${stop} the old pods, and give the volume to the new PVC:`,
    asEdit: `Keep the PVC's name ${listText(disk.claims)}, for example with the chart's existingClaim, fullnameOverride or release name. Otherwise stop the pods, and give the volume to the new PVC with ordinal reassign before you merge this change.`,
    commands: [
      ...clearing,
      ...usersOf(before, disk).flatMap(stopCommands),
      ...reassign(disk, replacement, flags),
    ],
  };
  const users = [...usersOf(after, replacement), ...usersOf(before, disk)];
  // Either version may run, depending on how far the upgrade or an automatic rollback has come.
  const stops = [
    ...new Map(users.map((workload) => [identityOf(workload.object), workload])),
  ].flatMap(([identity, one]) => {
    const [first, second] = [before, after].map(({ workloads }) => workloads.get(identity));
    return first && second ? stopBothVersions(first, second) : stopCommands(one);
  });
  const jobs = [before, after].flatMap((application) =>
    jobsMounting(application, old.namespace, [...disk.claims, ...replacement.claims]),
  );
  const back: Step = {
    how: `Stop the pods, and give the volume back. If PVC ${disk.claims.join(' or ')} exists, ordinal reassign stops. That PVC has the only copy of the data if its volume was never reassigned; then skip the command. Delete it only if a rollback has created it anew and you have seen that the data is in PVC ${listText(replacement.claims)}:`,
    commands: [
      ...deleteJobPodsCommands(jobs),
      ...stops,
      ...reassign(replacement, disk, adoption(before, disk)),
    ],
  };
  return { steps: [forward], solved: { undo: [back] } };
}
