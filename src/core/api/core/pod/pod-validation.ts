// Validation of new pods.
import type { Pod, PodSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath, forbidden } from '../../meta/field-errors.ts';
import { isBlank, type Causes } from '../field-rules.ts';
import { subdomainName, validateMetadata } from '../object-meta-validation.ts';
import { validateAnnotatedProfiles } from './annotated-profiles.ts';
import { validateImageWhitespace } from './container-validation.ts';
import { validatePodAnnotations } from './pod-annotation-validation.ts';
import { validatePodSpec } from './pod-spec-validation.ts';

const METADATA = fieldPath('metadata');
const SPEC = fieldPath('spec');

export function validatePod(pod: Pod): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataAndSpec(pod));
  const { spec } = pod;
  if ((spec?.ephemeralContainers ?? []).length > 0) {
    causes.push(forbidden(SPEC.child('ephemeralContainers'), 'cannot be set on create'));
  }
  if (!isBlank(spec?.nodeName) && (spec?.schedulingGates ?? []).length > 0) {
    const message = 'cannot be set until all schedulingGates have been cleared';
    causes.push(forbidden(SPEC.child('nodeName'), message));
  }
  addAll(causes, validateAnnotatedProfiles(pod.metadata.annotations, spec, SPEC));
  return causes;
}

/** The rules that hold for a pod at any time. */
export function validateMetadataAndSpec(pod: Pod): Causes {
  const { metadata, spec = { containers: [] } } = pod;
  const causes: StatusCause[] = [];
  addAll(causes, validatePodMetadata(pod));
  addAll(causes, validatePodSpec(spec, SPEC, { podName: metadata.name ?? '', isPod: true }));
  if (isBlank(spec.serviceAccountName)) addAll(causes, forbidTokens(spec));
  for (const field of ['containers', 'initContainers'] as const) {
    spec[field]?.forEach((container, i) => {
      addAll(causes, validateImageWhitespace(container, SPEC.child(field).index(i)));
    });
  }
  return causes;
}

export function validatePodMetadata({ metadata, spec }: Pod): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
  addAll(causes, validatePodAnnotations(metadata.annotations, spec, METADATA.child('annotations')));
  return causes;
}

function forbidTokens(spec: PodSpec): Causes {
  const causes: StatusCause[] = [];
  for (const [i, { projected }] of (spec.volumes ?? []).entries()) {
    for (const [j, source] of (projected?.sources ?? []).entries()) {
      if (source.serviceAccountToken === undefined) continue;
      const path = SPEC.child('volumes').index(i).child('projected', 'sources').index(j);
      const message = 'must not be specified when serviceAccountName is not set';
      causes.push(forbidden(path.child('serviceAccountToken'), message));
    }
  }
  return causes;
}
