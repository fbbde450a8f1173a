// Annotations of pods and templates that mean something to the API.
import type { PodSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { forbidden, invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import { goQuote } from '../../meta/go-quote.ts';
import { isBlank, sortedEntries, type Causes } from '../field-rules.ts';
import { validateDescendingPath } from '../path-validation.ts';
import { allContainers } from './located-containers.ts';
import { MIRROR_POD_ANNOTATION } from './mirror-pod.ts';
import {
  APP_ARMOR,
  LOCALHOST_PROFILE_PREFIX,
  namesProfiles,
  SECCOMP_CONTAINER,
  SECCOMP_POD,
} from './profile-annotations.ts';

const DELETION_COST = 'controller.kubernetes.io/pod-deletion-cost';

const SECCOMP_PROFILES = ['runtime/default', 'docker/default', 'unconfined'];
const APP_ARMOR_PROFILES = ['', 'runtime/default', 'unconfined'];

type Annotations = Record<string, string> | undefined;

export function validatePodAnnotations(
  annotations: Annotations,
  spec: PodSpec | undefined,
  path: FieldPath,
): Causes {
  const mirror = annotations?.[MIRROR_POD_ANNOTATION];
  const causes: StatusCause[] = [];
  if (mirror !== undefined && isBlank(spec?.nodeName)) {
    const message = 'must set spec.nodeName if mirror pod annotation is set';
    causes.push(invalidValue(path.key(MIRROR_POD_ANNOTATION), mirror, message));
  }
  const cost = annotations?.[DELETION_COST];
  if (cost !== undefined && !isInt32(cost)) {
    causes.push(invalidValue(path.key(DELETION_COST), cost, 'must be a 32bit integer'));
  }
  if (!namesProfiles(annotations)) return causes;
  addAll(causes, validateSeccompAnnotations(annotations, path));
  addAll(causes, validateAppArmorAnnotations(annotations, spec, path));
  return causes;
}

/** Validates the legacy seccomp annotations. A localhost path must not leave its directory. */
function validateSeccompAnnotations(annotations: Annotations, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [key, value] of sortedEntries(annotations)) {
    if (key !== SECCOMP_POD && !key.startsWith(SECCOMP_CONTAINER)) continue;
    if (SECCOMP_PROFILES.includes(value)) continue;
    const keyPath = path.child(key);
    if (value.startsWith(LOCALHOST_PROFILE_PREFIX))
      addAll(causes, validateDescendingPath(value.slice(LOCALHOST_PROFILE_PREFIX.length), keyPath));
    else causes.push(invalidValue(keyPath, value, 'must be a valid seccomp profile'));
  }
  return causes;
}

function validateAppArmorAnnotations(
  annotations: Annotations,
  spec: PodSpec | undefined,
  path: FieldPath,
): Causes {
  const names = spec ? allContainers(spec).map(({ name }) => name) : [];
  const causes: StatusCause[] = [];
  for (const [key, value] of sortedEntries(annotations)) {
    if (!key.startsWith(APP_ARMOR)) continue;
    const name = key.slice(APP_ARMOR.length);
    if (!names.includes(name))
      causes.push(invalidValue(path.key(key), name, 'container not found'));
    if (APP_ARMOR_PROFILES.includes(value) || value.startsWith(LOCALHOST_PROFILE_PREFIX)) continue;
    const message = `invalid AppArmor profile name: ${goQuote(value)}`;
    causes.push(invalidValue(path.key(key), value, message));
  }
  return causes;
}

/** A decimal number of 32 bits without a plus sign or leading zeros. */
function isInt32(text: string): boolean {
  return /^(0|-?[1-9][0-9]*)$/.test(text) && (Number(text) | 0) === Number(text);
}

/** Rejects changes to the mirror pod annotation and to AppArmor annotations. */
export function validatePodAnnotationUpdate(
  annotations: Annotations,
  old: Annotations,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  for (const [key, value] of sortedEntries(old)) {
    if (annotations?.[key] === value) continue;
    if (key.startsWith(APP_ARMOR)) {
      causes.push(forbidden(path.key(key), 'may not remove or update AppArmor annotations'));
    }
    if (key === MIRROR_POD_ANNOTATION) {
      causes.push(forbidden(path.key(key), 'may not remove or update mirror pod annotation'));
    }
  }
  for (const [key] of sortedEntries(annotations)) {
    if (!key.startsWith(APP_ARMOR) || old?.[key] !== undefined) continue;
    causes.push(forbidden(path.key(key), 'may not add AppArmor annotations'));
  }
  if (
    annotations?.[MIRROR_POD_ANNOTATION] !== undefined &&
    old?.[MIRROR_POD_ANNOTATION] === undefined
  ) {
    causes.push(forbidden(path.key(MIRROR_POD_ANNOTATION), 'may not add mirror pod annotation'));
  }
  return causes;
}
