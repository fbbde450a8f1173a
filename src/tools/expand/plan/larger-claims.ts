// The way to larger PVCs, if their StorageClass does not allow an expansion.
import type { PersistentVolumeClaim, StorageClass } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import { commandLines } from '../../../core/base/pure/command.ts';
import { expandCommand } from '../../owners/plan/expand-command.ts';
import { formerNameOf, otherClassCommands } from '../../owners/plan/other-class.ts';
import type { Expansion, Obstacle } from './expansion.ts';

export interface Surroundings {
  readonly classes: readonly StorageClass[];
  /** The Deployments and sets of the namespace. */
  readonly workloads: readonly KubernetesObject[];
}

/** `fixed` has at least one PVC. */
export function classObstacle(
  expansion: Expansion,
  fixed: readonly PersistentVolumeClaim[],
  around: Surroundings,
): Obstacle {
  const { target, size, template } = expansion;
  const first = fixed[0]!;
  const own = classOf(first);
  const message = own
    ? `the StorageClass ${own} of PVC ${nameOf(first)} does not allow volume expansion`
    : `PVC ${nameOf(first)} has no StorageClass, so it cannot be expanded`;
  const allow = own
    ? 'if its driver can expand volumes, have allowVolumeExpansion set in the class. Otherwise '
    : '';
  if (target.kind === 'OrdinalSet') {
    const how = `give the claim template ${template?.name} the size ${size} and another StorageClass, add \`volumeMigration: {}\`, and apply the manifest; the set then copies each member's data to a new PVC`;
    return { message, action: allow + how };
  }
  const able = around.classes.filter((one) => one.allowVolumeExpansion).map(nameOf);
  const storageClass = able.length === 1 ? able[0]! : 'CLASS';
  const which = able.length > 1 ? `, which is one of ${able.join(', ')}` : '';
  const commands = [
    ...otherClassCommands(fixed, { storageClass, workloads: around.workloads }),
    expandCommand(target, size, template?.name),
  ];
  const after = template ? '' : `, and name the new class in the manifest of ${nameOf(first)}`;
  const how =
    `stop the pods, and copy the data to a class that allows it${which}. Continue only while each command succeeds:${commandLines(commands)}\n` +
    `When the application works, delete ${fixed.map(formerNameOf).join(', ')}${after}`;
  return { message, action: allow + how };
}
