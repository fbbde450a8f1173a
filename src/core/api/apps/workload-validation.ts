// What StatefulSets, Deployments and ReplicaSets have in common: selector and pod template.
import { immutable, nonNegative, type Causes } from '../core/field-rules.ts';
import { validatePodTemplate } from '../core/pod/pod-template-validation.ts';
import type { LabelSelector, PodTemplateSpec, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { SelectorError } from '../meta/label-requirement.ts';
import {
  matches,
  selectorFromObject,
  selectsEverything,
  validateLabelSelector,
  type Selector,
} from '../meta/labels.ts';

/**
 * SS-721: the selector must be present, well formed and not empty. `kind` appears in the message.
 */
export function validateSelector(
  selector: LabelSelector | undefined,
  path: FieldPath,
  kind: string,
): Causes {
  const causes: StatusCause[] = [];
  if (selector === undefined) {
    causes.push(required(path));
    return causes;
  }
  addAll(causes, validateLabelSelector(selector, path));
  const { matchLabels = {}, matchExpressions = [] } = selector;
  if (Object.keys(matchLabels).length + matchExpressions.length === 0) {
    causes.push(invalidValue(path, selector, `empty selector is invalid for ${kind}`));
  }
  return causes;
}

/** The selector, or undefined when it cannot be used. */
export function usableSelector(selector: LabelSelector | undefined): Selector | undefined {
  try {
    return selectorFromObject(selector);
  } catch (error) {
    if (error instanceof SelectorError) return undefined;
    throw error;
  }
}

/** SS-722: the labels of the template satisfy the selector. */
export function validateTemplateLabels(
  template: PodTemplateSpec,
  selector: Selector,
  path: FieldPath,
): Causes {
  const labels = template.metadata?.labels;
  if (selectsEverything(selector) || matches(selector, labels)) return [];
  const message = '`selector` does not match template `labels`';
  return [invalidValue(path.child('metadata', 'labels'), labels ?? null, message)];
}

/**
 * SS-724, SS-725: a workload's pod template must have `restartPolicy: Always` and no
 * `activeDeadlineSeconds`.
 */
export function validateAlwaysRunning(
  template: PodTemplateSpec,
  path: FieldPath,
  kind: string,
): Causes {
  const spec = template.spec;
  const causes: StatusCause[] = [];
  if (spec?.restartPolicy !== 'Always') {
    causes.push(
      notSupported(path.child('spec', 'restartPolicy'), spec?.restartPolicy ?? '', ['Always']),
    );
  }
  if (spec?.activeDeadlineSeconds !== undefined) {
    const message = `activeDeadlineSeconds in ${kind} is not Supported`;
    causes.push(forbidden(path.child('spec', 'activeDeadlineSeconds'), message));
  }
  return causes;
}

interface ReplicatedSpec {
  selector: LabelSelector;
  template?: PodTemplateSpec | undefined;
}

/** Selector and template of a Deployment or ReplicaSet. */
export function validateSelectorAndTemplate(spec: ReplicatedSpec): Causes {
  const path = fieldPath('spec', 'selector');
  // Upstream's error message says "deployment" for ReplicaSets too.
  const causes: StatusCause[] = [];
  addAll(causes, validateSelector(spec.selector, path, 'deployment'));
  const selector = usableSelector(spec.selector);
  if (selector === undefined) {
    causes.push(invalidValue(path, spec.selector, 'invalid label selector'));
    return causes;
  }
  const template = spec.template ?? {};
  const templatePath = fieldPath('spec', 'template');
  addAll(causes, validateTemplateLabels(template, selector, templatePath));
  addAll(causes, validatePodTemplate(template, templatePath));
  // Upstream's error message says "ReplicaSet" for Deployments too.
  addAll(causes, validateAlwaysRunning(template, templatePath, 'ReplicaSet'));
  return causes;
}

/** Selectors of workloads never change. */
export function immutableSelector(selector: unknown, old: unknown): Causes {
  return immutable(selector, old, fieldPath('spec', 'selector'));
}

/** Validates that status counts are not negative and do not exceed their bounds. */
export function validateCounts(
  status: object,
  counts: readonly string[],
  bounds: readonly (readonly [string, string, string])[],
): Causes {
  const path = fieldPath('status');
  const value = (name: string) => {
    const count: unknown = Reflect.get(status, name);
    return typeof count === 'number' ? count : 0;
  };
  const causes: StatusCause[] = [];
  for (const name of counts) addAll(causes, nonNegative(value(name), path.child(name)));
  for (const [name, bound, message] of bounds) {
    if (value(name) > value(bound))
      causes.push(invalidValue(path.child(name), value(name), message));
  }
  return causes;
}

/** `status.collisionCount` only grows. */
export function validateCollisionCount(
  status: { collisionCount?: number | undefined } | undefined,
  old: { collisionCount?: number | undefined } | undefined,
): Causes {
  const before = old?.collisionCount;
  const now = status?.collisionCount;
  return before !== undefined && (now === undefined || now < before)
    ? [invalidValue(fieldPath('status', 'collisionCount'), now ?? 0, 'cannot be decremented')]
    : [];
}
