// Pod templates of workloads.
import type { PodTemplateSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { forbidden, type FieldPath } from '../../meta/field-errors.ts';
import { validateLabels } from '../../meta/labels.ts';
import type { Causes } from '../field-rules.ts';
import { validateAnnotations } from '../object-meta-validation.ts';
import { validateAnnotatedProfiles } from './annotated-profiles.ts';
import { validatePodAnnotations } from './pod-annotation-validation.ts';
import { validatePodSpec } from './pod-spec-validation.ts';

export function validatePodTemplate(template: PodTemplateSpec, path: FieldPath): Causes {
  const { metadata, spec } = template;
  const annotationsPath = path.child('annotations');
  const causes: StatusCause[] = [];
  addAll(causes, validateLabels(metadata?.labels, path.child('labels')));
  addAll(causes, validateAnnotations(metadata?.annotations, annotationsPath));
  addAll(causes, validatePodAnnotations(metadata?.annotations, spec, annotationsPath));
  const owner = { podName: '', isPod: false };
  addAll(causes, validatePodSpec(spec ?? { containers: [] }, path.child('spec'), owner));
  addAll(causes, validateAnnotatedProfiles(metadata?.annotations, spec, path.child('spec')));
  if ((spec?.ephemeralContainers ?? []).length > 0) {
    const message = 'ephemeral containers not allowed in pod template';
    causes.push(forbidden(path.child('spec', 'ephemeralContainers'), message));
  }
  return causes;
}
