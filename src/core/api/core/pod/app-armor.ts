// The AppArmor profiles of containers, which can be set in fields or in the older annotations. Both
// forms are still in use.
import type { AppArmorProfile, Pod, PodSpec } from '../../generated/types.ts';
import type { FieldPath } from '../../meta/field-errors.ts';
import { semanticEqual } from '../../meta/json-equal.ts';
import { allContainers } from './located-containers.ts';
import { APP_ARMOR, LOCALHOST_PROFILE_PREFIX, namesProfiles } from './profile-annotations.ts';

type Annotations = Readonly<Record<string, string>> | undefined;

/** Converts an annotation to the equivalent field; undefined if it is invalid. */
function profileOfAnnotation(annotation: string): AppArmorProfile | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  if (!annotation.startsWith(LOCALHOST_PROFILE_PREFIX)) return undefined;
  const localhostProfile = annotation.slice(LOCALHOST_PROFILE_PREFIX.length);
  const usable = localhostProfile !== '' && localhostProfile.trim() === localhostProfile;
  return usable ? { type: 'Localhost', localhostProfile } : undefined;
}

/**
 * The security contexts whose AppArmor profile was copied from an annotation. The client gets a
 * warning for each.
 */
const filled = new WeakSet<object>();

/**
 * Sets the `appArmorProfile` fields of a new pod from its AppArmor annotations. Windows pods are
 * skipped.
 */
export function fillAppArmorProfiles({ metadata, spec }: Pod): void {
  if (spec === undefined || spec.os?.name === 'windows' || !namesProfiles(metadata.annotations))
    return;
  for (const container of allContainers(spec)) {
    const annotation = metadata.annotations?.[APP_ARMOR + container.name];
    if (annotation === undefined || container.securityContext?.appArmorProfile) continue;
    const profile = profileOfAnnotation(annotation);
    if (!profile || semanticEqual(profile, spec.securityContext?.appArmorProfile)) continue;
    container.securityContext = { ...container.securityContext, appArmorProfile: profile };
    filled.add(container.securityContext);
  }
}

/** Warns about deprecated AppArmor annotations in a template or a new pod. */
export function appArmorWarnings(
  annotations: Annotations,
  spec: PodSpec,
  path: FieldPath,
): readonly string[] {
  if (!namesProfiles(annotations)) return [];
  const ofPod = spec.securityContext?.appArmorProfile;
  const warnings: string[] = [];
  for (const container of allContainers(spec)) {
    const key = APP_ARMOR + container.name;
    const annotation = annotations?.[key];
    const context = container.securityContext;
    if (annotation === undefined) continue;
    if (context?.appArmorProfile && !filled.has(context)) continue;
    if (ofPod && semanticEqual(ofPod, profileOfAnnotation(annotation))) continue;
    const advice = 'deprecated since v1.30; use the "appArmorProfile" field instead';
    warnings.push(`${path.key(key).toString()}: ${advice}`);
  }
  return warnings;
}
