// What may change in a pod (API-925): its images, tolerations and little else.
import type {
  Affinity,
  Container,
  NodeSelectorTerm,
  Pod,
  PodSchedulingGate,
  PodSpec,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { decodedEqual, semanticEqual } from '../../meta/json-equal.ts';
import { validateRange } from '../../meta/names.ts';
import { isBlank, type Causes } from '../field-rules.ts';
import { asInternalGoTerm } from '../node/node-selector-validation.ts';
import { validateMetadataUpdate } from '../object-meta-validation.ts';
import { specDiff } from '../spec-diff.ts';
import { validateImageWhitespace } from './container-validation.ts';
import {
  validatePodAnnotations,
  validatePodAnnotationUpdate,
} from './pod-annotation-validation.ts';
import { validateMetadataAndSpec, validatePodMetadata } from './pod-validation.ts';
import { validateOnlyAddedTolerations } from './toleration-validation.ts';

const SPEC = fieldPath('spec');
const ANNOTATIONS = fieldPath('metadata', 'annotations');
const INT32_MAX = 2 ** 31 - 1;
const UPDATABLE =
  '`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,' +
  '`spec.tolerations` (only additions to existing tolerations),' +
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)';

export function validatePodUpdate(pod: Pod, old: Pod): Causes {
  const causes: StatusCause[] = [];
  // Most updates do not change the spec, which then needs no new validation.
  const hasSameSpec = decodedEqual(pod.spec, old.spec);
  addAll(causes, validateMetadataUpdate(pod.metadata, old.metadata));
  addAll(causes, hasSameSpec ? validatePodMetadata(pod) : validateMetadataAndSpec(pod));
  const { annotations } = pod.metadata;
  addAll(causes, validatePodAnnotationUpdate(annotations, old.metadata.annotations, ANNOTATIONS));
  addAll(causes, validatePodAnnotations(annotations, pod.spec, ANNOTATIONS));
  if (!hasSameSpec) addAll(causes, validateSpecUpdate(pod.spec, old.spec));
  return causes;
}

const NO_SPEC: PodSpec = { containers: [] };

function validateSpecUpdate(spec: PodSpec = NO_SPEC, oldSpec: PodSpec = NO_SPEC): Causes {
  const causes: StatusCause[] = [];
  for (const field of ['containers', 'initContainers'] as const) {
    const path = SPEC.child(field);
    if ((spec[field] ?? []).length !== (oldSpec[field] ?? []).length) {
      causes.push(forbidden(path, 'pod updates may not add or remove containers'));
      return causes;
    }
    addAll(causes, validateImages(spec[field] ?? [], path));
  }
  const deadline = [...validateDeadline(spec, oldSpec)];
  addAll(causes, deadline);
  if (deadline.length > 0 && spec.activeDeadlineSeconds !== undefined) return causes;
  const tolerations = spec.tolerations ?? [];
  const tolerationsPath = SPEC.child('tolerations');
  addAll(
    causes,
    validateOnlyAddedTolerations(tolerations, oldSpec.tolerations ?? [], tolerationsPath),
  );
  addAll(
    causes,
    validateOnlyRemovedGates(spec.schedulingGates ?? [], oldSpec.schedulingGates ?? []),
  );
  addAll(causes, validateImmutableSpec(spec, oldSpec));
  return causes;
}

function validateImages(containers: readonly Container[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [i, container] of containers.entries()) {
    if (isBlank(container.image)) causes.push(required(path.index(i).child('image')));
    addAll(causes, validateImageWhitespace(container, path.index(i)));
  }
  return causes;
}

/** The deadline may be set and shortened, not lengthened or removed. */
function validateDeadline(spec: PodSpec, old: PodSpec): Causes {
  const path = SPEC.child('activeDeadlineSeconds');
  const now = spec.activeDeadlineSeconds;
  const before = old.activeDeadlineSeconds;
  const causes: StatusCause[] = [];
  if (now === undefined) {
    if (before === undefined) return causes;
    causes.push(invalidValue(path, null, 'must not update from a positive integer to nil value'));
  } else if (now < 0 || now > INT32_MAX) {
    addAll(causes, invalidForEach(path, now, validateRange(now, 0, INT32_MAX)));
  } else if (before !== undefined && before < now) {
    causes.push(invalidValue(path, now, 'must be less than or equal to previous value'));
  }
  return causes;
}

function validateOnlyRemovedGates(
  gates: readonly PodSchedulingGate[],
  old: readonly PodSchedulingGate[],
): Causes {
  const causes: StatusCause[] = [];
  for (const [i, { name }] of gates.entries()) {
    if (old.some((gate) => gate.name === name)) continue;
    const message = `only deletion is allowed, but found new scheduling gate '${name}'`;
    causes.push(forbidden(SPEC.child('schedulingGates').index(i).child('name'), message));
  }
  return causes;
}

function validateImmutableSpec(spec: PodSpec, old: PodSpec): Causes {
  const masked: PodSpec = {
    ...spec,
    containers: withImagesOf(spec.containers, old.containers) ?? [],
    initContainers: withImagesOf(spec.initContainers, old.initContainers),
    activeDeadlineSeconds: old.activeDeadlineSeconds,
    schedulingGates: old.schedulingGates,
    tolerations: old.tolerations,
  };
  if ((old.terminationGracePeriodSeconds ?? 0) < 0 && spec.terminationGracePeriodSeconds === 1) {
    masked.terminationGracePeriodSeconds = old.terminationGracePeriodSeconds;
  }
  const causes: StatusCause[] = [];
  if ((old.schedulingGates ?? []).length > 0) addAll(causes, maskScheduling(masked, old));
  if (decodedEqual(masked, old)) return causes;
  const diff = specDiff(old, masked);
  causes.push(forbidden(SPEC, `pod updates may not change fields other than ${UPDATABLE}${diff}`));
  return causes;
}

function withImagesOf(
  containers: readonly Container[] | undefined,
  old: readonly Container[] | undefined,
): Container[] | undefined {
  return containers?.map((container, i) => ({ ...container, image: old?.[i]?.image }));
}

/**
 * Checks that a pod with scheduling gates only narrows its nodeSelector and node affinity. Resets
 * both to their old values in `masked`, so that the immutability check ignores them.
 */
function maskScheduling(masked: PodSpec, old: PodSpec): Causes {
  const causes: StatusCause[] = [];
  if (!semanticEqual(masked.nodeSelector, old.nodeSelector)) {
    addAll(causes, validateSelectorAdditions(masked.nodeSelector ?? {}, old.nodeSelector ?? {}));
    masked.nodeSelector = old.nodeSelector;
  }
  const before = old.affinity?.nodeAffinity;
  if (semanticEqual(masked.affinity?.nodeAffinity, before)) return causes;
  addAll(causes, validateAffinityAdditions(masked.affinity, old.affinity));
  masked.affinity = { ...masked.affinity, nodeAffinity: before };
  if (Object.values(masked.affinity).every((part) => part === undefined)) delete masked.affinity;
  return causes;
}

function validateSelectorAdditions(
  selector: Record<string, string>,
  old: Record<string, string>,
): Causes {
  if (Object.entries(old).every(([key, value]) => selector[key] === value)) return [];
  const message = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
  return [invalidValue(SPEC.child('nodeSelector'), selector, message)];
}

function validateAffinityAdditions(
  affinity: Affinity | undefined,
  old: Affinity | undefined,
): Causes {
  const field = 'requiredDuringSchedulingIgnoredDuringExecution';
  const before = old?.nodeAffinity?.[field]?.nodeSelectorTerms;
  if (before === undefined) return [];
  const terms = affinity?.nodeAffinity?.[field]?.nodeSelectorTerms ?? [];
  const path = SPEC.child('affinity', 'nodeAffinity', field).child('nodeSelectorTerms');
  const causes: StatusCause[] = [];
  if (before.length > 0 && before.length !== terms.length) {
    const message = 'no additions/deletions to non-empty NodeSelectorTerms list are allowed';
    causes.push(invalidValue(path, terms.map(asInternalGoTerm), message));
    return causes;
  }
  for (const [i, oldTerm] of before.entries()) {
    const term = terms[i] ?? {};
    if (onlyAdds(term, oldTerm)) continue;
    const message = 'only additions are allowed (no mutations or deletions)';
    causes.push(invalidValue(path.index(i), asInternalGoTerm(term), message));
  }
  return causes;
}

function onlyAdds(term: NodeSelectorTerm, old: NodeSelectorTerm): boolean {
  const lists = ['matchExpressions', 'matchFields'] as const;
  const wasEmpty = lists.every((list) => (old[list] ?? []).length === 0);
  if (wasEmpty) return lists.every((list) => (term[list] ?? []).length === 0);
  return lists.every((list) => {
    const before = old[list] ?? [];
    return semanticEqual((term[list] ?? []).slice(0, before.length), before);
  });
}
