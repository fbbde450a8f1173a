// The API server's rules for DaemonSets.
import {
  atMostHundredPercent,
  intOrPercent,
  intOrPercentValue,
  isBlank,
  nonNegative,
  type Causes,
} from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { dropDisabledTemplateFields } from '../core/pod/disabled-fields.ts';
import { templateDefaults } from '../core/pod/pod-defaults.ts';
import { validatePodTemplate } from '../core/pod/pod-template-validation.ts';
import { podTemplateWarnings } from '../core/pod/pod-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type {
  DaemonSet,
  DaemonSetSpec,
  DaemonSetUpdateStrategy,
  LabelSelector,
  ObjectMeta,
  RollingUpdateDaemonSet,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { decodedEqual } from '../meta/json-equal.ts';
import { matches, validateLabelSelector } from '../meta/labels.ts';
import {
  immutableSelector,
  usableSelector,
  validateAlwaysRunning,
  validateCollisionCount,
  validateCounts,
} from './workload-validation.ts';

const SPEC = fieldPath('spec');
const TEMPLATE = SPEC.child('template');
/** The annotation that counts the changes of a template. */
export const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';

export const daemonSetRules = defineKind<DaemonSet>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  specChanged: specDiffers,
  initialStatus: () => ({
    currentNumberScheduled: 0,
    numberMisscheduled: 0,
    desiredNumberScheduled: 0,
    numberReady: 0,
  }),
  applyDefaults(daemonSet) {
    daemonSet.spec ??= {} as DaemonSetSpec;
    const { spec } = daemonSet;
    spec.updateStrategy ??= {};
    const strategy = spec.updateStrategy;
    if (isBlank(strategy.type)) strategy.type = 'RollingUpdate';
    if (strategy.type === 'RollingUpdate') {
      strategy.rollingUpdate ??= {};
      strategy.rollingUpdate.maxUnavailable ??= 1;
    }
    if (strategy.rollingUpdate) {
      strategy.rollingUpdate.maxUnavailable ??= 0;
      strategy.rollingUpdate.maxSurge ??= 0;
    }
    spec.revisionHistoryLimit ??= 10;
    spec.template ??= {};
    templateDefaults(spec.template);
    // As upstream, the writer of the DaemonSet becomes the field manager of this annotation.
    const { metadata } = daemonSet;
    countTemplates(metadata, templateCount(metadata));
  },
  prepareForCreate({ metadata, spec }, context) {
    dropDisabledTemplateFields(spec?.template, undefined, context);
    countTemplates(metadata, Math.max(1, templateCount(metadata)));
  },
  prepareForUpdate({ metadata, spec }, old, context) {
    dropDisabledTemplateFields(spec?.template, old.spec?.template, context);
    const changed = !decodedEqual(spec?.template, old.spec?.template);
    countTemplates(metadata, templateCount(old.metadata) + (changed ? 1 : 0));
  },
  prepareForStatusUpdate({ metadata }, old) {
    countTemplates(metadata, templateCount(old.metadata));
  },
  validate({ metadata, spec }) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
    if (spec) addAll(causes, validateSpec(spec));
    return causes;
  },
  validateUpdate({ metadata, spec }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    addAll(causes, immutableSelector(spec?.selector, old.spec?.selector));
    if (spec) addAll(causes, validateSpec(spec));
    return causes;
  },
  validateStatusUpdate({ metadata, status }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    const counts = [
      'currentNumberScheduled',
      'numberMisscheduled',
      'desiredNumberScheduled',
      'numberReady',
      'observedGeneration',
      'updatedNumberScheduled',
      'numberAvailable',
      'numberUnavailable',
      'collisionCount',
    ];
    addAll(causes, validateCounts(status ?? {}, counts, []));
    addAll(causes, validateCollisionCount(status, old.status));
    return causes;
  },
  warnings({ metadata, spec }, old) {
    if (old && templateCount(metadata) === templateCount(old.metadata)) return [];
    return podTemplateWarnings(spec?.template ?? {}, TEMPLATE);
  },
});

/** Reads the template generation from the annotation that replaced its field. */
function templateCount({ annotations }: ObjectMeta): number {
  return Number(annotations?.[TEMPLATE_GENERATION] ?? 0);
}

function countTemplates(metadata: ObjectMeta, count: number): void {
  metadata.annotations = { ...metadata.annotations, [TEMPLATE_GENERATION]: String(count) };
}

function validateSpec(spec: DaemonSetSpec): Causes {
  const path = SPEC.child('selector');
  const given: LabelSelector | undefined = spec.selector;
  const causes: StatusCause[] = [];
  addAll(causes, validateLabelSelector(given, path));
  const selector = usableSelector(given);
  const labels = spec.template.metadata?.labels;
  if (selector && !matches(selector, labels)) {
    const message = '`selector` does not match template `labels`';
    causes.push(invalidValue(TEMPLATE.child('metadata', 'labels'), labels ?? null, message));
  }
  const { matchLabels = {}, matchExpressions = [] } = given ?? {};
  if (given && Object.keys(matchLabels).length + matchExpressions.length === 0) {
    causes.push(invalidValue(path, given, 'empty selector is invalid for daemonset'));
  }
  addAll(causes, validatePodTemplate(spec.template, TEMPLATE));
  addAll(causes, validateAlwaysRunning(spec.template, TEMPLATE, 'DaemonSet'));
  addAll(causes, nonNegative(spec.minReadySeconds, SPEC.child('minReadySeconds')));
  addAll(causes, validateStrategy(spec.updateStrategy ?? {}, SPEC.child('updateStrategy')));
  addAll(causes, nonNegative(spec.revisionHistoryLimit, SPEC.child('revisionHistoryLimit')));
  return causes;
}

function validateStrategy(strategy: DaemonSetUpdateStrategy, path: FieldPath): Causes {
  const { type, rollingUpdate } = strategy;
  if (type === 'OnDelete') return [];
  const causes: StatusCause[] = [];
  if (type === 'RollingUpdate') {
    if (rollingUpdate)
      addAll(causes, validateRollingUpdate(rollingUpdate, path.child('rollingUpdate')));
    else causes.push(required(path.child('rollingUpdate')));
    return causes;
  }
  // Messages show upstream's internal form of the strategy.
  const block = rollingUpdate && {
    MaxUnavailable: rollingUpdate.maxUnavailable ?? 0,
    MaxSurge: rollingUpdate.maxSurge ?? 0,
  };
  const shown = { Type: type, RollingUpdate: block ?? null };
  causes.push(notSupported(path, shown, ['RollingUpdate', 'OnDelete']));
  return causes;
}

function validateRollingUpdate(block: RollingUpdateDaemonSet, path: FieldPath): Causes {
  const { maxUnavailable = 0, maxSurge = 0 } = block;
  const unavailable = path.child('maxUnavailable');
  const causes: StatusCause[] = [];
  addAll(causes, intOrPercent(maxUnavailable, unavailable));
  addAll(causes, intOrPercent(maxSurge, path.child('maxSurge')));
  addAll(causes, atMostHundredPercent(maxUnavailable, unavailable));
  addAll(causes, atMostHundredPercent(maxSurge, path.child('maxSurge')));
  const none = intOrPercentValue(maxUnavailable) === 0;
  const surges = intOrPercentValue(maxSurge) !== 0;
  if (none && !surges) causes.push(required(unavailable, 'cannot be 0 when maxSurge is 0'));
  if (!none && surges) {
    causes.push(
      invalidValue(
        path.child('maxSurge'),
        maxSurge,
        'may not be set when maxUnavailable is non-zero',
      ),
    );
  }
  return causes;
}
