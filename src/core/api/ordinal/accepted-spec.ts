// The last spec that the controller accepted for an OrdinalSet (OS-109). `status.accepted` has it
// without the pod template, which is in a ControllerRevision.
import type { ControllerRevision, PodTemplateSpec } from '../generated/types.ts';
import { findCondition } from '../meta/conditions.ts';
import type { AnySet, AnySetSpec, AnySetStatus } from './any-set.ts';

export type AcceptedSpecRecord = NonNullable<AnySetStatus['accepted']>;

/** Why the controller does not go by a set's spec. These are reasons of `Progressing`. */
export interface Stall {
  /** `UpdateDelayed`: the cause may pass by itself, as when a ServiceAccount is applied late. */
  readonly reason: 'InvalidSpec' | 'UpdateRefused' | 'UpdateDelayed';
  readonly message: string;
}

export const isStallReason = (reason: string | undefined): reason is Stall['reason'] =>
  reason === 'InvalidSpec' || reason === 'UpdateRefused' || reason === 'UpdateDelayed';

/** The stall that the controller has reported for the set's present spec, if any. */
export function reportedStall({ metadata, status }: AnySet): Stall | undefined {
  const { reason, message = '' } = findCondition(status?.conditions, 'Progressing') ?? {};
  const isCurrent = status?.observedGeneration === metadata.generation;
  return isCurrent && isStallReason(reason) ? { reason, message } : undefined;
}

/** True if the controller is known to go by the set's present spec. */
export function isAccepted({ metadata, status }: AnySet): boolean {
  if (status?.accepted) return status.accepted.generation === metadata.generation;
  // Version 0.1.0 wrote no record, and its CRD drops the one that we write.
  const { reason } = findCondition(status?.conditions, 'Progressing') ?? {};
  const isObserved = status?.observedGeneration === metadata.generation;
  return isObserved && !isStallReason(reason) && reason !== 'SyncFailed';
}

export function podTemplateOfRevision({ data }: ControllerRevision): PodTemplateSpec {
  const { spec } = data as { spec?: { template?: object } };
  const { $patch: _directive, ...template } = (spec?.template ?? {}) as { $patch?: string };
  return template;
}

/** The spec as it is recorded: plain JSON, without the pod template. */
export function withoutTemplate(spec: AnySetSpec | undefined): object {
  return JSON.parse(JSON.stringify({ ...spec, template: undefined })) as object;
}

export const recordedSpec = (
  record: AcceptedSpecRecord,
  revision: ControllerRevision,
): AnySetSpec => ({ ...record.spec, template: podTemplateOfRevision(revision) }) as AnySetSpec;
