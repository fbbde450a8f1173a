// ResourceClaims, ResourceSlices and DeviceClasses.
import { describe, expect, it } from 'vitest';
import type { ResourceClaim, ResourceSlice } from '../generated/types.ts';
import { create, NOW, update } from '../kind-rules.fixture.ts';
import type { JsonObject } from '../meta/object.ts';

const CLAIMS = 'resourceclaims.resource.k8s.io';
const TEMPLATES = 'resourceclaimtemplates.resource.k8s.io';
const CLASSES = 'deviceclasses.resource.k8s.io';
const SLICES = 'resourceslices.resource.k8s.io';

const gpu = (more: JsonObject = {}) => ({
  name: 'gpu',
  exactly: { deviceClassName: 'gpu', ...more },
});
const claimOf = (devices: JsonObject) => ({ spec: { devices } });
const sliceOf = (more: JsonObject) => {
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
  return { spec: { driver: 'x.com', nodeName: 'n', pool, ...more } };
};
const deviceOf = (more: JsonObject) => sliceOf({ devices: [{ name: 'd', ...more }] });
const capacityOf = (requestPolicy: JsonObject) =>
  deviceOf({ allowMultipleAllocations: true, capacity: { m: { value: '10', requestPolicy } } });

it('API-923: a ResourceClaim gets defaults for allocationMode, count and tolerations', () => {
  const tolerations = [{ key: 'x' }];
  const { object, errors } = create<ResourceClaim>(
    CLAIMS,
    claimOf({ requests: [gpu({ tolerations })] }),
  );
  expect(errors).toEqual([]);
  expect(object.spec.devices?.requests?.[0]?.exactly).toEqual({
    deviceClassName: 'gpu',
    allocationMode: 'ExactCount',
    count: 1,
    tolerations: [{ key: 'x', operator: 'Equal' }],
  });
});

it('API-923: device taints get timeAdded, and fields behind disabled feature gates are dropped', () => {
  const taints = [{ key: 'broken', effect: 'NoSchedule' }];
  const attributes = { a: { int: 0, ints: [1] } };
  const { object, errors } = create<ResourceSlice>(SLICES, deviceOf({ taints, attributes }));
  expect(errors).toEqual([]);
  expect(object.spec.devices).toEqual([
    { name: 'd', attributes: { a: { int: 0 } }, taints: [{ ...taints[0], timeAdded: NOW }] },
  ]);
});

const ONE_OF = 'exactly one of `exactly` or `firstAvailable` is required';
const PER_DEVICE = 'when `perDeviceNodeSelection` is set to true in the ResourceSlice spec';

it.each<[string, JsonObject, string[]]>([
  [CLAIMS, claimOf({ requests: [{ name: 'a' }] }), [`[0]: Required value: ${ONE_OF}`]],
  [
    CLAIMS,
    claimOf({ requests: [gpu({ allocationMode: 'All', count: 2 }), gpu({ count: -1 })] }),
    [
      "[0].exactly.count: Invalid value: 2: must not be specified when allocationMode is 'All'",
      '[1].exactly.count: Invalid value: -1: must be greater than zero',
      '[1]: Duplicate value: "gpu"',
    ],
  ],
])(
  'API-314: a new %s with the device requests %j gets the expected validation errors',
  (kind, body, errors) => {
    const prefix = 'spec.devices.requests';
    expect(create(kind, body).errors).toEqual(errors.map((error) => prefix + error));
  },
);

it.each<[string, JsonObject, string[]]>([
  [
    CLAIMS,
    claimOf({ requests: [gpu()], config: [{ requests: ['gpu/x'] }] }),
    [
      'spec.devices.config[0].requests[0]: Invalid value: "gpu/x": must be the name of a request ' +
        "in the claim or the name of a request and a subrequest separated by '/'",
      'spec.devices.config[0].opaque: Required value',
    ],
  ],
  [
    CLAIMS,
    claimOf({ constraints: [{ matchAttribute: 'model' }] }),
    [
      'spec.devices.constraints[0].matchAttribute: Invalid value: "model": a fully qualified ' +
        'name must be a domain and a name separated by a slash',
    ],
  ],
  [
    TEMPLATES,
    { spec: { metadata: { name: 'x' }, spec: {} } },
    ['spec.metadata.name: Forbidden: cannot be set'],
  ],
  [
    CLASSES,
    { spec: { extendedResourceName: 'cpu', selectors: [{}] } },
    [
      'spec.selectors[0].cel: Required value',
      'spec.extendedResourceName: Invalid value: "cpu": must be a valid extended resource name',
    ],
  ],
  [
    SLICES,
    sliceOf({ allNodes: true }),
    [
      'spec: Invalid value: "{`nodeName`, `allNodes`}": exactly one of `nodeName`, ' +
        '`nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required, but multiple fields ' +
        'are set',
    ],
  ],
  [
    SLICES,
    sliceOf({ nodeName: null, perDeviceNodeSelection: true, devices: [{ name: 'd' }] }),
    [
      'spec.devices[0]: Required value: exactly one of `nodeName`, `nodeSelector`, or `allNodes` ' +
        `is required ${PER_DEVICE}`,
    ],
  ],
  [
    SLICES,
    deviceOf({ attributes: { a: {}, b: { version: '1.2' } } }),
    [
      'spec.devices[0].attributes[a]: Invalid value: "": exactly one value must be specified',
      'spec.devices[0].attributes[b].version: Invalid value: "1.2": ' +
        'must be a string compatible with semver.org spec 2.0.0',
    ],
  ],
  [
    SLICES,
    deviceOf({ bindingConditions: ['a'] }),
    [
      'spec.devices[0].bindingFailureConditions: Invalid value: null: bindingFailureConditions ' +
        'are required to use bindingConditions',
    ],
  ],
])(
  'API-314: creating an object of %s with %j returns the expected validation errors',
  (kind, body, errors) => {
    expect(create(kind, body).errors).toEqual(errors);
  },
);

it.each<[JsonObject, string[]]>([
  [{ default: '1', validValues: ['1', '2'] }, []],
  [{ validValues: ['1'] }, ['default: Required value: required when validValues is defined']],
  [
    { default: '3', validValues: ['2', '1'] },
    [
      'validValues[1]: Invalid value: "1": values must be sorted in ascending order',
      'validValues: Invalid value: "3": default value is not valid according to the requestPolicy',
    ],
  ],
  [{ default: '4', validRange: { min: '2', max: '8', step: '2' } }, []],
  [
    { default: '5', validRange: { min: '2', max: '20', step: '2' } },
    [
      'validRange.max: Invalid value: "20": max is larger than capacity value: 10',
      'validRange.step: Invalid value: "5": value is not a multiple of a given step (2) from (2)',
    ],
  ],
])(
  'API-314: a shared device with the requestPolicy %j gets the expected validation errors',
  (policy, errors) => {
    const prefix = 'spec.devices[0].capacity[m].requestPolicy.';
    expect(create(SLICES, capacityOf(policy)).errors).toEqual(
      errors.map((error) => prefix + error),
    );
  },
);

describe('the status of a ResourceClaim', () => {
  const device = { driver: 'x.com', pool: 'p', device: 'd' };
  const allocation = { devices: { results: [{ request: 'gpu', ...device }] } };
  const body = claimOf({ requests: [gpu()] });
  const write = (status: NonNullable<ResourceClaim['status']>, before = {}) =>
    update<ResourceClaim>(CLAIMS, body, (claim) => (claim.status = status), {
      subresource: 'status',
      old: (claim) => (claim.status = before),
    });

  it('API-314: may list only allocated devices, and has reservedFor only with an allocation', () => {
    expect(write({ allocation, devices: [device] }).errors).toEqual([]);
    const reservedFor = [{ resource: 'pods', name: 'x', uid: 'u' }];
    expect(write({ reservedFor, devices: [device] }).errors).toEqual([
      'status.devices[0]: Invalid value: {"Driver":"x.com","Pool":"p","Device":"d","ShareID":""}: ' +
        'must be an allocated device in the claim',
      'status.reservedFor: Forbidden: may not be specified when `allocated` is not set',
    ]);
  });

  it('API-314: has an immutable allocation, whose removal also clears the device statuses', () => {
    const before = { allocation, devices: [device] };
    const changed = write({ allocation: { devices: {} } }, before);
    expect(changed.errors).toEqual([
      expect.stringMatching(/^status\.allocation: .*: field is immutable$/),
    ]);
    expect(write({ devices: [device] }, before).object.status).toEqual({});
  });
});
