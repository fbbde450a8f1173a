// Hooks for the special write and delete behaviour of some kinds. served-kinds.ts assigns them, so
// that the handlers name no kind.
import { markCrdTerminating } from '../../../core/api/apiextensions/definition-status.ts';
import type {
  CustomResourceDefinition,
  Namespace,
  StatusCause,
} from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { systemPriorityClasses } from '../../../core/api/scheduling/priority-class-rules.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { ApiRequest } from '../api-request.ts';
import type { EnsureOptions } from '../registry/ensure-stored.ts';
import type { ObjectChange } from '../registry/object-store.ts';
import type { DeleteOptions } from './delete-options.ts';
import { finalizersForPropagation, type DeletionTraits } from './deletion.ts';

export interface KindBehaviour {
  /**
   * Updates dependent objects of other kinds. `before` is absent for a create, and `after` for a
   * delete. The writes start before this returns.
   */
  readonly follow?: (
    options: EnsureOptions,
    change: {
      readonly before?: KubernetesObject | undefined;
      readonly after?: KubernetesObject | undefined;
    },
  ) => Promise<void>;
  /**
   * Validates the rules that depend on how the request was encoded. This hook may change the
   * object.
   */
  readonly checkEncoding?: (
    object: KubernetesObject,
    old: KubernetesObject | undefined,
    request: ApiRequest,
  ) => StatusCause[];
  /** Overrides the deletion step. Returning undefined selects the default behaviour. */
  readonly beginEnd?: (
    object: KubernetesObject,
    options: DeleteOptions,
    clock: Clock,
  ) => ObjectChange | undefined;
  readonly deletion?: Partial<DeletionTraits>;
  /** Returns the reason if the named object must not be deleted. */
  readonly refusesDeletion?: (name: string) => string | undefined;
  /** The warning for a deletion without a propagation policy. */
  readonly deletionWarning?: string;
  /**
   * If true, DELETE replies with the deleted object instead of a Status (API-905, as corrected).
   */
  readonly returnsDeleted?: boolean;
}

export const JOB_ORPHAN_WARNING =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background ' +
  'to remove them or set propagationPolicy=Orphan to suppress this warning';

/**
 * API-909: a namespace first turns Terminating; it is removed when its spec.finalizers are empty.
 */
export function beginNamespaceDeletion(
  object: KubernetesObject,
  options: DeleteOptions,
  clock: Clock,
): ObjectChange | undefined {
  const { metadata, spec, status } = object as Namespace;
  if (metadata.deletionTimestamp !== undefined) {
    return (spec?.finalizers ?? []).length > 0 ? { action: 'keep' } : undefined;
  }
  const finalizers = finalizersForPropagation(object, options);
  const ending = {
    ...object,
    metadata: {
      ...metadata,
      deletionTimestamp: formatTime(clock.now()),
      ...(finalizers.length > 0 ? { finalizers } : {}),
    },
    status: { ...status, phase: 'Terminating' },
  };
  return { action: 'put', object: ending };
}

/** API-1007: a CRD stays Terminating until its objects are deleted. */
export function beginCrdDeletion(
  object: KubernetesObject,
  _options: DeleteOptions,
  clock: Clock,
): ObjectChange | undefined {
  if (object.metadata.deletionTimestamp !== undefined) return undefined;
  const definition = object as CustomResourceDefinition;
  return { action: 'put', object: markCrdTerminating(definition, formatTime(clock.now())) };
}

export function refuseSystemPriority(name: string): string | undefined {
  return systemPriorityClasses.has(name)
    ? 'this is a system priority class and cannot be deleted'
    : undefined;
}
