// The API server's rules for ResourceSlices, in which drivers publish their devices.
import { immutable, nonNegative, positive, type Causes } from '../core/field-rules.ts';
import { asInternalGoTerm } from '../core/node/node-selector-validation.ts';
import { validateMetadataUpdate } from '../core/object-meta-validation.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type {
  CounterSet,
  Device,
  ResourcePool,
  ResourceSlice,
  ResourceSliceSpec,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue, required } from '../meta/field-errors.ts';
import { goQuote } from '../meta/go-quote.ts';
import { simpleKind } from '../simple-kind.ts';
import { checkList } from './check-list.ts';
import { validatePoolName } from './device-names.ts';
import { validateCounters, validateDevice } from './device-validation.ts';
import { nodeSelectionFieldsInUse, validateNodeChoice } from './node-choice.ts';

const SPEC = fieldPath('spec');
const POOL = SPEC.child('pool');
const DEVICES_MAX = 128;
/** The reduced maximum number of devices in a slice whose devices have taints or counters. */
const LARGE_DEVICES_MAX = 64;
const COUNTER_SETS_MAX = 8;

export const resourceSliceRules = simpleKind<ResourceSlice>({
  generation: true,
  applyDefaults({ spec }, { now }) {
    for (const { taints = [] } of spec.devices ?? []) {
      for (const taint of taints) taint.timeAdded ??= now;
    }
  },
  prepareForCreate: dropGated,
  prepareForUpdate: dropGated,
  check: ({ spec }) => validateSlice(spec),
  validateUpdate({ metadata, spec }, old) {
    return [...validateMetadataUpdate(metadata, old.metadata), ...validateSlice(spec, old.spec)];
  },
  warnings({ spec: { driver } }) {
    if (driver === driver.toLowerCase()) return [];
    const fault = `${goQuote(driver)} contains uppercase characters`;
    return [`spec.driver: driver names should be lowercase; ${fault}`];
  },
  fieldSelectors: {
    'spec.nodeName': ({ spec }) => spec.nodeName ?? '',
    'spec.driver': ({ spec }) => spec.driver,
  },
});

/** List attributes and node-allocatable resource mappings are behind feature gates that are off. */
function dropGated({ spec }: ResourceSlice): void {
  for (const device of spec.devices ?? []) {
    delete device.nodeAllocatableResourceMappings;
    for (const attribute of Object.values(device.attributes ?? {})) {
      for (const list of ['bools', 'ints', 'strings', 'versions'] as const) delete attribute[list];
    }
  }
}

function validateSlice(spec: ResourceSliceSpec, old?: ResourceSliceSpec): Causes {
  const { driver, pool, devices = [], sharedCounters = [] } = spec;
  const causes: StatusCause[] = [];
  addAll(causes, validateDriverName(driver, SPEC.child('driver')));
  addAll(causes, validatePool(pool));
  if (old) {
    addAll(causes, immutable(pool.name, old.pool.name, POOL.child('name')));
    addAll(causes, immutable(driver, old.driver, SPEC.child('driver')));
    addAll(causes, immutable(spec.nodeName, old.nodeName, SPEC.child('nodeName')));
  }
  addAll(causes, validateNodes(spec));
  if (sharedCounters.length > 0 && devices.length > 0) {
    causes.push(invalidValue(SPEC, '', 'only one of `sharedCounters` or `devices` is allowed'));
  }
  addAll(causes, validateDevices(spec, old));
  const sets = {
    max: COUNTER_SETS_MAX,
    check: ({ name, counters }: CounterSet, path: typeof SPEC) =>
      validateCounters(name, counters, path),
    keyOf: ({ name }: CounterSet) => name,
  };
  addAll(causes, checkList(sharedCounters, SPEC.child('sharedCounters'), sets));
  return causes;
}

function validatePool(pool: ResourcePool): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validatePoolName(pool.name, POOL.child('name')));
  addAll(causes, positive(pool.resourceSliceCount, POOL.child('resourceSliceCount')));
  const generationPath = POOL.child('generation');
  if (nonNegative(pool.generation, generationPath).length > 0) {
    const message = 'must be greater than or equal to zero';
    causes.push(invalidValue(generationPath, pool.generation, message));
  }
  return causes;
}

function validateNodes(spec: ResourceSliceSpec): Causes {
  const causes: StatusCause[] = [];
  const emptyName = 'must be either unset or set to a non-empty string';
  addAll(causes, validateNodeChoice(spec, SPEC, emptyName));
  const terms = spec.nodeSelector?.nodeSelectorTerms ?? [];
  if (spec.nodeSelector && terms.length !== 1) {
    const path = SPEC.child('nodeSelector', 'nodeSelectorTerms');
    const message = 'must have exactly one node selector term';
    causes.push(invalidValue(path, terms.map(asInternalGoTerm), message));
  }
  const chosen = nodeSelectionFieldsInUse(spec);
  const ways = '`nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection`';
  const message = `exactly one of ${ways} is required`;
  if (chosen.length === 0) causes.push(required(SPEC, message));
  if (chosen.length > 1) {
    const shown = `{${chosen.join(', ')}}`;
    causes.push(invalidValue(SPEC, shown, `${message}, but multiple fields are set`));
  }
  return causes;
}

function validateDevices(spec: ResourceSliceSpec, old: ResourceSliceSpec | undefined): Causes {
  const devices = spec.devices ?? [];
  const isLarge = devices.some(
    ({ taints = [], consumesCounters = [] }) => taints.length + consumesCounters.length > 0,
  );
  const before = new Map((old?.devices ?? []).map((device) => [device.name, device]));
  const perDevice = spec.perDeviceNodeSelection === true;
  return checkList(devices, SPEC.child('devices'), {
    max: isLarge ? LARGE_DEVICES_MAX : DEVICES_MAX,
    check: (device: Device, path) =>
      validateDevice(device, path, { old: before.get(device.name), perDevice }),
    keyOf: ({ name }) => name,
  });
}
