// Validation of StatefulSets at create (SS-711 … SS-727).
import {
  atMostHundredPercent,
  dnsLabel,
  intOrPercent,
  intOrPercentValue,
  isBlank,
  nonNegative,
  type Causes,
} from '../core/field-rules.ts';
import {
  labelName,
  validateAnnotations,
  validateMetadata,
} from '../core/object-meta-validation.ts';
import { validatePodAnnotations } from '../core/pod/pod-annotation-validation.ts';
import { validatePodTemplate } from '../core/pod/pod-template-validation.ts';
import { validateClaimSpec } from '../core/volume/claim-validation.ts';
import { gateEnabled } from '../feature-gates.ts';
import type {
  PodTemplateSpec,
  RollingUpdateStatefulSetStrategy,
  StatefulSet,
  StatefulSetSpec,
  StatefulSetUpdateStrategy,
  Volume,
  StatusCause,
} from '../generated/types.ts';
import type { RuleContext } from '../kind-rules.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabels } from '../meta/labels.ts';
import {
  usableSelector,
  validateAlwaysRunning,
  validateSelector,
  validateTemplateLabels,
} from './workload-validation.ts';

const SPEC = fieldPath('spec');
const TEMPLATE = fieldPath('spec', 'template');

/** Selects the checks that an update skips, and the update strategies that are allowed. */
export interface StatefulSetOptions {
  /** SS-734: `Recreate` is a known strategy. */
  readonly allowRecreate: boolean;
  /** SS-733: serviceName and claim templates cannot change, so they are not validated again. */
  readonly update?: boolean;
  /**
   * SS-733: skips the validation of the pod template, because the stored set is already invalid.
   */
  readonly skipTemplate?: boolean;
}

export function validateStatefulSet(set: StatefulSet, context: RuleContext): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(set.metadata, { namespaced: true, nameRule: labelName }));
  const allowRecreate = gateEnabled(context, 'StatefulSetRecreateStrategy');
  if (set.spec) addAll(causes, validateStatefulSetSpec(set.spec, { allowRecreate }));
  return causes;
}

/** The rules of the spec; the order is upstream's. */
export function validateStatefulSetSpec(
  spec: StatefulSetSpec,
  options: StatefulSetOptions,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateManagementPolicy(spec.podManagementPolicy));
  addAll(causes, validateUpdateStrategy(spec.updateStrategy ?? {}, options.allowRecreate));
  addAll(causes, validateRetentionPolicy(spec.persistentVolumeClaimRetentionPolicy));
  if (options.update !== true) {
    for (const [i, claim] of (spec.volumeClaimTemplates ?? []).entries()) {
      const path = SPEC.child('volumeClaimTemplates').index(i).child('spec');
      addAll(causes, validateClaimSpec(claim.spec ?? {}, path));
    }
  }
  addAll(causes, nonNegative(spec.replicas, SPEC.child('replicas')));
  addAll(causes, nonNegative(spec.minReadySeconds, SPEC.child('minReadySeconds')));
  addAll(causes, nonNegative(spec.ordinals?.start, SPEC.child('ordinals', 'start')));
  if (options.update !== true && !isBlank(spec.serviceName)) {
    addAll(causes, dnsLabel(spec.serviceName, SPEC.child('serviceName')));
  }
  addAll(causes, validateSelector(spec.selector, SPEC.child('selector'), 'statefulset'));
  addAll(causes, validateSetTemplate(spec, options.skipTemplate === true));
  addAll(causes, validateAlwaysRunning(spec.template ?? {}, TEMPLATE, 'StatefulSet'));
  return causes;
}

function validateManagementPolicy(policy: string | undefined): Causes {
  const path = SPEC.child('podManagementPolicy');
  if (isBlank(policy)) return [required(path)];
  if (policy !== 'OrderedReady' && policy !== 'Parallel')
    return [invalidValue(path, policy, "must be 'OrderedReady' or 'Parallel'")];
  return [];
}

/** SS-713 … SS-716: validates the type, partition and maxUnavailable of the update strategy. */
function validateUpdateStrategy(
  strategy: StatefulSetUpdateStrategy,
  allowRecreate: boolean,
): Causes {
  const path = SPEC.child('updateStrategy');
  const { type, rollingUpdate } = strategy;
  const causes: StatusCause[] = [];
  if (isBlank(type)) causes.push(required(path));
  else if (type === 'RollingUpdate') {
    if (rollingUpdate)
      addAll(causes, validateRollingUpdate(rollingUpdate, path.child('rollingUpdate')));
  } else if (type === 'OnDelete' || (type === 'Recreate' && allowRecreate)) {
    if (rollingUpdate === undefined) return causes;
    causes.push(
      invalidValue(
        path.child('rollingUpdate'),
        internalRollingUpdate(rollingUpdate),
        "only allowed for updateStrategy 'RollingUpdate'",
      ),
    );
  } else {
    const value = { Type: type, RollingUpdate: internalRollingUpdate(rollingUpdate) };
    causes.push(invalidValue(path, value, "must be 'RollingUpdate' or 'OnDelete'"));
  }
  return causes;
}

/** Converts `rollingUpdate` to upstream's internal Go form, which error messages print. */
function internalRollingUpdate(block: RollingUpdateStatefulSetStrategy | undefined) {
  if (block === undefined) return null;
  return { Partition: block.partition ?? 0, MaxUnavailable: block.maxUnavailable ?? null };
}

function validateRollingUpdate(block: RollingUpdateStatefulSetStrategy, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, nonNegative(block.partition, path.child('partition')));
  const { maxUnavailable } = block;
  if (maxUnavailable === undefined) return causes;
  const maxPath = path.child('maxUnavailable');
  addAll(causes, intOrPercent(maxUnavailable, maxPath));
  if (intOrPercentValue(maxUnavailable) === 0) {
    causes.push(invalidValue(maxPath, maxUnavailable, 'cannot be 0'));
  }
  addAll(causes, atMostHundredPercent(maxUnavailable, maxPath));
  return causes;
}

/** SS-717: `whenDeleted` and `whenScaled` must each be Retain or Delete. */
function validateRetentionPolicy(
  policy: StatefulSetSpec['persistentVolumeClaimRetentionPolicy'],
): Causes {
  if (policy === undefined) return [];
  const path = SPEC.child('persistentVolumeClaimRetentionPolicy');
  const causes: StatusCause[] = [];
  for (const field of ['whenDeleted', 'whenScaled'] as const) {
    const value = policy[field] ?? '';
    if (value === 'Retain' || value === 'Delete') continue;
    causes.push(notSupported(path.child(field), value, ['Retain', 'Delete']));
  }
  return causes;
}

/** SS-722, SS-723: a valid pod template that the selector matches. */
function validateSetTemplate(spec: StatefulSetSpec, skipTemplate: boolean): Causes {
  const selector = usableSelector(spec.selector);
  const causes: StatusCause[] = [];
  if (selector === undefined) {
    causes.push(invalidValue(SPEC.child('selector'), spec.selector, ''));
    return causes;
  }
  const template = templateOfMember(spec);
  addAll(causes, validateTemplateLabels(template, selector, TEMPLATE));
  if (!skipTemplate) addAll(causes, validatePodTemplate(template, TEMPLATE));
  const annotations = template.metadata?.annotations;
  addAll(causes, validateLabels(template.metadata?.labels, TEMPLATE.child('labels')));
  addAll(causes, validateAnnotations(annotations, TEMPLATE.child('annotations')));
  addAll(causes, validatePodAnnotations(annotations, template.spec, TEMPLATE.child('annotations')));
  return causes;
}

/** The template with the claim templates as volumes, and without hostname and subdomain. */
function templateOfMember(spec: StatefulSetSpec): PodTemplateSpec {
  const template = spec.template ?? {};
  const claims = new Map<string, Volume>();
  for (const { metadata } of spec.volumeClaimTemplates ?? []) {
    const name = metadata?.name ?? '';
    claims.set(name, { name, persistentVolumeClaim: { claimName: name } });
  }
  const {
    hostname: _hostname,
    subdomain: _subdomain,
    ...podSpec
  } = template.spec ?? {
    containers: [],
  };
  const own = (podSpec.volumes ?? []).filter((volume) => !claims.has(volume.name));
  return { ...template, spec: { ...podSpec, volumes: [...claims.values(), ...own] } };
}
