// Validates one device of a ResourceSlice.
import {
  dnsLabel,
  isBlank,
  qualifiedName,
  requiredOneOf,
  type Causes,
} from '../core/field-rules.ts';
import type {
  Device,
  DeviceAttribute,
  DeviceCounterConsumption,
  DeviceTaint,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  invalidForEach,
  invalidValue,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validateLabelValue } from '../meta/names.ts';
import { validateBindingConditions } from './binding-conditions.ts';
import { validateExclusiveCapacity, validateSharedCapacity } from './capacity-validation.ts';
import { checkList, checkMap } from './check-list.ts';
import { EFFECTS } from './device-claim-validation.ts';
import { QUALIFIED_NAME_LENGTH_MAX, validateAttributeName } from './device-names.ts';
import { nodeSelectionFieldsInUse, validateNodeChoice } from './node-choice.ts';

const ATTRIBUTES_MAX = 32;
const VALUE_MAX = 64;
const TAINTS_MAX = 16;
const CONSUMPTIONS_MAX = 2;
const COUNTERS_MAX = 32;
const LABEL_MAX = 63;
const VALUES = ['bool', 'int', 'string', 'version'] as const;
const NUMBER = String.raw`(0|[1-9]\d*)`;
const PRE_RELEASE = String.raw`(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)`;
const BUILD = '[0-9a-zA-Z-]+';
const VERSION = new RegExp(
  String.raw`^${NUMBER}\.${NUMBER}\.${NUMBER}(-${PRE_RELEASE}(\.${PRE_RELEASE})*)?` +
    String.raw`(\+${BUILD}(\.${BUILD})*)?$`,
);

/** Validates one item of `spec.devices`. `old` is the device with that name before the update. */
export function validateDevice(
  device: Device,
  path: FieldPath,
  { old, perDevice }: { readonly old: Device | undefined; readonly perDevice: boolean },
): Causes {
  const { attributes = {}, capacity = {}, taints } = device;
  const causes: StatusCause[] = [];
  addAll(causes, dnsLabel(device.name, path.child('name')));
  const count = Object.keys(attributes).length + Object.keys(capacity).length;
  if (count > ATTRIBUTES_MAX) {
    const what = 'the total number of attributes and capacities';
    causes.push(invalidValue(path, count, `${what} must not exceed ${ATTRIBUTES_MAX}`));
  }
  const named = { keyMax: QUALIFIED_NAME_LENGTH_MAX, checkKey: validateAttributeName };
  const attributeChecks = { ...named, check: validateAttribute };
  addAll(causes, checkMap(attributes, path.child('attributes'), attributeChecks));
  const isShared = device.allowMultipleAllocations === true;
  const check = isShared ? validateSharedCapacity : validateExclusiveCapacity;
  addAll(causes, checkMap(capacity, path.child('capacity'), { ...named, check }));
  if (!old || !semanticEqual(old.taints, taints)) {
    const taintChecks = { max: TAINTS_MAX, check: validateTaint };
    addAll(causes, checkList(taints, path.child('taints'), taintChecks));
  }
  const consumption = {
    max: CONSUMPTIONS_MAX,
    check: validateConsumption,
    keyOf: ({ counterSet }: DeviceCounterConsumption) => counterSet,
  };
  addAll(causes, checkList(device.consumesCounters, path.child('consumesCounters'), consumption));
  addAll(causes, validateNodes(device, path, perDevice));
  addAll(causes, validateBindingConditions(device, path));
  return causes;
}

function validateAttribute(attribute: DeviceAttribute, path: FieldPath): Causes {
  const { string, version } = attribute;
  const causes: StatusCause[] = [];
  if (string !== undefined && Buffer.byteLength(string) > VALUE_MAX) {
    causes.push(tooLong(path.child('string'), VALUE_MAX));
  }
  if (version !== undefined) {
    const own = path.child('version');
    const message = 'must be a string compatible with semver.org spec 2.0.0';
    if (!VERSION.test(version)) causes.push(invalidValue(own, version, message));
    if (Buffer.byteLength(version) > VALUE_MAX) causes.push(tooLong(own, VALUE_MAX));
  }
  const given = VALUES.filter((kind) => attribute[kind] !== undefined);
  if (given.length === 1) return causes;
  const shown = given.length === 0 ? '' : internalAttribute(attribute);
  causes.push(invalidValue(path, shown, 'exactly one value must be specified'));
  return causes;
}

/** Converts an attribute to upstream's internal Go form, which error messages print. */
function internalAttribute({ int, bool, string, version }: DeviceAttribute): object {
  return {
    IntValue: int ?? null,
    BoolValue: bool ?? null,
    StringValue: string ?? null,
    VersionValue: version ?? null,
    IntValues: null,
    BoolValues: null,
    StringValues: null,
    VersionValues: null,
  };
}

function validateTaint({ key, value, effect }: DeviceTaint, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, qualifiedName(key, path.child('key')));
  if (!isBlank(value)) {
    addAll(causes, invalidForEach(path.child('value'), value, validateLabelValue(value)));
  }
  addAll(causes, requiredOneOf(effect, path.child('effect'), EFFECTS));
  return causes;
}

function validateConsumption(consumption: DeviceCounterConsumption, path: FieldPath): Causes {
  const { counterSet, counters } = consumption;
  return validateCounters(counterSet, counters, path, 'counterSet');
}

/**
 * Validates a named set of counters, either a slice's shared set or the part that a device
 * consumes.
 */
export function validateCounters(
  name: string,
  counters: Record<string, unknown> | undefined,
  path: FieldPath,
  nameField = 'name',
): Causes {
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path.child(nameField)));
  else addAll(causes, dnsLabel(name, path.child(nameField)));
  const own = path.child('counters');
  if (Object.keys(counters ?? {}).length === 0) causes.push(required(own));
  else {
    const checks = { max: COUNTERS_MAX, keyMax: LABEL_MAX, checkKey: dnsLabel };
    addAll(causes, checkMap(counters, own, checks));
  }
  return causes;
}

/** Validates a device's own node selection, which needs `perDeviceNodeSelection`. */
function validateNodes(device: Device, path: FieldPath, perDevice: boolean): Causes {
  const { nodeName, nodeSelector, allNodes } = device;
  const when = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec';
  if (!perDevice) {
    if (nodeName === undefined && !nodeSelector && allNodes === undefined) return [];
    const message = '`nodeName`, `nodeSelector` and `allNodes` can only be set if';
    return [invalidValue(path, null, `${message} ${when}`)];
  }
  const causes: StatusCause[] = [];
  addAll(causes, validateNodeChoice(device, path, 'must not be empty'));
  const chosen = nodeSelectionFieldsInUse(device);
  const message = 'exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when';
  if (chosen.length === 0) causes.push(required(path, `${message} ${when}`));
  if (chosen.length > 1) {
    causes.push(invalidValue(path, `{${chosen.join(', ')}}`, `${message} ${when}`));
  }
  return causes;
}
