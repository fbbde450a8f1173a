// The library's entry point: everything that its users may rely on, by name.
export * from './api/index.ts';
export { createOperator, type Operator, type OperatorOptions } from './operator/create-operator.ts';
export {
  defineOperator,
  rightsOf as permissionsOf,
  type OperatorDefinition,
} from './operator/define-operator.ts';
export { operatorManifests, type ManifestOptions } from './operator/operator-manifests.ts';
export { controllerFor, watching, type ControllerForOptions } from './operator/controller-for.ts';
export type { OperatorContext, ReconcileContext } from './operator/reconcile-context.ts';
export { webhookFor, type Webhook, type WebhookOptions } from './operator/webhooks/webhook-for.ts';
export { writeProgramImage, type ProgramImage } from './host/image/program-image.ts';
export { storedData, type StoredData, type StoredDataOptions } from './operator/stored-data.ts';
export { keepSnapshots, snapshotsField, type SnapshotOptions } from './operator/keep-snapshots.ts';
export { markPod, type PodMarks } from './operator/mark-pod.ts';
export { logInByScram } from './operator/scram.ts';
export { outputInPod } from './operator/output-in-pod.ts';
export { isPodReady, podProblem } from './operator/pod-problem.ts';
export { isPodUpToDate } from './operator/pod-up-to-date.ts';
export {
  needsAction,
  updateConditions,
  waitsForUser,
  type Waiting,
} from './operator/update-conditions.ts';
export { BlockedError } from './operator/blocked-error.ts';
export { nameConflict, refuseForeign, type Ownership } from './operator/refuse-foreign.ts';
export { FIRST_VARIANT, variantAnnotations, variantToKeep } from './operator/template-variant.ts';
export { peerCertificates } from './operator/peer-certificates.ts';
export { scheduleFault as scheduleError } from './api/batch/cron-schedule.ts';
export { cronTimes, type CronTimes } from './api/batch/cron-times.ts';
export { connectToPod, type PodPort } from './client/connect-to-pod.ts';
export { openCluster } from './host/cluster/open-cluster.ts';
export type { ClusterOptions, OpenCluster } from './client/open-cluster.ts';
export { backup, restore } from './backup/from-programs.ts';
export type { BackupOptions, BackupResult } from './backup/create/backup.ts';
export type { RestoreOptions, RestoreResult } from './backup/restore/restore.ts';
export { createClient } from './client/create-client.ts';
export type {
  Client,
  ListSelection,
  ObjectName,
  PatchType,
  ResourceClient,
  WatchSelection,
  WriteOptions,
} from './client/client.ts';
export { createHttpTransport } from './client/connection/http-transport.ts';
export type { HttpConnection } from './client/connection/http-transport.ts';
export { loadInClusterConfig, loadKubeconfig } from './client/connection/kubeconfig.ts';
export { createInformerFactory } from './client/informer-factory.ts';
export type { EventHandler, Informer, InformerFactory, Lister } from './client/informer.ts';
export { createController } from './client/controller.ts';
export { watchMapped, watchObjects, watchOwned } from './client/watches.ts';
export { TerminalError } from './client/controller-context.ts';
export type {
  Controller,
  ControllerContext,
  ControllerOptions,
  EventRecorder,
  Reconcile,
  ReconcileResult,
  Watch,
} from './client/controller-context.ts';
export { createEventRecorder } from './client/event-recorder.ts';
export { createLeaderElector } from './client/leader-election.ts';
export { createManager } from './client/manager.ts';
export { execInPod } from './client/exec.ts';
export type { Transport, WatchEvent, WatchHandler, WatchStream } from './client/transport.ts';
export { createStatefulSetController } from './controllers/statefulset/statefulset-controller.ts';
export { GATES, type Gate, type GateName } from './controllers/statefulset/plan/gates.ts';
export { plan } from './controllers/statefulset/plan/plan.ts';
export type {
  Action,
  EngineOptions,
  Plan,
  Snapshot,
  Wait,
  WaitTarget,
} from './controllers/statefulset/plan/snapshot.ts';
export { forecast, type Forecast, type ForecastOptions } from './explain/forecast.ts';
export { why, type WhyOptions } from './explain/why.ts';
export type { Explanation, MemberReport, MemberState, Reason, Step } from './explain/written.ts';
export { systemClock } from './base/clock.ts';
export type { Clock } from './base/clock.ts';
export { silentLogger } from './base/logger.ts';
export type { Logger } from './base/logger.ts';
export { systemRandom } from './base/random.ts';
export type { Random } from './base/random.ts';
export { OrdinalError } from './base/public-error.ts';
export type { Runnable } from './base/runnable.ts';

// Earlier names of the above, which programs may still use.
export { scheduleFault } from './api/batch/cron-schedule.ts';
export { rightsOf } from './operator/define-operator.ts';
export {
  storedData as keptData,
  type StoredData as KeptData,
  type StoredDataOptions as KeptDataOptions,
} from './operator/stored-data.ts';
export { podProblem as podTrouble } from './operator/pod-problem.ts';
export { updateConditions as toldConditions } from './operator/update-conditions.ts';
