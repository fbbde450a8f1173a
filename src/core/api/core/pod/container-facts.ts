// Upstream type metadata for containers that the client package lacks.
import type { GroupFacts } from '../../group-facts.ts';
import { LINUX_SIGNALS } from './stop-signals.ts';

const APP_ARMOR_PROFILE_TYPES = ['Localhost', 'RuntimeDefault', 'Unconfined'];
const PULL_POLICIES = ['Always', 'IfNotPresent', 'Never'];
const TERMINATION_MESSAGE_POLICIES = ['FallbackToLogsOnError', 'File'];

export const containerTypeFacts: GroupFacts = {
  models: [],
  types: {
    AppArmorProfile: {
      numbers: 'type localhostProfile',
      fields: {
        type: { goType: 'AppArmorProfileType', enum: APP_ARMOR_PROFILE_TYPES },
        localhostProfile: { pointer: true },
      },
    },
    Capabilities: {
      numbers: 'add drop',
      fields: {
        add: { goType: 'Capability' },
        drop: { goType: 'Capability' },
      },
    },
    ConfigMapEnvSource: {
      numbers: 'name=1.1 optional=2',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    ConfigMapKeySelector: {
      numbers: 'name=1.1 key=2 optional',
      structType: 'atomic',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    Container: {
      numbers:
        'name image command args workingDir ports env resources volumeMounts livenessProbe readinessProbe lifecycle terminationMessagePath imagePullPolicy securityContext stdin stdinOnce tty envFrom terminationMessagePolicy volumeDevices startupProbe resizePolicy restartPolicy restartPolicyRules',
      fields: {
        ports: {
          patchStrategy: 'merge',
          patchMergeKey: 'containerPort',
          listMapKeys: ['containerPort', 'protocol'],
          keyDefaults: { protocol: 'TCP' },
        },
        env: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        resources: { always: {} },
        volumeMounts: {
          patchStrategy: 'merge',
          patchMergeKey: 'mountPath',
          listMapKeys: ['mountPath'],
        },
        imagePullPolicy: { goType: 'PullPolicy', enum: PULL_POLICIES },
        terminationMessagePolicy: {
          goType: 'TerminationMessagePolicy',
          enum: TERMINATION_MESSAGE_POLICIES,
        },
        volumeDevices: {
          patchStrategy: 'merge',
          patchMergeKey: 'devicePath',
          listMapKeys: ['devicePath'],
        },
        restartPolicy: { goType: 'ContainerRestartPolicy', pointer: true },
      },
    },
    ContainerPort: {
      numbers: 'name hostPort containerPort protocol hostIP',
      fields: {
        protocol: { goType: 'Protocol', enum: ['SCTP', 'TCP', 'UDP'], default: 'TCP' },
      },
    },
    ContainerResizePolicy: {
      numbers: 'resourceName restartPolicy',
      fields: {
        resourceName: { goType: 'ResourceName' },
        restartPolicy: { goType: 'ResourceResizeRestartPolicy' },
      },
    },
    ContainerRestartRule: {
      numbers: 'action exitCodes',
      fields: {
        action: { goType: 'ContainerRestartRuleAction', noDefault: true },
      },
    },
    ContainerRestartRuleOnExitCodes: {
      numbers: 'operator values',
      fields: {
        operator: { goType: 'ContainerRestartRuleOnExitCodesOperator', noDefault: true },
        values: { listType: 'set' },
      },
    },
    ContainerState: { numbers: 'waiting running terminated' },
    ContainerStateRunning: {
      numbers: 'startedAt',
      fields: {
        startedAt: { always: null },
      },
    },
    ContainerStateTerminated: {
      numbers: 'exitCode signal reason message startedAt finishedAt containerID',
      fields: {
        finishedAt: { always: null },
        startedAt: { always: null },
      },
    },
    ContainerStateWaiting: { numbers: 'reason message' },
    ContainerStatus: {
      numbers:
        'name state lastState ready restartCount image imageID containerID started allocatedResources resources volumeMounts user allocatedResourcesStatus stopSignal',
      fields: {
        lastState: { always: {} },
        state: { always: {} },
        started: { pointer: true },
        allocatedResources: { goWhole: 'ResourceList', quantity: true },
        volumeMounts: {
          patchStrategy: 'merge',
          patchMergeKey: 'mountPath',
          listMapKeys: ['mountPath'],
        },
        allocatedResourcesStatus: {
          patchStrategy: 'merge',
          patchMergeKey: 'name',
          listMapKeys: ['name'],
        },
        stopSignal: { goType: 'Signal', pointer: true, enum: LINUX_SIGNALS },
      },
    },
    ContainerUser: { numbers: 'linux' },
    CoreV1ResourceClaim: { numbers: 'name request', goName: 'ResourceClaim' },
    EnvFromSource: { numbers: 'prefix configMapRef secretRef' },
    EnvVar: { numbers: 'name value valueFrom' },
    EnvVarSource: { numbers: 'fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef' },
    EphemeralContainer: {
      numbers:
        'name=1.1 image command args workingDir ports env resources volumeMounts livenessProbe readinessProbe lifecycle terminationMessagePath imagePullPolicy securityContext stdin stdinOnce tty envFrom terminationMessagePolicy volumeDevices startupProbe resizePolicy restartPolicy restartPolicyRules targetContainerName=2',
      embeds: { struct: 'EphemeralContainerCommon', except: ['targetContainerName'] },
      fields: {
        ports: {
          patchStrategy: 'merge',
          patchMergeKey: 'containerPort',
          listMapKeys: ['containerPort', 'protocol'],
          keyDefaults: { protocol: 'TCP' },
        },
        env: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        resources: { always: {} },
        volumeMounts: {
          patchStrategy: 'merge',
          patchMergeKey: 'mountPath',
          listMapKeys: ['mountPath'],
        },
        imagePullPolicy: { goType: 'PullPolicy', enum: PULL_POLICIES },
        terminationMessagePolicy: {
          goType: 'TerminationMessagePolicy',
          enum: TERMINATION_MESSAGE_POLICIES,
        },
        volumeDevices: {
          patchStrategy: 'merge',
          patchMergeKey: 'devicePath',
          listMapKeys: ['devicePath'],
        },
        restartPolicy: { goType: 'ContainerRestartPolicy', pointer: true },
      },
    },
    ExecAction: { numbers: 'command' },
    FileKeySelector: {
      numbers: 'volumeName path key optional',
      structType: 'atomic',
      fields: {
        optional: { pointer: true, default: false },
      },
    },
    GRPCAction: {
      numbers: 'port service',
      fields: {
        service: { pointer: true, default: '' },
      },
    },
    HTTPGetAction: {
      numbers: 'path port host scheme httpHeaders',
      fields: {
        scheme: { goType: 'URIScheme', enum: ['HTTP', 'HTTPS'] },
      },
    },
    HTTPHeader: { numbers: 'name value' },
    ImageVolumeStatus: {
      numbers: 'imageRef',
      fields: {
        imageRef: { noDefault: true },
      },
    },
    Lifecycle: {
      numbers: 'postStart preStop stopSignal',
      fields: {
        stopSignal: { goType: 'Signal', pointer: true, enum: LINUX_SIGNALS },
      },
    },
    LifecycleHandler: { numbers: 'exec httpGet tcpSocket sleep' },
    LinuxContainerUser: { numbers: 'uid gid supplementalGroups' },
    Probe: {
      numbers:
        'exec=1.1 httpGet tcpSocket grpc initialDelaySeconds=2 timeoutSeconds periodSeconds successThreshold failureThreshold terminationGracePeriodSeconds',
      embeds: { struct: 'ProbeHandler', only: ['exec', 'grpc', 'httpGet', 'tcpSocket'] },
      fields: {
        terminationGracePeriodSeconds: { pointer: true },
      },
    },
    ResourceHealth: {
      numbers: 'resourceID health message=6',
      fields: {
        resourceID: { goType: 'ResourceID' },
        health: { goType: 'ResourceHealthStatus' },
        message: { pointer: true },
      },
    },
    ResourceRequirements: {
      numbers: 'limits requests claims',
      fields: {
        limits: { goWhole: 'ResourceList', quantity: true },
        requests: { goWhole: 'ResourceList', quantity: true },
        claims: { listMapKeys: ['name'] },
      },
    },
    ResourceStatus: {
      numbers: 'name resources',
      fields: {
        name: { goType: 'ResourceName' },
        resources: { listMapKeys: ['resourceID'] },
      },
    },
    SELinuxOptions: { numbers: 'user role type level' },
    SeccompProfile: {
      numbers: 'type localhostProfile',
      fields: {
        type: { goType: 'SeccompProfileType', enum: APP_ARMOR_PROFILE_TYPES },
        localhostProfile: { pointer: true },
      },
    },
    SecretEnvSource: {
      numbers: 'name=1.1 optional=2',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    SecretKeySelector: {
      numbers: 'name=1.1 key=2 optional',
      structType: 'atomic',
      embeds: { struct: 'LocalObjectReference', only: ['name'] },
      fields: {
        name: { default: '' },
        optional: { pointer: true },
      },
    },
    SecurityContext: {
      numbers:
        'capabilities privileged seLinuxOptions runAsUser runAsNonRoot readOnlyRootFilesystem allowPrivilegeEscalation runAsGroup procMount windowsOptions seccompProfile appArmorProfile',
      fields: {
        privileged: { pointer: true },
        runAsUser: { pointer: true },
        runAsNonRoot: { pointer: true },
        readOnlyRootFilesystem: { pointer: true },
        allowPrivilegeEscalation: { pointer: true },
        runAsGroup: { pointer: true },
        procMount: { goType: 'ProcMountType', pointer: true, enum: ['Default', 'Unmasked'] },
      },
    },
    SleepAction: { numbers: 'seconds' },
    TCPSocketAction: { numbers: 'port host' },
    VolumeDevice: { numbers: 'name devicePath' },
    VolumeMount: {
      numbers: 'name readOnly mountPath subPath mountPropagation subPathExpr recursiveReadOnly',
      fields: {
        mountPropagation: {
          goType: 'MountPropagationMode',
          pointer: true,
          enum: ['Bidirectional', 'HostToContainer', 'None'],
        },
        recursiveReadOnly: { goType: 'RecursiveReadOnlyMode', pointer: true },
      },
    },
    VolumeMountStatus: {
      numbers: 'name mountPath readOnly recursiveReadOnly volumeStatus',
      fields: {
        recursiveReadOnly: { goType: 'RecursiveReadOnlyMode', pointer: true },
      },
    },
    VolumeStatus: { numbers: 'image' },
    WindowsSecurityContextOptions: {
      numbers: 'gmsaCredentialSpecName gmsaCredentialSpec runAsUserName hostProcess',
      fields: {
        gmsaCredentialSpecName: { pointer: true },
        gmsaCredentialSpec: { pointer: true },
        runAsUserName: { pointer: true },
        hostProcess: { pointer: true },
      },
    },
  },
};
