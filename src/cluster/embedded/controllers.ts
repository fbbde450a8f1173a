// Creates the controllers of the embedded cluster by name. Part of the composition root.
import { HOST_IMAGE } from '../../core/api/core/pod/host-programs.ts';
import type { PersistentVolume } from '../../core/api/generated/types.ts';
import type { RuleContext } from '../../core/api/kind-rules.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import {
  cronJobs,
  daemonSets,
  horizontalPodAutoscalers,
  jobs,
  replicationControllers,
  certificateSigningRequests,
  validatingPolicies,
} from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, persistentVolumes, replicaSets } from '../../core/api/resources.ts';
import { volumeGroupSnapshots } from '../../core/api/snapshot/group-snapshot-resources.ts';
import { isCloudDisk } from '../../core/api/storage/cloud-disk.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { inSequence, type Runnable } from '../../core/base/runnable.ts';
import type {
  ControllerContext,
  AggregatedApiResources,
} from '../../core/client/controller-context.ts';
import type { LinkedClusters } from '../../core/client/linked-clusters.ts';
import { loadWhenNeeded, type LoadTrigger } from '../../core/client/load-when-needed.ts';
import type { RunInPod } from '../../core/workload/run-hook.ts';
import { dividedSetsOverLinks } from '../../statefulset/controller/divided/over-links.ts';
import { plannerOptions } from '../../statefulset/controller/engine-options.ts';
import type { GuardProgram } from '../../statefulset/controller/plan/snapshot.ts';
import { ordinalSetKind } from '../../statefulset/controller/set-kind.ts';
import { createStatefulSetController } from '../../statefulset/controller/statefulset-controller.ts';
import type { MeasureVolumes } from '../../statefulset/controller/volumes/volume-watcher.ts';
import type { DiskAttacher } from '../controllers/attachdetach/disk-attacher.ts';
import { createCsrCleanerController } from '../controllers/certificates/cleaner-controller.ts';
import type { SignCertificate } from '../controllers/certificates/signing-controller.ts';
import { createClusterRoleAggregationController } from '../controllers/clusterroleaggregation/clusterroleaggregation-controller.ts';
import { createDisruptionController } from '../controllers/disruption/disruption-controller.ts';
import { createEndpointsController } from '../controllers/endpointslice/endpoints-controller.ts';
import { createEndpointSliceController } from '../controllers/endpointslice/endpointslice-controller.ts';
import { createEndpointSliceMirroringController } from '../controllers/endpointslicemirroring/endpointslicemirroring-controller.ts';
import { createEphemeralVolumeController } from '../controllers/ephemeralvolume/ephemeral-volume-controller.ts';
import { createGarbageCollector } from '../controllers/garbagecollector/garbagecollector-controller.ts';
import { createNamespaceController } from '../controllers/namespace/namespace-controller.ts';
import {
  createNodeLifecycleController,
  type NodeMonitorPeriods,
} from '../controllers/nodelifecycle/nodelifecycle-controller.ts';
import { createPersistentVolumeController } from '../controllers/persistentvolume/persistentvolume-controller.ts';
import type { VolumeBackend } from '../controllers/persistentvolume/volume-backend.ts';
import { createPodGcController } from '../controllers/podgc/podgc-controller.ts';
import { createResourceQuotaController } from '../controllers/resourcequota/resourcequota-controller.ts';
import { createRootCaController } from '../controllers/rootca/rootca-controller.ts';
import { createScheduler } from '../controllers/scheduler/scheduler.ts';
import { createServiceAccountController } from '../controllers/serviceaccount/serviceaccount-controller.ts';
import {
  createTokensController,
  type TokensControllerOptions,
} from '../controllers/serviceaccount/tokens-controller.ts';
import { createTaintEvictionController } from '../controllers/tainteviction/tainteviction-controller.ts';
import type { ServedTypes } from '../controllers/validatingadmissionpolicystatus/policy-status-controller.ts';
import { createAttributesClassProtectionController } from '../controllers/volumeprotection/attributes-class-protection-controller.ts';
import { createClaimProtectionController } from '../controllers/volumeprotection/claim-protection-controller.ts';
import { createVolumeProtectionController } from '../controllers/volumeprotection/volume-protection-controller.ts';
import type { SnapshotBackend } from '../controllers/volumesnapshot/snapshot-backend.ts';
import { createVolumeSnapshotController } from '../controllers/volumesnapshot/volumesnapshot-controller.ts';
import { createFaultController } from '../faults/breakage-controller.ts';
import type { FaultBackend } from '../faults/fault-backend.ts';
import { SEPARATELY_STARTED_CONTROLLERS, type OWN_CONTROLLERS } from './controller-names.ts';

export interface ControllerSettings extends Pick<RuleContext, 'featureGates' | 'emulatedVersion'> {
  /** The root CA certificate in PEM, which is published to all namespaces. */
  readonly rootCa: string;
  readonly signCertificate: SignCertificate;
  readonly issueToken: TokensControllerOptions['issueToken'];
  /** The absolute path of the directory that holds the volumes of the class `local`. */
  readonly volumesDirectory: string;
  readonly volumeBackend: VolumeBackend;
  readonly snapshotBackend?: SnapshotBackend | undefined;
  readonly nodeMonitor: NodeMonitorPeriods;
  /** Without a backend, faults cannot be injected. */
  readonly breakageBackend?: FaultBackend;
  /**
   * Takes a cloud disk away from all nodes except the one that it is attached to. Absent if no
   * embedded node runs that could still hold the disk.
   */
  readonly attachDisk?: DiskAttacher;
  /** Runs the hooks of OrdinalSets. Without it, hooks are unavailable. */
  readonly runInPod?: RunInPod;
  /**
   * Measures volume usage. If absent, the OrdinalSet controller asks the members of each set
   * instead.
   */
  readonly measureVolumes?: MeasureVolumes;
  /** The fencing sidecar. Without it, fencing is unavailable. */
  readonly guard?: GuardProgram | undefined;
  readonly servedTypes: ServedTypes;
  readonly remoteTypes: AggregatedApiResources;
  /** Access to linked clusters, if there is any. */
  readonly links?: LinkedClusters;
}

type Factory = (context: ControllerContext, settings: ControllerSettings) => Runnable;

/** Loads a controller lazily, when the first object of the resource appears. */
function whenNeeded<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  load: (settings: ControllerSettings) => ReturnType<LoadTrigger<T>['load']>,
): Factory {
  return (context, settings) => loadWhenNeeded({ resource, load: () => load(settings) }, context);
}

type Name = (typeof OWN_CONTROLLERS)[number];

const FACTORIES: Readonly<Record<Name, Factory>> = {
  scheduler: createScheduler,
  'persistentvolume-binder': (context, { volumesDirectory, volumeBackend }) =>
    createPersistentVolumeController(context, { volumesDirectory, backend: volumeBackend }),
  'persistentvolume-attach-detach': (context, { attachDisk }) => {
    const load = async () => {
      const module = await import('../controllers/attachdetach/attachdetach-controller.ts');
      return (parts: ControllerContext) => module.createAttachDetachController(parts, attachDisk);
    };
    const concerns = (volume: PersistentVolume) =>
      volume.spec?.csi !== undefined || isCloudDisk(volume);
    return loadWhenNeeded({ resource: persistentVolumes, concerns, load }, context);
  },
  volumesnapshot: (context, { snapshotBackend: backend }) =>
    backend ? createVolumeSnapshotController(context, { backend }) : inSequence([]),
  volumegroupsnapshot: (context, { snapshotBackend: backend }) => {
    if (!backend) return inSequence([]);
    const load = async () => {
      const module =
        await import('../controllers/volumesnapshot/volumegroupsnapshot-controller.ts');
      return (parts: ControllerContext) =>
        module.createVolumeGroupSnapshotController(parts, { backend });
    };
    return loadWhenNeeded({ resource: volumeGroupSnapshots, load }, context);
  },
  statefulset: (context, settings) =>
    createStatefulSetController(context, plannerOptions(settings)),
  ordinalset: (context, settings) => {
    const { guard, links } = settings;
    const loadDivided = links && dividedSetsOverLinks(links);
    const create = (own: ControllerContext) =>
      createStatefulSetController(
        own,
        { ...plannerOptions(settings), guard, copyImage: HOST_IMAGE, loadDivided },
        ordinalSetKind(settings, settings.runInPod, settings.measureVolumes),
      );
    return loadWhenNeeded({ resource: ordinalSets, load: async () => create }, context);
  },
  deployment: whenNeeded(deployments, async () => {
    const module = await import('../controllers/deployment/deployment-controller.ts');
    return module.createDeploymentController;
  }),
  replicaset: whenNeeded(replicaSets, async () => {
    const module = await import('../controllers/replicaset/replicaset-controller.ts');
    return module.createReplicaSetController;
  }),
  replicationcontroller: whenNeeded(replicationControllers, async () => {
    const module = await import('../controllers/replicaset/replicaset-controller.ts');
    return module.createReplicationController;
  }),
  job: whenNeeded(jobs, async () => {
    const module = await import('../controllers/job/job-controller.ts');
    return module.createJobController;
  }),
  'ttl-after-finished': whenNeeded(jobs, async () => {
    const module = await import('../controllers/ttlafterfinished/ttlafterfinished-controller.ts');
    return module.createTtlAfterFinishedController;
  }),
  cronjob: whenNeeded(cronJobs, async () => {
    const module = await import('../controllers/cronjob/cronjob-controller.ts');
    return module.createCronJobController;
  }),
  daemonset: whenNeeded(daemonSets, async () => {
    const module = await import('../controllers/daemonset/daemonset-controller.ts');
    return module.createDaemonSetController;
  }),
  'horizontal-pod-autoscaler': whenNeeded(horizontalPodAutoscalers, async () => {
    const module =
      await import('../controllers/horizontalpodautoscaler/horizontalpodautoscaler-controller.ts');
    return module.createHorizontalPodAutoscalerController;
  }),
  breakage: (context, { breakageBackend: backend }) =>
    backend ? createFaultController(context, { backend }) : inSequence([]),
  'ephemeral-volume': createEphemeralVolumeController,
  endpoints: createEndpointsController,
  'endpointslice-mirroring': createEndpointSliceMirroringController,
  endpointslice: createEndpointSliceController,
  'garbage-collector': createGarbageCollector,
  namespace: createNamespaceController,
  'persistentvolumeclaim-protection': createClaimProtectionController,
  'persistentvolume-protection': createVolumeProtectionController,
  'volumeattributesclass-protection': createAttributesClassProtectionController,
  'node-lifecycle': (context, { nodeMonitor }) =>
    createNodeLifecycleController(context, nodeMonitor),
  'taint-eviction': createTaintEvictionController,
  disruption: createDisruptionController,
  'pod-garbage-collector': createPodGcController,
  // This controller is not loaded lazily, because a quota is enforced only once it has a status.
  resourcequota: createResourceQuotaController,
  serviceaccount: createServiceAccountController,
  'serviceaccount-token': createTokensController,
  'certificatesigningrequest-approving': whenNeeded(certificateSigningRequests, async () => {
    const module = await import('../controllers/certificates/approving-controller.ts');
    return module.createCsrApprovingController;
  }),
  'certificatesigningrequest-cleaner': createCsrCleanerController,
  'certificatesigningrequest-signing': whenNeeded(
    certificateSigningRequests,
    async ({ signCertificate }) => {
      const module = await import('../controllers/certificates/signing-controller.ts');
      return (context) => module.createSigningController(context, { sign: signCertificate });
    },
  ),
  'clusterrole-aggregation': createClusterRoleAggregationController,
  'root-ca-certificate-publisher': (context, { rootCa }) =>
    createRootCaController(context, { rootCa }),
  'validatingadmissionpolicy-status': whenNeeded(validatingPolicies, async ({ servedTypes }) => {
    const module =
      await import('../controllers/validatingadmissionpolicystatus/policy-status-controller.ts');
    return (context) => module.createPolicyStatusController(context, servedTypes);
  }),
};

export function createControllers(
  selected: ReadonlySet<string>,
  context: ControllerContext,
  settings: ControllerSettings,
): Runnable[] {
  const own = [...selected].filter((name) => !SEPARATELY_STARTED_CONTROLLERS.includes(name));
  return own.map((name) => {
    const factory = FACTORIES[name as Name] as Factory | undefined;
    if (!factory)
      throw new OrdinalError('ORD_CONTROLLERS', `there is no controller named "${name}"`);
    return factory({ ...context, logger: context.logger.child({ controller: name }) }, settings);
  });
}
