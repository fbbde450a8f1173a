// The commands that give a PVC another StorageClass before an upgrade, and those that take it back.
import {
  nameOf,
  keyOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { commandOf } from '../../../core/base/pure/command.ts';
import { formerNameOf, otherClassCommands } from '../../owners/plan/other-class.ts';
import { isHook } from './application.ts';
import type { Change } from './change.ts';
import { stopBothVersions, stopCommands } from './commands.ts';
import type { Problem } from './finding.ts';
import { deleteJobPodsCommands, jobsMounting } from './jobs.ts';
import { identityOf } from './object-names.ts';

export function otherClassSteps(
  claim: KubernetesObject,
  storageClass: string,
  { before, after, renders }: Change,
): Pick<Problem, 'steps' | 'solved'> {
  const [name, namespace, former] = [nameOf(claim), namespaceOf(claim), formerNameOf(claim)];
  const release = isHook(claim) ? undefined : renders.release;
  const users = before.users.get(keyOf(claim)) ?? [];
  const clearing = deleteJobPodsCommands(jobsMounting(before, namespace, [name]));
  const forward = {
    how: `Keep the old class, or stop all pods that use the PVC, and copy its data to a new one. Continue only while each command succeeds. PVC ${former} keeps the old volume until you delete it:`,
    commands: [
      ...clearing,
      ...users.flatMap(stopCommands),
      ...otherClassCommands(claim, { storageClass, release }),
    ],
  };
  const reassign = (from: string, to: string, ...flags: string[]) =>
    commandOf('ordinal', 'reassign', `pvc/${from}`, '--to', to, ...flags, '-n', namespace);
  const back = {
    how: `Stop the pods, and return to the old volume. What was written since the copy stays in PVC ${name}-new:`,
    commands: [
      ...clearing,
      ...users.flatMap((old) => stopBothVersions(old, after.workloads.get(identityOf(old.object)))),
      reassign(name, `${name}-new`),
      reassign(former, name, ...(release === undefined ? [] : ['--release', release])),
    ],
  };
  return { steps: [forward], solved: { undo: [back] } };
}
