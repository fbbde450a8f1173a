// The library's entry point: everything that its users may rely on, by name.
export * from './core/api/index.ts';
export {
  createOperator,
  type Operator,
  type OperatorOptions,
} from './operator/framework/create-operator.ts';
export {
  defineOperator,
  rightsOf as permissionsOf,
  type OperatorDefinition,
} from './operator/framework/define-operator.ts';
export {
  operatorManifests,
  type ManifestOptions,
} from './operator/framework/operator-manifests.ts';
export {
  controllerFor,
  watching,
  type ControllerForOptions,
} from './operator/framework/controller-for.ts';
export type { Named } from './core/client/named-client.ts';
export type { OperatorContext, ReconcileContext } from './operator/framework/reconcile-context.ts';
export {
  webhookFor,
  type Webhook,
  type WebhookOptions,
} from './operator/framework/webhooks/webhook-for.ts';
export { writeProgramImage, type ProgramImage } from './cluster/host/image/program-image.ts';
export {
  storedData,
  type StoredData,
  type StoredDataOptions,
} from './operator/framework/stored-data.ts';
export {
  keepSnapshots,
  snapshotsField,
  type SnapshotOptions,
} from './operator/framework/keep-snapshots.ts';
export { markPod, type PodMarks } from './operator/framework/mark-pod.ts';
export { logInByScram } from './operator/framework/scram.ts';
export { outputInPod } from './operator/framework/output-in-pod.ts';
export { isPodReady, podProblem } from './operator/framework/pod-problem.ts';
export { isPodUpToDate } from './operator/framework/pod-up-to-date.ts';
export {
  needsAction,
  updateConditions,
  waitsForUser,
  type Waiting,
} from './operator/framework/update-conditions.ts';
export { BlockedError } from './operator/framework/blocked-error.ts';
export {
  nameConflict,
  refuseForeign,
  type Ownership,
} from './operator/framework/refuse-foreign.ts';
export {
  FIRST_VARIANT,
  variantAnnotations,
  variantToKeep,
} from './operator/framework/template-variant.ts';
export {
  chooseUserIds,
  podSecurityContext,
  userIdsOf,
  withUserIds,
} from './operator/framework/user-ids.ts';
export { memoryBytes } from './operator/framework/memory-bytes.ts';
export { trimCommand } from './operator/framework/trim-command.ts';
export { withCrashLogs } from './operator/framework/crash-log.ts';
export { stopFields, stopOrStartSets, type StopState } from './operator/framework/stop-sets.ts';
export { partialRestoreAdvice, waitForRestore } from './operator/framework/restores.ts';
export {
  dataRecordAnnotations,
  lastRestoreOf,
  type DataRecords,
} from './core/api/ordinal/data-records.ts';
export {
  certificateRights,
  keepCertificates,
  publishAuthorities,
  type CertificateOptions,
  type Certificates,
} from './operator/framework/tls/keep-certificates.ts';
export { dnsNames, tlsField } from './operator/framework/tls/tls-field.ts';
export {
  databaseGauges,
  type DatabaseHealth,
  type Gauge,
  type JobTimes,
} from './operator/framework/object-gauges.ts';
export { peerCertificates } from './operator/framework/peer-certificates.ts';
export { scheduleFault as scheduleError } from './core/api/batch/cron-schedule.ts';
export { cronTimes, type CronTimes } from './core/api/batch/cron-times.ts';
export { connectToPod, type PodPort } from './core/client/connect-to-pod.ts';
export { openClusterAsController as openCluster } from './cluster/host/connection/open-cluster.ts';
export type { ClusterOptions, OpenCluster } from './core/client/open-cluster.ts';
export { backup, restore } from './tools/backup/from-programs.ts';
export type { BackupOptions, BackupResult } from './tools/backup/create/backup-options.ts';
export type { RestoreOptions } from './tools/backup/restore/request/restore-options.ts';
export type { RestoreResult } from './tools/backup/restore/creation/restore-result.ts';
export { createClient } from './core/client/create-client.ts';
export type {
  Client,
  ListSelection,
  ObjectName,
  PatchType,
  ResourceClient,
  WatchSelection,
  WriteOptions,
} from './core/client/client.ts';
export { createHttpTransport } from './core/client/connection/http-transport.ts';
export type { HttpConnection } from './core/client/connection/http-transport.ts';
export { loadKubeconfig } from './core/client/connection/kubeconfig.ts';
export { createInformerFactory } from './core/client/informer-factory.ts';
export type { EventHandler, Informer, InformerFactory, Lister } from './core/client/informer.ts';
export type {
  Controller,
  ControllerContext,
  EventRecorder,
  ReconcileResult,
  Watch,
} from './core/client/controller-context.ts';
export { createManager } from './core/client/manager.ts';
export { deleteClaim } from './core/volume-guard/guard.ts';
export type { LossReason } from './core/volume-guard/plan/reason.ts';
export { execInPod } from './core/client/exec.ts';
export type { Transport, WatchEvent, WatchHandler, WatchStream } from './core/client/transport.ts';
export { createStatefulSetController } from './statefulset/controller/statefulset-controller.ts';
export { plan } from './statefulset/controller/plan/plan.ts';
export type {
  Action,
  EngineOptions,
  Plan,
  Snapshot,
  Wait,
  WaitTarget,
} from './statefulset/controller/plan/snapshot.ts';
export type { Explanation, Forecast } from './tools/explain/published.ts';
export { forecast, why, type ForecastOptions, type WhyOptions } from './tools/explain/library.ts';
export type { MemberReport, MemberState, Reason, Step } from './tools/explain/written.ts';
export { systemClock } from './core/base/clock.ts';
export type { Clock } from './core/base/clock.ts';
export { silentLogger } from './core/base/logger.ts';
export type { Logger } from './core/base/logger.ts';
export { systemRandom } from './core/base/random.ts';
export type { Random } from './core/base/random.ts';
export { OrdinalError } from './core/base/public-error.ts';
export type { Runnable } from './core/base/runnable.ts';
