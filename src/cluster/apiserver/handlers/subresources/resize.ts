// `pods/<name>/resize`: the resources of containers, and nothing else (API-706). What is checked is
// in resize-checks.ts.
import { validateMetadataAndSpec } from '../../../../core/api/core/pod/pod-validation.ts';
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import type { ObjectResponse } from '../../api-request.ts';
import type { HandlerContext, ResourceRequest } from '../handler-context.ts';
import { patchWithStrategy } from '../patch.ts';
import type { UpdateStrategy } from '../update-object.ts';
import { putWithStrategy } from '../update.ts';
import { bumpGenerationIfChanged, resetPodToOld } from './reset-pod.ts';
import { unresizablePodCause, validatePodResize } from './resize-checks.ts';

export function handleResizeUpdate(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  return putWithStrategy(context, target, resizeStrategy());
}

export function handleResizePatch(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  return patchWithStrategy(context, target, resizeStrategy());
}

/** Takes the containers' resources from the request and all else from the stored pod. */
function resizeStrategy(): UpdateStrategy {
  return {
    prepare(object, old) {
      const pod = object as Pod;
      keepButResources(pod, old as Pod);
      bumpGenerationIfChanged(pod, old as Pod);
    },
    validate(object, old) {
      const pod = object as Pod;
      const before = old as Pod;
      const refused = unresizablePodCause(before);
      if (refused) return [refused];
      return [...validateMetadataAndSpec(pod), ...validatePodResize(pod, before)];
    },
  };
}

/** Resets all but the resources. A changed container list is left for validation to reject. */
function keepButResources(pod: Pod, old: Pod): void {
  const { spec } = pod;
  const lists = ['containers', 'initContainers'] as const;
  const differs = (list: (typeof lists)[number]) =>
    (spec?.[list] ?? []).length !== (old.spec?.[list] ?? []).length;
  if (!spec || !old.spec || lists.some(differs)) return;
  const { resources } = spec;
  const containers = resized(spec.containers, old.spec.containers);
  const initContainers = resized(spec.initContainers, old.spec.initContainers);
  resetPodToOld(pod, old);
  const kept = { ...old.spec, containers };
  if (initContainers.length > 0) kept.initContainers = initContainers;
  delete kept.resources;
  if (resources) kept.resources = resources;
  pod.spec = kept;
}

function resized(wanted: readonly Container[] = [], old: readonly Container[] = []): Container[] {
  if (wanted.some(({ name }, index) => name !== old[index]?.name)) return [...wanted];
  return wanted.map(({ resources, resizePolicy }, index) => {
    const { resizePolicy: _, ...rest } = old[index] as Container;
    return { ...rest, resources: resources ?? {}, ...(resizePolicy ? { resizePolicy } : {}) };
  });
}
