// Upstream type metadata for volumes and claims that the client package lacks.
import type { GroupFacts } from '../../group-facts.ts';

const PERSISTENT_VOLUME_ACCESS_MODES = [
  'ReadOnlyMany',
  'ReadWriteMany',
  'ReadWriteOnce',
  'ReadWriteOncePod',
];

export const volumeTypeFacts: GroupFacts = {
  models: ['V1PersistentVolume', 'V1PersistentVolumeClaim'],
  types: {
    AWSElasticBlockStoreVolumeSource: { numbers: 'volumeID fsType partition readOnly' },
    AzureDiskVolumeSource: {
      numbers: 'diskName diskURI cachingMode fsType readOnly kind',
      fields: {
        cachingMode: {
          goType: 'AzureDataDiskCachingMode',
          pointer: true,
          enum: ['None', 'ReadOnly', 'ReadWrite'],
          default: 'ReadWrite',
        },
        fsType: { pointer: true, default: 'ext4' },
        readOnly: { pointer: true, default: false },
        kind: {
          goType: 'AzureDataDiskKind',
          pointer: true,
          enum: ['Dedicated', 'Managed', 'Shared'],
          default: 'Shared',
        },
      },
    },
    AzureFilePersistentVolumeSource: {
      numbers: 'secretName shareName readOnly secretNamespace',
      fields: {
        secretNamespace: { pointer: true },
      },
    },
    AzureFileVolumeSource: { numbers: 'secretName shareName readOnly' },
    CSIPersistentVolumeSource: {
      numbers:
        'driver volumeHandle readOnly fsType volumeAttributes controllerPublishSecretRef nodeStageSecretRef nodePublishSecretRef controllerExpandSecretRef nodeExpandSecretRef',
    },
    CSIVolumeSource: {
      numbers: 'driver readOnly fsType volumeAttributes nodePublishSecretRef',
      fields: {
        readOnly: { pointer: true },
        fsType: { pointer: true },
      },
    },
    CephFSPersistentVolumeSource: { numbers: 'monitors path user secretFile secretRef readOnly' },
    CephFSVolumeSource: { numbers: 'monitors path user secretFile secretRef readOnly' },
    CinderPersistentVolumeSource: { numbers: 'volumeID fsType readOnly secretRef' },
    CinderVolumeSource: { numbers: 'volumeID fsType readOnly secretRef' },
    ClusterTrustBundleProjection: {
      numbers: 'name signerName labelSelector path optional',
      fields: {
        name: { pointer: true },
        signerName: { pointer: true },
        optional: { pointer: true },
      },
    },
    ConfigMapProjection: {
      numbers: 'name=1.1 items=2 optional=4',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    ConfigMapVolumeSource: {
      numbers: 'name=1.1 items=2 defaultMode optional',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        defaultMode: { pointer: true },
        optional: { pointer: true },
      },
    },
    DownwardAPIProjection: { numbers: 'items' },
    DownwardAPIVolumeFile: {
      numbers: 'path fieldRef resourceFieldRef mode',
      fields: {
        mode: { pointer: true },
      },
    },
    DownwardAPIVolumeSource: {
      numbers: 'items defaultMode',
      fields: {
        defaultMode: { pointer: true },
      },
    },
    EmptyDirVolumeSource: {
      numbers: 'medium sizeLimit',
      fields: {
        medium: { goType: 'StorageMedium' },
        sizeLimit: { quantity: true, pointer: true },
      },
    },
    EphemeralVolumeSource: { numbers: 'volumeClaimTemplate' },
    FCVolumeSource: {
      numbers: 'targetWWNs lun fsType readOnly wwids',
      fields: {
        lun: { pointer: true },
      },
    },
    FlexPersistentVolumeSource: { numbers: 'driver fsType secretRef readOnly options' },
    FlexVolumeSource: { numbers: 'driver fsType secretRef readOnly options' },
    FlockerVolumeSource: { numbers: 'datasetName datasetUUID' },
    GCEPersistentDiskVolumeSource: { numbers: 'pdName fsType partition readOnly' },
    GitRepoVolumeSource: { numbers: 'repository revision directory' },
    GlusterfsPersistentVolumeSource: {
      numbers: 'endpoints path readOnly endpointsNamespace',
      fields: {
        endpointsNamespace: { pointer: true },
      },
    },
    GlusterfsVolumeSource: { numbers: 'endpoints path readOnly' },
    HostPathVolumeSource: {
      numbers: 'path type',
      fields: {
        type: {
          goType: 'HostPathType',
          pointer: true,
          enum: [
            '',
            'BlockDevice',
            'CharDevice',
            'Directory',
            'DirectoryOrCreate',
            'File',
            'FileOrCreate',
            'Socket',
          ],
        },
      },
    },
    ISCSIPersistentVolumeSource: {
      numbers:
        'targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery secretRef=10 chapAuthSession initiatorName',
      fields: {
        iscsiInterface: { default: 'default' },
        initiatorName: { pointer: true },
      },
    },
    ISCSIVolumeSource: {
      numbers:
        'targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery secretRef=10 chapAuthSession initiatorName',
      fields: {
        iscsiInterface: { default: 'default' },
        initiatorName: { pointer: true },
      },
    },
    ImageVolumeSource: {
      numbers: 'reference pullPolicy',
      fields: {
        pullPolicy: { goType: 'PullPolicy', enum: ['Always', 'IfNotPresent', 'Never'] },
      },
    },
    KeyToPath: {
      numbers: 'key path mode',
      fields: {
        mode: { pointer: true },
      },
    },
    LocalObjectReference: {
      numbers: 'name',
      structType: 'atomic',
      fields: {
        name: { default: '' },
      },
    },
    LocalVolumeSource: {
      numbers: 'path fsType',
      fields: {
        fsType: { pointer: true },
      },
    },
    ModifyVolumeStatus: {
      numbers: 'targetVolumeAttributesClassName status',
      fields: {
        status: {
          goType: 'PersistentVolumeClaimModifyVolumeStatus',
          enum: ['InProgress', 'Infeasible', 'Pending'],
        },
      },
    },
    NFSVolumeSource: { numbers: 'server path readOnly' },
    NodeSelector: { numbers: 'nodeSelectorTerms', structType: 'atomic' },
    NodeSelectorRequirement: {
      numbers: 'key operator values',
      fields: {
        operator: {
          goType: 'NodeSelectorOperator',
          enum: ['DoesNotExist', 'Exists', 'Gt', 'In', 'Lt', 'NotIn'],
        },
      },
    },
    NodeSelectorTerm: { numbers: 'matchExpressions matchFields', structType: 'atomic' },
    ObjectFieldSelector: { numbers: 'apiVersion fieldPath', structType: 'atomic' },
    ObjectReference: {
      numbers: 'kind namespace name uid apiVersion resourceVersion fieldPath',
      structType: 'atomic',
      fields: {
        uid: { goType: 'types.UID' },
      },
    },
    PersistentVolume: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    PersistentVolumeClaim: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    PersistentVolumeClaimCondition: {
      numbers: 'type status lastProbeTime lastTransitionTime reason message',
      fields: {
        type: { goType: 'PersistentVolumeClaimConditionType' },
        status: { goType: 'ConditionStatus' },
        lastProbeTime: { always: null },
        lastTransitionTime: { always: null },
      },
    },
    PersistentVolumeClaimSpec: {
      numbers:
        'accessModes resources volumeName selector storageClassName volumeMode dataSource dataSourceRef volumeAttributesClassName',
      fields: {
        accessModes: { goType: 'PersistentVolumeAccessMode', enum: PERSISTENT_VOLUME_ACCESS_MODES },
        resources: { always: {} },
        storageClassName: { pointer: true },
        volumeMode: {
          goType: 'PersistentVolumeMode',
          pointer: true,
          enum: ['Block', 'Filesystem'],
        },
        volumeAttributesClassName: { pointer: true },
      },
    },
    PersistentVolumeClaimStatus: {
      numbers:
        'phase accessModes capacity conditions allocatedResources allocatedResourceStatuses=7 currentVolumeAttributesClassName modifyVolumeStatus',
      fields: {
        phase: { goType: 'PersistentVolumeClaimPhase', enum: ['Bound', 'Lost', 'Pending'] },
        accessModes: { goType: 'PersistentVolumeAccessMode', enum: PERSISTENT_VOLUME_ACCESS_MODES },
        capacity: { goWhole: 'ResourceList', quantity: true },
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type', listMapKeys: ['type'] },
        allocatedResources: { goWhole: 'ResourceList', quantity: true },
        allocatedResourceStatuses: {
          enum: [
            'ControllerResizeInProgress',
            'ControllerResizeInfeasible',
            'NodeResizeInProgress',
            'NodeResizeInfeasible',
            'NodeResizePending',
          ],
        },
        currentVolumeAttributesClassName: { pointer: true },
      },
    },
    PersistentVolumeClaimTemplate: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
        metadata: { always: {} },
      },
    },
    PersistentVolumeClaimVolumeSource: { numbers: 'claimName readOnly' },
    PersistentVolumeSpec: {
      numbers:
        'capacity gcePersistentDisk=2.1 awsElasticBlockStore hostPath glusterfs nfs rbd iscsi cinder cephfs fc flocker flexVolume azureFile vsphereVolume quobyte azureDisk photonPersistentDisk portworxVolume scaleIO local storageos csi accessModes=3 claimRef persistentVolumeReclaimPolicy storageClassName mountOptions volumeMode nodeAffinity volumeAttributesClassName',
      embeds: {
        struct: 'PersistentVolumeSource',
        except: [
          'accessModes',
          'capacity',
          'claimRef',
          'mountOptions',
          'nodeAffinity',
          'persistentVolumeReclaimPolicy',
          'storageClassName',
          'volumeAttributesClassName',
          'volumeMode',
        ],
      },
      fields: {
        capacity: { goWhole: 'ResourceList', quantity: true },
        accessModes: { goType: 'PersistentVolumeAccessMode', enum: PERSISTENT_VOLUME_ACCESS_MODES },
        claimRef: { structType: 'granular' },
        persistentVolumeReclaimPolicy: {
          goType: 'PersistentVolumeReclaimPolicy',
          enum: ['Delete', 'Recycle', 'Retain'],
        },
        volumeMode: {
          goType: 'PersistentVolumeMode',
          pointer: true,
          enum: ['Block', 'Filesystem'],
        },
        volumeAttributesClassName: { pointer: true },
      },
    },
    PersistentVolumeStatus: {
      numbers: 'phase message reason lastPhaseTransitionTime',
      fields: {
        phase: {
          goType: 'PersistentVolumePhase',
          enum: ['Available', 'Bound', 'Failed', 'Pending', 'Released'],
        },
      },
    },
    PhotonPersistentDiskVolumeSource: { numbers: 'pdID fsType' },
    PodCertificateProjection: {
      numbers:
        'signerName keyType maxExpirationSeconds credentialBundlePath keyPath certificateChainPath userAnnotations',
      fields: {
        signerName: { omitEmpty: true, noDefault: true },
        keyType: { omitEmpty: true, noDefault: true },
        maxExpirationSeconds: { pointer: true },
      },
    },
    PortworxVolumeSource: { numbers: 'volumeID fsType readOnly' },
    ProjectedVolumeSource: {
      numbers: 'sources defaultMode',
      fields: {
        sources: { always: null },
        defaultMode: { pointer: true },
      },
    },
    QuobyteVolumeSource: { numbers: 'registry volume readOnly user group tenant' },
    RBDPersistentVolumeSource: {
      numbers: 'monitors image fsType pool user keyring secretRef readOnly',
      fields: {
        pool: { default: 'rbd' },
        user: { default: 'admin' },
        keyring: { default: '/etc/ceph/keyring' },
      },
    },
    RBDVolumeSource: {
      numbers: 'monitors image fsType pool user keyring secretRef readOnly',
      fields: {
        pool: { default: 'rbd' },
        user: { default: 'admin' },
        keyring: { default: '/etc/ceph/keyring' },
      },
    },
    ResourceFieldSelector: {
      numbers: 'containerName resource divisor',
      structType: 'atomic',
      fields: {
        divisor: { quantity: true, always: '0', noDefault: true },
      },
    },
    ScaleIOPersistentVolumeSource: {
      numbers:
        'gateway system secretRef sslEnabled protectionDomain storagePool storageMode volumeName fsType readOnly',
      fields: {
        secretRef: { noDefault: true },
        storageMode: { default: 'ThinProvisioned' },
        fsType: { default: 'xfs' },
      },
    },
    ScaleIOVolumeSource: {
      numbers:
        'gateway system secretRef sslEnabled protectionDomain storagePool storageMode volumeName fsType readOnly',
      fields: {
        secretRef: { noDefault: true },
        storageMode: { default: 'ThinProvisioned' },
        fsType: { default: 'xfs' },
      },
    },
    SecretProjection: {
      numbers: 'name=1.1 items=2 optional=4',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    SecretReference: { numbers: 'name namespace', structType: 'atomic' },
    SecretVolumeSource: {
      numbers: 'secretName items defaultMode optional',
      fields: {
        defaultMode: { pointer: true },
        optional: { pointer: true },
      },
    },
    ServiceAccountTokenProjection: {
      numbers: 'audience expirationSeconds path',
      fields: {
        expirationSeconds: { pointer: true },
      },
    },
    StorageOSPersistentVolumeSource: {
      numbers: 'volumeName volumeNamespace fsType readOnly secretRef',
    },
    StorageOSVolumeSource: { numbers: 'volumeName volumeNamespace fsType readOnly secretRef' },
    TypedLocalObjectReference: {
      numbers: 'apiGroup kind name',
      structType: 'atomic',
      fields: {
        apiGroup: { pointer: true, always: null },
      },
    },
    TypedObjectReference: {
      numbers: 'apiGroup kind name namespace',
      fields: {
        apiGroup: { pointer: true, always: null },
        namespace: { pointer: true },
      },
    },
    Volume: {
      numbers:
        'name hostPath=2.1 emptyDir gcePersistentDisk awsElasticBlockStore gitRepo secret nfs iscsi glusterfs persistentVolumeClaim rbd flexVolume cinder cephfs flocker downwardAPI fc azureFile configMap vsphereVolume quobyte azureDisk photonPersistentDisk portworxVolume scaleIO projected storageos csi ephemeral image',
      embeds: { struct: 'VolumeSource', except: ['name'] },
    },
    VolumeNodeAffinity: { numbers: 'required' },
    VolumeProjection: {
      numbers: 'secret downwardAPI configMap serviceAccountToken clusterTrustBundle podCertificate',
    },
    VolumeResourceRequirements: {
      numbers: 'limits requests',
      fields: {
        limits: { goWhole: 'ResourceList', quantity: true },
        requests: { goWhole: 'ResourceList', quantity: true },
      },
    },
    VsphereVirtualDiskVolumeSource: {
      numbers: 'volumePath fsType storagePolicyName storagePolicyID',
    },
  },
};
