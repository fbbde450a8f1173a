// Velero's restore hooks, which an application may rely on and which Ordinal does not run. Pure.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import { titleOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { warningOf, type Warning } from '../../../core/base/pure/warning.ts';

const RESTORE_HOOK = /^(init|post)\.hook\.restore\.velero\.io\/(command|container-image)$/;

/** A warning for each workload whose pods have such annotations. */
export function restoreHookWarnings(objects: readonly KubernetesObject[]): Warning[] {
  return objects.flatMap((object): Warning[] => {
    const template = podTemplateOf(object);
    const keys = Object.keys(template?.metadata?.annotations ?? {});
    const hooks = keys.filter((key) => RESTORE_HOOK.test(key));
    if (hooks.length === 0) return [];
    return [
      warningOf(
        'restore-hooks',
        `Ordinal does not run Velero's restore hooks, which ${titleOf(object)} has in ${hooks.join(' and ')}`,
        'run their commands yourself after a restore',
      ),
    ];
  });
}
