// Validates the status of a ResourceClaim: its allocation, device statuses and consumers.
import { validateConditions } from '../core/condition-validation.ts';
import {
  dnsLabel,
  immutable,
  requiredOneOf,
  requiredText,
  type Causes,
} from '../core/field-rules.ts';
import { validateNodeSelector } from '../core/node/node-selector-validation.ts';
import { validateInterfaceAddress } from '../core/service/ip-validation.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceRequestAllocationResult,
  NetworkDeviceData,
  ResourceClaim,
  ResourceClaimConsumerReference,
  ResourceClaimStatus,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  GoStruct,
  invalidValue,
  tooLong,
  tooMany,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validateBindingConditions } from './binding-conditions.ts';
import { checkList } from './check-list.ts';
import {
  LIST_MAX,
  requestNames,
  validateConfiguration,
  validateReferences,
} from './device-claim-validation.ts';
import {
  validateDriverData,
  validatePoolName,
  validateRequestReference,
  validateShareId,
  type RequestNames,
} from './device-names.ts';

const STATUS = fieldPath('status');
const CONSUMERS_MAX = 256;
const CONDITIONS_MAX = 8;
const ADDRESSES_MAX = 16;
const INTERFACE_NAME_MAX = 256;
const HARDWARE_ADDRESS_MAX = 128;
const SOURCES = ['FromClaim', 'FromClass'];

type Allocated = Pick<
  AllocatedDeviceStatus | DeviceRequestAllocationResult,
  'driver' | 'pool' | 'device' | 'shareID'
>;

/** Returns `driver/pool/device`, followed by the share ID if the device is shared. */
function deviceId({ driver, pool, device, shareID = '' }: Allocated): string {
  return [driver, pool, device, ...(shareID === '' ? [] : [shareID])].join('/');
}

/** Converts a device ID to upstream's internal Go form, which error messages print. */
function internalId({ driver, pool, device, shareID = '' }: Allocated): GoStruct {
  return new GoStruct({ Driver: driver, Pool: pool, Device: device, ShareID: shareID });
}

function allocatedIds(status: ResourceClaimStatus | undefined): Set<string> {
  return new Set((status?.allocation?.devices?.results ?? []).map(deviceId));
}

/** Drops the statuses of devices that are no longer allocated. */
export function dropFreedDevices({ status }: ResourceClaim, old: ResourceClaim): void {
  if (!status?.devices) return;
  const before = allocatedIds(old.status);
  const now = allocatedIds(status);
  const left = status.devices.filter((device) => {
    const id = deviceId(device);
    return now.has(id) || !before.has(id);
  });
  if (left.length > 0) status.devices = left;
  else delete status.devices;
}

export function validateClaimStatus(claim: ResourceClaim, old: ResourceClaim): Causes {
  const { allocation, reservedFor = [], devices } = claim.status ?? {};
  const ids = allocatedIds(claim.status);
  const causes: StatusCause[] = [];
  const consumers = { max: CONSUMERS_MAX, check: validateConsumer, keyOf: uidOf };
  addAll(causes, checkList(reservedFor, STATUS.child('reservedFor'), consumers));
  const check = (device: AllocatedDeviceStatus, path: FieldPath) =>
    validateDeviceStatus(device, path, ids);
  addAll(
    causes,
    checkList(devices, STATUS.child('devices'), { check, keyOf: deviceId, shown: internalId }),
  );
  addAll(causes, validateReservation(claim, old));
  const path = STATUS.child('allocation');
  if (!allocation) return causes;
  if (old.status?.allocation) addAll(causes, immutable(allocation, old.status.allocation, path));
  else addAll(causes, validateAllocation(allocation, path, requestNames(claim.spec.devices ?? {})));
  return causes;
}

const uidOf = ({ uid }: ResourceClaimConsumerReference) => uid;

function validateConsumer(consumer: ResourceClaimConsumerReference, path: FieldPath): Causes {
  return (['resource', 'name', 'uid'] as const).flatMap((field) =>
    requiredText(consumer[field], path.child(field)),
  );
}

function validateReservation({ metadata, status }: ResourceClaim, old: ResourceClaim): Causes {
  const { allocation, reservedFor = [] } = status ?? {};
  const path = STATUS.child('reservedFor');
  if (reservedFor.length === 0) return [];
  if (!allocation) return [forbidden(path, 'may not be specified when `allocated` is not set')];
  if (metadata.deletionTimestamp === undefined) return [];
  const before = old.status?.reservedFor ?? [];
  if (reservedFor.every((own) => before.some((other) => semanticEqual(own, other)))) return [];
  const when = 'while `deallocationRequested` or `deletionTimestamp` are set';
  return [forbidden(path, `new entries may not be added ${when}`)];
}

function validateAllocation(
  { devices, nodeSelector }: AllocationResult,
  path: FieldPath,
  names: RequestNames,
): Causes {
  const causes: StatusCause[] = [];
  const results = {
    max: LIST_MAX,
    check: (result: DeviceRequestAllocationResult, own: FieldPath) =>
      validateResult(result, own, names),
  };
  addAll(causes, checkList(devices?.results, path.child('devices', 'results'), results));
  const settings = {
    // The limit is doubled, because the list holds the configurations of both the class and the
    // claim.
    max: 2 * LIST_MAX,
    check: (config: DeviceAllocationConfiguration, own: FieldPath) =>
      validateSettings(config, own, names),
  };
  addAll(causes, checkList(devices?.config, path.child('devices', 'config'), settings));
  if (nodeSelector) addAll(causes, validateNodeSelector(nodeSelector, path.child('nodeSelector')));
  return causes;
}

function validateResult(
  result: DeviceRequestAllocationResult,
  path: FieldPath,
  names: RequestNames,
): Causes {
  return [
    ...validateRequestReference(result.request, path.child('request'), names),
    ...validateDriverName(result.driver, path.child('driver')),
    ...validatePoolName(result.pool, path.child('pool')),
    ...dnsLabel(result.device, path.child('device')),
    ...validateBindingConditions(result, path),
    ...validateShareId(result.shareID, path.child('shareID')),
  ];
}

function validateSettings(
  config: DeviceAllocationConfiguration,
  path: FieldPath,
  names: RequestNames,
): Causes {
  return [
    ...requiredOneOf(config.source, path.child('source'), SOURCES),
    ...validateReferences(config.requests, path.child('requests'), names),
    ...validateConfiguration(config, path),
  ];
}

function validateDeviceStatus(
  device: AllocatedDeviceStatus,
  path: FieldPath,
  allocated: ReadonlySet<string>,
): Causes {
  const conditions = device.conditions ?? [];
  const conditionsPath = path.child('conditions');
  const causes: StatusCause[] = [];
  addAll(causes, validateDriverName(device.driver, path.child('driver')));
  addAll(causes, validatePoolName(device.pool, path.child('pool')));
  addAll(causes, dnsLabel(device.device, path.child('device')));
  addAll(causes, validateShareId(device.shareID, path.child('shareID')));
  if (!allocated.has(deviceId(device))) {
    const message = 'must be an allocated device in the claim';
    causes.push(invalidValue(path, internalId(device), message));
  }
  if (conditions.length > CONDITIONS_MAX) {
    causes.push(tooMany(conditionsPath, conditions.length, CONDITIONS_MAX));
  }
  addAll(causes, validateConditions(conditions, conditionsPath));
  if (device.data !== undefined) {
    addAll(causes, validateDriverData(device.data, path.child('data')));
  }
  addAll(causes, validateNetworkData(device.networkData ?? {}, path.child('networkData')));
  return causes;
}

function validateNetworkData(data: NetworkDeviceData, path: FieldPath): Causes {
  const { interfaceName = '', hardwareAddress = '', ips } = data;
  const causes: StatusCause[] = [];
  if (Buffer.byteLength(interfaceName) > INTERFACE_NAME_MAX) {
    causes.push(tooLong(path.child('interfaceName'), INTERFACE_NAME_MAX));
  }
  if (Buffer.byteLength(hardwareAddress) > HARDWARE_ADDRESS_MAX) {
    causes.push(tooLong(path.child('hardwareAddress'), HARDWARE_ADDRESS_MAX));
  }
  const check = (address: string, own: FieldPath) => validateInterfaceAddress(address, own);
  const addresses = { max: ADDRESSES_MAX, check, keyOf: (address: string) => address };
  addAll(causes, checkList(ips, path.child('ips'), addresses));
  return causes;
}
