// Tells a pod that has named its own node from one that a scheduler has placed.
import type { Pod } from '../../generated/types.ts';

/**
 * The creator of a pod owns the fields that it has set, while a Binding leaves no owner. Undefined
 * if the pod was read without its `managedFields`.
 */
export function setsNodeName({ metadata, spec }: Pod): boolean | undefined {
  if (!spec?.nodeName) return false;
  return metadata.managedFields?.some(({ fieldsV1 }) =>
    Object.hasOwn(Object(Object(fieldsV1)['f:spec']), 'f:nodeName'),
  );
}
