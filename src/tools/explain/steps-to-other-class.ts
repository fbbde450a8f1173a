// The steps that give a PVC another StorageClass, which Kubernetes cannot do in place.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import type { Client } from '../../core/client/client.ts';
import { listScalable } from '../owners/list-scalable.ts';
import { otherClassCommands, otherClassText, wantedClassOf } from '../owners/plan/other-class.ts';
import { applyCommand } from './plan/command.ts';
import { withUpgradeNote } from './plan/helm-remedies.ts';
import type { Step } from './plan/reason.ts';

/** Empty if the manifest changes another immutable field. */
export async function stepsToOtherClass(
  client: Client,
  claim: KubernetesObject,
  changes: readonly FieldChange[],
): Promise<Step[]> {
  const storageClass = wantedClassOf(changes.filter(({ field }) => field.startsWith('spec.')));
  if (storageClass === undefined) return [];
  const workloads = await listScalable(client, namespaceOf(claim));
  const how = otherClassText(claim);
  return [
    { how, commands: otherClassCommands([claim], { storageClass, workloads }) },
    withUpgradeNote({ how: 'Apply the manifest:', commands: [applyCommand(claim)] }),
  ];
}
