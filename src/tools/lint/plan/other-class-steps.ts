// The commands that give a PVC another StorageClass before an upgrade, and those that take it back.
import {
  nameOf,
  keyOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { commandOf } from '../../../core/base/pure/command.ts';
import { formerNameOf, otherClassCommands, otherClassText } from '../../owners/plan/other-class.ts';
import { isHook } from './application.ts';
import type { Change } from './change.ts';
import { stopBothVersions } from './commands.ts';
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
  const workloads = users
    .map(({ object }) => object)
    .filter(({ kind }) => /^(Deployment|StatefulSet|OrdinalSet)$/.test(kind));
  const copy = otherClassCommands([claim], { storageClass, workloads, release });
  const forward = { how: otherClassText(claim), commands: [...clearing, ...copy] };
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
