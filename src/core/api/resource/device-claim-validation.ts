// Validates a ResourceClaim's device requests, constraints and driver configuration.
import {
  dnsLabel,
  dnsSubdomain,
  isBlank,
  qualifiedName,
  type Causes,
} from '../core/field-rules.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type {
  DeviceClaim,
  DeviceClaimConfiguration,
  DeviceConstraint,
  DeviceRequest,
  DeviceSelector,
  DeviceSubRequest,
  DeviceToleration,
  ExactDeviceRequest,
  OpaqueDeviceConfiguration,
  ResourceClaimSpec,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabelValue } from '../meta/names.ts';
import { checkList } from './check-list.ts';
import {
  validateDriverData,
  validateFullAttributeName,
  validateRequestReference,
  type RequestNames,
} from './device-names.ts';

/** The length limit for requests, constraints, configurations and selectors. */
export const LIST_MAX = 32;
const ALTERNATIVES_MAX = 8;
const EXPRESSION_MAX = 10 * 1024;
const MODES = ['All', 'ExactCount'];
const OPERATORS = ['Equal', 'Exists'];
export const EFFECTS = ['NoExecute', 'NoSchedule', 'None'];
const ONE_OF = 'exactly one of `exactly` or `firstAvailable` is required';

/** The spec of a claim or of a template of claims. */
export function validateClaimSpec(spec: ResourceClaimSpec, path: FieldPath): Causes {
  const devices = spec.devices ?? {};
  const at = path.child('devices');
  const names = requestNames(devices);
  const causes: StatusCause[] = [];
  const requests = { max: LIST_MAX, check: validateRequest, keyOf: nameOf };
  addAll(causes, checkList(devices.requests, at.child('requests'), requests));
  const constraints = {
    max: LIST_MAX,
    check: (constraint: DeviceConstraint, own: FieldPath) =>
      validateConstraint(constraint, own, names),
  };
  addAll(causes, checkList(devices.constraints, at.child('constraints'), constraints));
  const settings = {
    max: LIST_MAX,
    check: (config: DeviceClaimConfiguration, own: FieldPath) =>
      validateSettings(config, own, names),
  };
  addAll(causes, checkList(devices.config, at.child('config'), settings));
  return causes;
}

const nameOf = ({ name }: { readonly name: string }) => name;

/** The request names that constraints, configuration and results may refer to. */
export function requestNames({ requests }: DeviceClaim): RequestNames {
  const names = new Set<string>();
  for (const { name, firstAvailable } of requests ?? []) {
    names.add(name);
    for (const alternative of firstAvailable ?? []) names.add(`${name}/${alternative.name}`);
  }
  return names;
}

function validateRequest(request: DeviceRequest, path: FieldPath): Causes {
  const { name, exactly, firstAvailable = [] } = request;
  const causes: StatusCause[] = [];
  addAll(causes, dnsLabel(name, path.child('name')));
  if (exactly && firstAvailable.length > 0) {
    causes.push(invalidValue(path, null, `${ONE_OF}, but multiple fields are set`));
  } else if (exactly) addAll(causes, validateWanted(exactly, path.child('exactly')));
  else if (firstAvailable.length === 0) causes.push(required(path, ONE_OF));
  else {
    const checks = { max: ALTERNATIVES_MAX, check: validateAlternative, keyOf: nameOf };
    addAll(causes, checkList(firstAvailable, path.child('firstAvailable'), checks));
  }
  return causes;
}

function validateAlternative(request: DeviceSubRequest, path: FieldPath): Causes {
  return [...dnsLabel(request.name, path.child('name')), ...validateWanted(request, path)];
}

/** Validates a request's device class, selectors and count. */
function validateWanted(wanted: ExactDeviceRequest | DeviceSubRequest, path: FieldPath): Causes {
  const { deviceClassName, selectors, allocationMode: mode = '', count = 0 } = wanted;
  const classPath = path.child('deviceClassName');
  const countPath = path.child('count');
  const causes: StatusCause[] = [];
  if (isBlank(deviceClassName)) causes.push(required(classPath));
  else addAll(causes, dnsSubdomain(deviceClassName, classPath));
  addAll(causes, validateSelectors(selectors, path.child('selectors')));
  if (!MODES.includes(mode)) {
    causes.push(notSupported(path.child('allocationMode'), mode, MODES));
  } else if (mode === 'All' && count !== 0) {
    const message = "must not be specified when allocationMode is 'All'";
    causes.push(invalidValue(countPath, count, message));
  } else if (mode === 'ExactCount' && count <= 0) {
    causes.push(invalidValue(countPath, count, 'must be greater than zero'));
  }
  const tolerations = { check: validateToleration };
  addAll(causes, checkList(wanted.tolerations, path.child('tolerations'), tolerations));
  return causes;
}

/** Validates the structure of selectors. Admission compiles their expressions. */
export function validateSelectors(
  selectors: readonly DeviceSelector[] | undefined,
  path: FieldPath,
): Causes {
  const check = ({ cel }: DeviceSelector, own: FieldPath): Causes => {
    if (!cel) return [required(own.child('cel'))];
    if (Buffer.byteLength(cel.expression) <= EXPRESSION_MAX) return [];
    return [tooLong(own.child('cel', 'expression'), EXPRESSION_MAX)];
  };
  return checkList(selectors, path, { max: LIST_MAX, check });
}

function validateToleration(toleration: DeviceToleration, path: FieldPath): Causes {
  const { key, operator = '', value = '', effect } = toleration;
  const valuePath = path.child('value');
  const causes: StatusCause[] = [];
  if (!isBlank(key)) addAll(causes, qualifiedName(key, path.child('key')));
  if (operator === 'Equal') {
    addAll(causes, invalidForEach(valuePath, value, validateLabelValue(value)));
  } else if (operator === 'Exists') {
    const message = 'must be empty for operator `Exists`';
    if (value !== '') causes.push(invalidValue(valuePath, value, message));
  } else if (operator === '') causes.push(required(path.child('operator')));
  else causes.push(notSupported(path.child('operator'), operator, OPERATORS));
  if (!isBlank(effect) && !EFFECTS.includes(effect)) {
    causes.push(notSupported(path.child('effect'), effect, EFFECTS));
  }
  return causes;
}

/** A list of references to requests. */
export function validateReferences(
  requests: readonly string[] | undefined,
  path: FieldPath,
  names: RequestNames,
): Causes {
  const check = (name: string, own: FieldPath) => validateRequestReference(name, own, names);
  return checkList(requests, path, { max: LIST_MAX, check, keyOf: (name) => name });
}

function validateConstraint(
  constraint: DeviceConstraint,
  path: FieldPath,
  names: RequestNames,
): Causes {
  const { requests, matchAttribute, distinctAttribute } = constraint;
  const causes: StatusCause[] = [];
  addAll(causes, validateReferences(requests, path.child('requests'), names));
  if (matchAttribute !== undefined) {
    addAll(causes, validateFullAttributeName(matchAttribute, path.child('matchAttribute')));
  } else if (distinctAttribute !== undefined) {
    addAll(causes, validateFullAttributeName(distinctAttribute, path.child('distinctAttribute')));
  } else {
    // Upstream uses this message when neither is set, too.
    const message = 'exactly one of "matchAttribute" or "distinctAttribute" is required';
    causes.push(required(path, `${message}, but multiple fields are set`));
  }
  return causes;
}

function validateSettings(
  config: DeviceClaimConfiguration,
  path: FieldPath,
  names: RequestNames,
): Causes {
  return [
    ...validateReferences(config.requests, path.child('requests'), names),
    ...validateConfiguration(config, path),
  ];
}

/** Validates the configuration that is passed to a driver. */
export function validateConfiguration(
  { opaque }: { readonly opaque?: OpaqueDeviceConfiguration | undefined },
  path: FieldPath,
): Causes {
  const own = path.child('opaque');
  if (!opaque) return [required(own)];
  return [
    ...validateDriverName(opaque.driver, own.child('driver')),
    ...validateDriverData(opaque.parameters, own.child('parameters')),
  ];
}
