// Upstream type metadata for resource.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

const DEVICE_TAINT_EFFECTS = ['NoExecute', 'NoSchedule', 'None'];

export const resourceTypeFacts: GroupFacts = {
  models: [
    'V1DeviceClass',
    'ResourceV1ResourceClaim',
    'V1ResourceClaimTemplate',
    'V1ResourceSlice',
  ],
  types: {
    AllocatedDeviceStatus: {
      numbers: 'driver pool device conditions data networkData shareID',
      fields: {
        conditions: { always: null, listMapKeys: ['type'] },
        shareID: { pointer: true },
      },
    },
    AllocationResult: {
      numbers: 'devices nodeSelector=3 allocationTimestamp=5',
      fields: {
        devices: { always: {} },
      },
    },
    CELDeviceSelector: { numbers: 'expression' },
    CapacityRequestPolicy: {
      numbers: 'default validValues=3 validRange',
      fields: {
        default: { quantity: true, always: null },
        validValues: { quantity: true },
      },
    },
    CapacityRequestPolicyRange: {
      numbers: 'min max step',
      fields: {
        min: { quantity: true, always: null, noDefault: true },
        max: { quantity: true },
        step: { quantity: true },
      },
    },
    CapacityRequirements: {
      numbers: 'requests',
      fields: {
        requests: { goWhole: 'map[v1.QualifiedName]resource.Quantity', quantity: true },
      },
    },
    Counter: {
      numbers: 'value',
      fields: {
        value: { quantity: true, always: '0', noDefault: true },
      },
    },
    CounterSet: { numbers: 'name counters' },
    Device: {
      numbers:
        'name attributes capacity consumesCounters nodeName nodeSelector allNodes taints bindsToNode bindingConditions bindingFailureConditions allowMultipleAllocations nodeAllocatableResourceMappings',
      fields: {
        attributes: { goWhole: 'map[v1.QualifiedName]v1.DeviceAttribute' },
        capacity: { goWhole: 'map[v1.QualifiedName]v1.DeviceCapacity' },
        nodeName: { pointer: true },
        allNodes: { pointer: true },
        bindsToNode: { pointer: true },
        allowMultipleAllocations: { pointer: true },
      },
    },
    DeviceAllocationConfiguration: {
      numbers: 'source requests opaque=3.1',
      embeds: { struct: 'DeviceConfiguration', only: ['opaque'] },
      fields: {
        source: { goType: 'AllocationConfigSource', enum: ['FromClaim', 'FromClass'] },
      },
    },
    DeviceAllocationResult: { numbers: 'results config' },
    DeviceAttribute: {
      numbers: 'int=2 bool string version ints bools strings versions',
      fields: {
        int: { pointer: true },
        bool: { pointer: true },
        string: { pointer: true },
        version: { pointer: true },
      },
    },
    DeviceCapacity: {
      numbers: 'value requestPolicy',
      fields: {
        value: { quantity: true, always: '0', noDefault: true },
      },
    },
    DeviceClaim: {
      numbers: 'requests constraints config',
      fields: {
        requests: { always: null },
      },
    },
    DeviceClaimConfiguration: {
      numbers: 'requests opaque=2.1',
      embeds: { struct: 'DeviceConfiguration', only: ['opaque'] },
    },
    DeviceClass: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    DeviceClassConfiguration: {
      numbers: 'opaque=1.1',
      embeds: { struct: 'DeviceConfiguration', only: ['opaque'] },
    },
    DeviceClassSpec: {
      numbers: 'selectors config extendedResourceName=4',
      fields: {
        extendedResourceName: { pointer: true },
      },
    },
    DeviceConstraint: {
      numbers: 'requests matchAttribute distinctAttribute',
      fields: {
        matchAttribute: { goType: 'FullyQualifiedName', pointer: true },
        distinctAttribute: { goType: 'FullyQualifiedName', pointer: true },
      },
    },
    DeviceCounterConsumption: { numbers: 'counterSet counters' },
    DeviceRequest: { numbers: 'name exactly firstAvailable' },
    DeviceRequestAllocationResult: {
      numbers:
        'request driver pool device adminAccess tolerations bindingConditions bindingFailureConditions shareID consumedCapacity',
      fields: {
        adminAccess: { pointer: true },
        shareID: { goType: 'types.UID', pointer: true },
        consumedCapacity: { goWhole: 'map[v1.QualifiedName]resource.Quantity', quantity: true },
      },
    },
    DeviceSelector: { numbers: 'cel' },
    DeviceSubRequest: {
      numbers: 'name deviceClassName selectors allocationMode count tolerations capacity',
      fields: {
        allocationMode: { goType: 'DeviceAllocationMode', enum: ['All', 'ExactCount'] },
      },
    },
    DeviceTaint: {
      numbers: 'key value effect timeAdded',
      fields: {
        effect: { goType: 'DeviceTaintEffect', enum: DEVICE_TAINT_EFFECTS },
      },
    },
    DeviceToleration: {
      numbers: 'key operator value effect tolerationSeconds',
      fields: {
        operator: {
          goType: 'DeviceTolerationOperator',
          enum: ['Equal', 'Exists'],
          default: 'Equal',
        },
        effect: { goType: 'DeviceTaintEffect', enum: DEVICE_TAINT_EFFECTS },
        tolerationSeconds: { pointer: true },
      },
    },
    ExactDeviceRequest: {
      numbers: 'deviceClassName selectors allocationMode count adminAccess tolerations capacity',
      fields: {
        allocationMode: { goType: 'DeviceAllocationMode', enum: ['All', 'ExactCount'] },
        adminAccess: { pointer: true },
      },
    },
    NetworkDeviceData: { numbers: 'interfaceName ips hardwareAddress' },
    NodeAllocatableResourceMapping: {
      numbers: 'capacityKey allocationMultiplier',
      fields: {
        capacityKey: { pointer: true },
        allocationMultiplier: { quantity: true },
      },
    },
    OpaqueDeviceConfiguration: { numbers: 'driver parameters' },
    ResourceClaim: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ResourceClaimConsumerReference: {
      numbers: 'apiGroup resource=3 name uid',
      fields: {
        uid: { goType: 'types.UID' },
      },
    },
    ResourceClaimSpec: {
      numbers: 'devices',
      fields: {
        devices: { always: {} },
      },
    },
    ResourceClaimStatus: {
      numbers: 'allocation reservedFor devices=4',
      fields: {
        reservedFor: { patchStrategy: 'merge', patchMergeKey: 'uid', listMapKeys: ['uid'] },
        devices: { listMapKeys: ['driver', 'device', 'pool', 'shareID'] },
      },
    },
    ResourceClaimTemplate: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    ResourceClaimTemplateSpec: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
        metadata: { always: {} },
      },
    },
    ResourcePool: { numbers: 'name generation resourceSliceCount' },
    ResourceSlice: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    ResourceSliceSpec: {
      numbers:
        'driver pool nodeName nodeSelector allNodes devices perDeviceNodeSelection sharedCounters',
      fields: {
        pool: { always: {} },
        nodeName: { pointer: true },
        allNodes: { pointer: true },
        perDeviceNodeSelection: { pointer: true },
      },
    },
  },
};
