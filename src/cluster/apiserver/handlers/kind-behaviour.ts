// What single kinds do beyond what all kinds do when they are written and deleted. Which kind does
// what: served-kinds.ts, where the handlers ask, who know no kind by its name.
import { beginEnd } from '../../../core/api/apiextensions/definition-status.ts';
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
import type { Change } from '../registry/object-store.ts';
import type { DeleteOptions } from './delete-options.ts';
import { garbageFinalizers, type DeletionTraits } from './deletion.ts';

export interface KindBehaviour {
  /**
   * Brings objects of other kinds in line with one that is written: absent is what is not there
   * yet, or no more. The writes are begun before this returns.
   */
  readonly follow?: (
    options: EnsureOptions,
    change: {
      readonly before?: KubernetesObject | undefined;
      readonly after?: KubernetesObject | undefined;
    },
  ) => Promise<void>;
  /** For rules that depend on how a request was encoded. It may change the object. */
  readonly checkEncoding?: (
    object: KubernetesObject,
    old: KubernetesObject | undefined,
    request: ApiRequest,
  ) => StatusCause[];
  /** What a deletion does to the object as it is; undefined: what it does to all others. */
  readonly beginEnd?: (
    object: KubernetesObject,
    options: DeleteOptions,
    clock: Clock,
  ) => Change | undefined;
  readonly deletion?: Partial<DeletionTraits>;
  /** Why the object of a name stays. */
  readonly refusesDeletion?: (name: string) => string | undefined;
  /** Said to who deletes without a word on dependents. */
  readonly deletionWarning?: string;
  /** DELETE answers with the object (API-905 with its correction). */
  readonly returnsDeleted?: boolean;
}

export const JOBS_ORPHAN =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background ' +
  'to remove them or set propagationPolicy=Orphan to suppress this warning';

/** API-909: a namespace first turns Terminating; it goes when its spec.finalizers are empty. */
export function endNamespace(
  object: KubernetesObject,
  options: DeleteOptions,
  clock: Clock,
): Change | undefined {
  const { metadata, spec, status } = object as Namespace;
  if (metadata.deletionTimestamp !== undefined) {
    return (spec?.finalizers ?? []).length > 0 ? { action: 'keep' } : undefined;
  }
  const finalizers = garbageFinalizers(object, options);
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

/** API-1007: a definition waits for the end of its objects. */
export function endDefinition(
  object: KubernetesObject,
  _options: DeleteOptions,
  clock: Clock,
): Change | undefined {
  if (object.metadata.deletionTimestamp !== undefined) return undefined;
  const definition = object as CustomResourceDefinition;
  return { action: 'put', object: beginEnd(definition, formatTime(clock.now())) };
}

export function refuseSystemPriority(name: string): string | undefined {
  return systemPriorityClasses.has(name)
    ? 'this is a system priority class and cannot be deleted'
    : undefined;
}
