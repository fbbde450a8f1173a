// Seccomp and AppArmor profiles that are set in both annotations and fields. In a new object, the
// two must agree.
import type {
  AppArmorProfile,
  PodSpec,
  SeccompProfile,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { forbidden, type FieldPath } from '../../meta/field-errors.ts';
import type { Causes } from '../field-rules.ts';
import { locatedContainers } from './located-containers.ts';
import {
  APP_ARMOR,
  LOCALHOST_PROFILE_PREFIX,
  namesProfiles,
  SECCOMP_CONTAINER,
  SECCOMP_POD,
} from './profile-annotations.ts';

type Annotations = Readonly<Record<string, string>> | undefined;

/** Checks that the profiles in the spec agree with the annotations. */
export function validateAnnotatedProfiles(
  annotations: Annotations,
  spec: PodSpec | undefined,
  path: FieldPath,
): Causes {
  if (annotations === undefined || spec === undefined || !namesProfiles(annotations)) return [];
  const { seccompProfile, appArmorProfile } = spec.securityContext ?? {};
  const podPath = path.child('securityContext', 'seccompProfile');
  const causes: StatusCause[] = [];
  addAll(
    causes,
    compare('seccomp', annotations[SECCOMP_POD], { profile: seccompProfile, path: podPath }),
  );
  const located = locatedContainers(spec, path);
  for (const { container, containerPath } of located) {
    const profile = container.securityContext?.seccompProfile;
    const annotation = annotations[SECCOMP_CONTAINER + container.name];
    const own = containerPath.child('securityContext', 'seccompProfile');
    addAll(causes, compare('seccomp', annotation, { profile, path: own }));
  }
  if (spec.os?.name === 'windows') return causes;
  for (const { container, containerPath } of located) {
    const profile = container.securityContext?.appArmorProfile ?? appArmorProfile;
    const annotation = annotations[APP_ARMOR + container.name];
    const own = containerPath.child('securityContext', 'appArmorProfile');
    addAll(causes, compare('apparmor', annotation, { profile, path: own }));
  }
  return causes;
}

interface Field {
  readonly profile: SeccompProfile | AppArmorProfile | undefined;
  readonly path: FieldPath;
}

function compare(
  what: 'seccomp' | 'apparmor',
  annotation: string | undefined,
  { profile, path }: Field,
): Causes {
  if (annotation === undefined || profile === undefined) return [];
  const defaults = what === 'seccomp' ? ['runtime/default', 'docker/default'] : ['runtime/default'];
  const agrees = {
    Unconfined: annotation === 'unconfined',
    RuntimeDefault: defaults.includes(annotation),
    Localhost: annotation.startsWith(LOCALHOST_PROFILE_PREFIX),
  };
  const { type, localhostProfile } = profile;
  const causes: StatusCause[] = [];
  if (!(agrees[type as keyof typeof agrees] ?? true)) {
    causes.push(forbidden(path.child('type'), `${what} type in annotation and field must match`));
  } else if (
    type === 'Localhost' &&
    annotation.slice(LOCALHOST_PROFILE_PREFIX.length) !== localhostProfile
  ) {
    const message = `${what} profile in annotation and field must match`;
    causes.push(forbidden(path.child('localhostProfile'), message));
  }
  return causes;
}
