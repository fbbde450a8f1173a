// Affinities of pods to nodes and to each other.
import type {
  Affinity,
  LabelSelector,
  NodeAffinity,
  PodAffinity,
  PodAffinityTerm,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { forbidden, invalidValue, required, type FieldPath } from '../../meta/field-errors.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { dnsLabel, qualifiedName, type Causes } from '../field-rules.ts';
import { validateNodeSelector, validateNodeTerm } from '../node/node-selector-validation.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

/** The affinities of a pod at `path`. */
export function validateAffinity(affinity: Affinity, path: FieldPath): Causes {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity;
  const causes: StatusCause[] = [];
  if (nodeAffinity) addAll(causes, validateNodeAffinity(nodeAffinity, path.child('nodeAffinity')));
  if (podAffinity) addAll(causes, validatePodAffinity(podAffinity, path.child('podAffinity')));
  if (podAntiAffinity)
    addAll(causes, validatePodAffinity(podAntiAffinity, path.child('podAntiAffinity')));
  return causes;
}

function validateNodeAffinity(affinity: NodeAffinity, path: FieldPath): Causes {
  const selector = affinity[REQUIRED];
  const causes: StatusCause[] = [];
  if (selector) addAll(causes, validateNodeSelector(selector, path.child(REQUIRED)));
  for (const [i, { weight, preference }] of (affinity[PREFERRED] ?? []).entries()) {
    const termPath = path.child(PREFERRED).index(i);
    addAll(causes, validateWeight(weight, termPath));
    addAll(
      causes,
      validateNodeTerm(preference ?? {}, termPath.child('preference'), { values: false }),
    );
  }
  return causes;
}

function validateWeight(weight: number | undefined, path: FieldPath): Causes {
  const value = weight ?? 0;
  return value <= 0 || value > 100
    ? [invalidValue(path.child('weight'), value, 'must be in the range 1-100')]
    : [];
}

function validatePodAffinity(affinity: PodAffinity, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [i, term] of (affinity[REQUIRED] ?? []).entries()) {
    addAll(causes, validatePodTerm(term, path.child(REQUIRED).index(i)));
  }
  for (const [i, { weight, podAffinityTerm }] of (affinity[PREFERRED] ?? []).entries()) {
    const termPath = path.child(PREFERRED).index(i);
    addAll(causes, validateWeight(weight, termPath));
    addAll(
      causes,
      validatePodTerm(podAffinityTerm ?? { topologyKey: '' }, termPath.child('podAffinityTerm')),
    );
  }
  return causes;
}

function validatePodTerm(term: PodAffinityTerm, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateLabelSelector(term.labelSelector, path.child('labelSelector')));
  addAll(causes, validateLabelSelector(term.namespaceSelector, path.child('namespaceSelector')));
  for (const namespace of term.namespaces ?? []) {
    addAll(causes, dnsLabel(namespace, path.child('namespace')));
  }
  addAll(causes, validateLabelKeys(term, path));
  const key = term.topologyKey ?? '';
  const keyPath = path.child('topologyKey');
  if (key === '') causes.push(required(keyPath, 'can not be empty'));
  addAll(causes, qualifiedName(key, keyPath));
  return causes;
}

interface LabelKeys {
  matchLabelKeys?: string[] | undefined;
  mismatchLabelKeys?: string[] | undefined;
  labelSelector?: LabelSelector | undefined;
}

/**
 * Validates `matchLabelKeys` and `mismatchLabelKeys`, which must not overlap each other or the
 * selector.
 */
export function validateLabelKeys(term: LabelKeys, path: FieldPath): Causes {
  const { matchLabelKeys = [], mismatchLabelKeys = [], labelSelector } = term;
  const causes: StatusCause[] = [];
  for (const field of ['matchLabelKeys', 'mismatchLabelKeys'] as const) {
    const keys = term[field] ?? [];
    const keysPath = path.child(field);
    if (keys.length === 0) continue;
    if (labelSelector === undefined) {
      causes.push(forbidden(keysPath, 'must not be specified when labelSelector is not set'));
    } else {
      for (const [i, key] of keys.entries()) addAll(causes, qualifiedName(key, keysPath.index(i)));
    }
  }
  addAll(causes, validateMergedKeys(matchLabelKeys, labelSelector, path));
  for (const [i, key] of matchLabelKeys.entries()) {
    if (!mismatchLabelKeys.includes(key)) continue;
    const message = 'exists in both matchLabelKeys and mismatchLabelKeys';
    causes.push(invalidValue(path.child('matchLabelKeys').index(i), key, message));
  }
  return causes;
}

/**
 * Rejects a key that is in both `matchLabelKeys` and the selector. The server has already added one
 * expression for each key, so a second occurrence must come from the client.
 */
function validateMergedKeys(
  keys: readonly string[],
  selector: LabelSelector | undefined,
  path: FieldPath,
): Causes {
  const seen = new Set(Object.keys(selector?.matchLabels ?? {}));
  const causes: StatusCause[] = [];
  for (const { key } of selector?.matchExpressions ?? []) {
    if (keys.includes(key) && seen.has(key)) {
      const message = 'exists in both matchLabelKeys and labelSelector';
      causes.push(invalidValue(path.index(keys.indexOf(key)), key, message));
    }
    seen.add(key);
  }
  return causes;
}
