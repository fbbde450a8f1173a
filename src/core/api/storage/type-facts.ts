// Upstream type metadata for storage.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const storageTypeFacts: GroupFacts = {
  models: [
    'V1StorageClass',
    'V1VolumeAttributesClass',
    'V1CSINode',
    'V1CSIDriver',
    'V1VolumeAttachment',
    'V1CSIStorageCapacity',
  ],
  types: {
    CSIDriver: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    CSIDriverSpec: {
      numbers:
        'attachRequired podInfoOnMount volumeLifecycleModes storageCapacity fsGroupPolicy tokenRequests requiresRepublish seLinuxMount nodeAllocatableUpdatePeriodSeconds serviceAccountTokenInSecrets preventPodSchedulingIfMissing',
      fields: {
        attachRequired: { pointer: true },
        podInfoOnMount: { pointer: true },
        volumeLifecycleModes: { goType: 'VolumeLifecycleMode', listType: 'set' },
        storageCapacity: { pointer: true },
        fsGroupPolicy: { goType: 'FSGroupPolicy', pointer: true },
        requiresRepublish: { pointer: true },
        seLinuxMount: { pointer: true },
        nodeAllocatableUpdatePeriodSeconds: { pointer: true },
        serviceAccountTokenInSecrets: { pointer: true },
        preventPodSchedulingIfMissing: { pointer: true },
      },
    },
    CSINode: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    CSINodeDriver: {
      numbers: 'name nodeID topologyKeys allocatable',
      fields: {
        topologyKeys: { always: null },
      },
    },
    CSINodeSpec: {
      numbers: 'drivers',
      fields: {
        drivers: {
          always: null,
          patchStrategy: 'merge',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
      },
    },
    CSIStorageCapacity: {
      numbers: 'metadata nodeTopology storageClassName capacity maximumVolumeSize',
      fields: {
        capacity: { quantity: true, pointer: true },
        maximumVolumeSize: { quantity: true, pointer: true },
      },
    },
    StorageClass: {
      numbers:
        'metadata provisioner parameters reclaimPolicy mountOptions allowVolumeExpansion volumeBindingMode allowedTopologies',
      fields: {
        reclaimPolicy: {
          goType: 'PersistentVolumeReclaimPolicy',
          pointer: true,
          enum: ['Delete', 'Recycle', 'Retain'],
        },
        allowVolumeExpansion: { pointer: true },
        volumeBindingMode: {
          goType: 'VolumeBindingMode',
          pointer: true,
          enum: ['Immediate', 'WaitForFirstConsumer'],
        },
      },
    },
    StorageV1TokenRequest: {
      numbers: 'audience expirationSeconds',
      goName: 'TokenRequest',
      fields: {
        expirationSeconds: { pointer: true },
      },
    },
    TopologySelectorLabelRequirement: { numbers: 'key values' },
    TopologySelectorTerm: { numbers: 'matchLabelExpressions', structType: 'atomic' },
    VolumeAttachment: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    VolumeAttachmentSource: {
      numbers: 'persistentVolumeName inlineVolumeSpec',
      fields: {
        persistentVolumeName: { pointer: true },
      },
    },
    VolumeAttachmentSpec: {
      numbers: 'attacher source nodeName',
      fields: {
        source: { always: {} },
      },
    },
    VolumeAttachmentStatus: { numbers: 'attached attachmentMetadata attachError detachError' },
    VolumeAttributesClass: { numbers: 'metadata driverName parameters' },
    VolumeError: {
      numbers: 'time message errorCode',
      fields: {
        errorCode: { pointer: true },
      },
    },
    VolumeNodeResources: {
      numbers: 'count',
      fields: {
        count: { pointer: true },
      },
    },
  },
};
