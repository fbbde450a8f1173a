// The rules for FlowSchemas and PriorityLevelConfigurations. The server stores them but does not
// enforce them.
import { dnsSubdomain, isBlank, type Causes } from '../core/field-rules.ts';
import { subdomainName, validateMetadata } from '../core/object-meta-validation.ts';
import type {
  ExemptPriorityLevelConfiguration,
  FlowSchema,
  FlowSchemaSpec,
  LimitedPriorityLevelConfiguration,
  PriorityLevelConfiguration,
  PriorityLevelConfigurationSpec,
  QueuingConfiguration,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { simpleKind } from '../simple-kind.ts';
import { validateFlowRule } from './flow-rule-validation.ts';

const SPEC = fieldPath('spec');
const CLUSTER_WIDE = { namespaced: false, nameRule: subdomainName };
const PRECEDENCE = 1000;
const PRECEDENCE_MAX = 10_000;
const EXEMPT = 'exempt';
const METHODS = ['ByNamespace', 'ByUser'];
const PRESERVE_ZERO = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares';
const QUEUES_MAX = 10_000_000;
/** The hash bits that are available for shuffle sharding. */
const HASH_BITS = 60;

export const flowSchemaRules = simpleKind<FlowSchema>({
  hasStatus: true,
  generation: true,
  applyDefaults({ spec }) {
    if (spec && (spec.matchingPrecedence ?? 0) === 0) spec.matchingPrecedence = PRECEDENCE;
  },
  check: validateSchema,
  validateUpdate(schema) {
    return [...validateMetadata(schema.metadata, CLUSTER_WIDE), ...validateSchema(schema)];
  },
  validateStatusUpdate: ({ status }) => validateConditions(status?.conditions ?? []),
});

function validateSchema({ metadata, spec, status }: FlowSchema): Causes {
  const given: Partial<FlowSchemaSpec> = spec ?? {};
  const causes: StatusCause[] = [];
  addAll(causes, validatePrecedence(given.matchingPrecedence ?? 0, metadata.name));
  const method = given.distinguisherMethod;
  if (method && !METHODS.includes(method.type)) {
    const path = SPEC.child('distinguisherMethod', 'type');
    // As upstream, the error prints the whole Go struct as the invalid value.
    causes.push(notSupported(path, { Type: method.type }, METHODS));
  }
  const levelPath = SPEC.child('priorityLevelConfiguration', 'name');
  const level = given.priorityLevelConfiguration?.name;
  if (isBlank(level)) causes.push(required(levelPath, 'must reference a priority level'));
  else addAll(causes, dnsSubdomain(level, levelPath));
  for (const [index, rule] of (given.rules ?? []).entries()) {
    addAll(causes, validateFlowRule(rule, SPEC.child('rules').index(index)));
  }
  addAll(causes, validateConditions(status?.conditions ?? []));
  return causes;
}

function validatePrecedence(precedence: number, name: string | undefined): Causes {
  const path = SPEC.child('matchingPrecedence');
  const causes: StatusCause[] = [];
  if (precedence <= 0) causes.push(invalidValue(path, precedence, 'must be a positive value'));
  if (precedence > PRECEDENCE_MAX) {
    causes.push(invalidValue(path, precedence, `must not be greater than ${PRECEDENCE_MAX}`));
  }
  if (precedence === 1 && name !== EXEMPT) {
    const message = "only the schema named 'exempt' may have matchingPrecedence 1";
    causes.push(invalidValue(path, precedence, message));
  }
  return causes;
}

function validateConditions(conditions: readonly { type?: string | undefined }[]): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, { type = '' }] of conditions.entries()) {
    const path = fieldPath('status', 'conditions').index(index).child('type');
    if (seen.has(type)) causes.push(duplicate(path, type));
    seen.add(type);
    if (type === '') causes.push(required(path));
  }
  return causes;
}

export const priorityLevelRules = simpleKind<PriorityLevelConfiguration>({
  hasStatus: true,
  generation: true,
  applyDefaults: ({ spec }) => fillLevel(spec ?? {}),
  check: validateLevel,
  validateUpdate(level) {
    return [...validateMetadata(level.metadata, CLUSTER_WIDE), ...validateLevel(level)];
  },
  validateStatusUpdate: ({ status }) => validateConditions(status?.conditions ?? []),
});

function fillLevel({ exempt, limited }: Partial<PriorityLevelConfigurationSpec>): void {
  if (exempt) exempt.nominalConcurrencyShares ??= 0;
  if (exempt) exempt.lendablePercent ??= 0;
  if (!limited) return;
  limited.nominalConcurrencyShares ??= 30;
  limited.lendablePercent ??= 0;
  const queuing = limited.limitResponse?.queuing;
  if (!queuing) return;
  queuing.handSize ||= 8;
  queuing.queues ||= 64;
  queuing.queueLengthLimit ||= 50;
}

function validateLevel({ metadata, spec, status }: PriorityLevelConfiguration): Causes {
  const causes: StatusCause[] = [];
  if (metadata.annotations?.[PRESERVE_ZERO] !== undefined) {
    const path = fieldPath('metadata', 'annotations');
    causes.push(forbidden(path, `annotation '${PRESERVE_ZERO}' is forbidden`));
  }
  const { type = '', limited, exempt }: Partial<PriorityLevelConfigurationSpec> = spec ?? {};
  const typePath = SPEC.child('type');
  if ((metadata.name === EXEMPT) !== (type === 'Exempt')) {
    causes.push(invalidValue(typePath, type, "must be 'Exempt' if and only if `name` is 'exempt'"));
  }
  if (type === 'Exempt') {
    const message = 'must be nil if the type is not Limited';
    if (limited) causes.push(forbidden(SPEC.child('limited'), message));
    if (exempt) addAll(causes, validateShares(exempt, SPEC.child('exempt')));
  } else if (type === 'Limited') {
    if (exempt) causes.push(forbidden(SPEC.child('exempt'), 'must be nil if the type is Limited'));
    if (limited) addAll(causes, validateLimited(limited, SPEC.child('limited')));
    else causes.push(required(SPEC.child('limited'), 'must not be empty when type is Limited'));
  } else causes.push(notSupported(typePath, type, ['Exempt', 'Limited']));
  addAll(causes, validateConditions(status?.conditions ?? []));
  return causes;
}

function validateShares(level: ExemptPriorityLevelConfiguration, path: FieldPath): Causes {
  return [
    ...validateShareCount(level.nominalConcurrencyShares, path),
    ...validateLendable(level.lendablePercent, path),
  ];
}

function validateShareCount(shares: number | undefined, path: FieldPath): Causes {
  if ((shares ?? 0) >= 0) return [];
  return [
    invalidValue(path.child('nominalConcurrencyShares'), shares, 'must be a non-negative integer'),
  ];
}

function validateLendable(percent: number | undefined, path: FieldPath): Causes {
  if (percent === undefined || (percent >= 0 && percent <= 100)) return [];
  return [
    invalidValue(path.child('lendablePercent'), percent, 'must be between 0 and 100, inclusive'),
  ];
}

function validateLimited(level: LimitedPriorityLevelConfiguration, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateShareCount(level.nominalConcurrencyShares, path));
  const { type = '', queuing } = level.limitResponse ?? {};
  const responsePath = path.child('limitResponse');
  const queuingPath = responsePath.child('queuing');
  if (type === 'Reject') {
    const message = 'must be nil if limited.limitResponse.type is not Limited';
    if (queuing) causes.push(forbidden(queuingPath, message));
  } else if (type === 'Queue') {
    const message = 'must not be empty if limited.limitResponse.type is Limited';
    if (queuing) addAll(causes, validateQueuing(queuing, queuingPath));
    else causes.push(required(queuingPath, message));
  } else causes.push(notSupported(responsePath.child('type'), type, ['Queue', 'Reject']));
  addAll(causes, validateLendable(level.lendablePercent, path));
  const borrowing = level.borrowingLimitPercent;
  if (borrowing === undefined || borrowing >= 0) return causes;
  const message = 'if specified, must be a non-negative integer';
  causes.push(invalidValue(path.child('borrowingLimitPercent'), borrowing, message));
  return causes;
}

function validateQueuing(queuing: QueuingConfiguration, path: FieldPath): Causes {
  const { queueLengthLimit: length = 0, queues = 0, handSize = 0 } = queuing;
  const causes: StatusCause[] = [];
  if (length <= 0)
    causes.push(invalidValue(path.child('queueLengthLimit'), length, 'must be positive'));
  const queuesPath = path.child('queues');
  if (queues <= 0) causes.push(invalidValue(queuesPath, queues, 'must be positive'));
  else if (queues > QUEUES_MAX) {
    causes.push(invalidValue(queuesPath, queues, `must not be greater than ${QUEUES_MAX}`));
  }
  const handPath = path.child('handSize');
  const bits = entropyBits(queues, handSize);
  if (handSize <= 0) causes.push(invalidValue(handPath, handSize, 'must be positive'));
  else if (handSize > queues) {
    causes.push(invalidValue(handPath, handSize, `should not be greater than queues (${queues})`));
  } else if (bits > HASH_BITS) {
    const deal = `deckSize ${queues} and handSize ${handSize}`;
    const message = `required entropy bits of ${deal} should not be greater than ${HASH_BITS}`;
    causes.push(invalidValue(handPath, handSize, message));
  }
  return causes;
}

/** The hash bits that shuffle sharding needs to choose `handSize` of `deckSize` queues. */
function entropyBits(deckSize: number, handSize: number): number {
  return Math.ceil(Math.log2(deckSize) * handSize);
}
