// Builds the pod of an ordinal from a revision of the set, and compares existing pods with that.
import type {
  ControllerRevision,
  Pod,
  PodTemplateSpec,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  legacyOverrideMark,
  memberTemplate,
  overrideMark,
} from '../../../core/api/ordinal/overrides.ts';
import { REVISION_LABEL } from '../../../core/api/ordinal/pod-identity.ts';
import { podNamePrefix } from '../../../core/workload/plan/pod-template.ts';
import { templateAtRevision } from '../../../core/workload/plan/revision-data.ts';
import {
  hasExpectedVolumes,
  storageMatches,
  volumesOfRemovedClaims,
  volumesWithClaims,
} from './claims.ts';
import {
  identityLabels,
  identityMatches,
  OVERRIDE_ANNOTATION,
  ownerReferenceToSet,
  RESIZING_ANNOTATION,
} from './identity.ts';

/**
 * The pod to create: template, identity, claim volumes and owner (SS-101 … SS-112, SS-205). It
 * shares the frozen parts of the template.
 */
export function buildMemberPod(set: AnySet, ordinal: number, revision: ControllerRevision): Pod {
  const name = podNameOf(set, ordinal);
  const template = memberTemplate(set, ordinal, templateAtRevision(set, revision));
  const { labels, finalizers } = template.metadata ?? {};
  const annotations = annotationsOf(set, ordinal, template);
  const metadata: Pod['metadata'] = {
    name,
    generateName: podNamePrefix(nameOf(set)),
    namespace: namespaceOf(set),
    labels: { ...labels, ...identityLabels(name, ordinal), [REVISION_LABEL]: nameOf(revision) },
    ownerReferences: [ownerReferenceToSet(set)],
  };
  if (annotations) metadata.annotations = annotations;
  if (finalizers) metadata.finalizers = finalizers;

  const spec: NonNullable<Pod['spec']> = { containers: [], ...template.spec, hostname: name };
  const subdomain = set.spec?.serviceName ?? '';
  if (subdomain !== '') spec.subdomain = subdomain;
  else if (spec.subdomain !== undefined) delete spec.subdomain;
  const volumes = volumesWithClaims(set, ordinal, spec.volumes ?? []);
  if (set.kind === 'OrdinalSet')
    volumes.push(...volumesOfRemovedClaims(set, ordinal, { ...spec, volumes }));
  if (volumes.length > 0) spec.volumes = volumes;
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec };
}

function annotationsOf(
  set: AnySet,
  ordinal: number,
  { metadata }: PodTemplateSpec,
): Record<string, string> | undefined {
  const mark = overrideMark(set, ordinal);
  return mark === ''
    ? metadata?.annotations
    : { ...metadata?.annotations, [OVERRIDE_ANNOTATION]: mark };
}

/**
 * False if an OrdinalSet's pod does not match its member's current overrides or lacks one of its
 * volumes, regardless of the pod's revision.
 */
export function matchesOverridesAndVolumes(set: AnySet, pod: Pod, ordinal: number): boolean {
  const mark = pod.metadata.annotations?.[OVERRIDE_ANNOTATION] ?? '';
  const fits = mark === overrideMark(set, ordinal) || mark === legacyOverrideMark(set, ordinal);
  return fits && hasExpectedVolumes(set, pod, ordinal);
}

/** Like `matchesOverridesAndVolumes`, but also false while the pod is being resized. */
export function matchesMemberSpec(set: AnySet, pod: Pod, ordinal: number): boolean {
  return (
    pod.metadata.annotations?.[RESIZING_ANNOTATION] === undefined &&
    matchesOverridesAndVolumes(set, pod, ordinal)
  );
}

/** SS-117, SS-215: true when the pod has the name, labels and volumes of its ordinal. */
export function hasIdentityAndStorage(set: AnySet, pod: Pod, ordinal: number): boolean {
  const hasStorage = set.kind === 'OrdinalSet' ? matchesMemberSpec : storageMatches;
  return identityMatches(set, pod) && hasStorage(set, pod, ordinal);
}
