// The labels and annotations that tell a cluster's add-ons, such as service meshes, how to treat
// Ordinal's own pods.

/**
 * Labels that opt a pod out of sidecar injection. Ordinal's pods need no service mesh, and a mesh
 * sidecar would keep their Job from completing.
 */
export const NO_MESH_LABELS = {
  'sidecar.istio.io/inject': 'false',
  'kuma.io/sidecar-injection': 'disabled',
};
export const NO_MESH_ANNOTATIONS = {
  'linkerd.io/inject': 'disabled',
  'consul.hashicorp.com/connect-inject': 'false',
};

/** On the pods of every backup schedule, so that a NetworkPolicy can select them. */
export const SCHEDULE_LABELS = { 'app.kubernetes.io/name': 'ordinal-backup-schedule' };

/** Azure gives the identity of a ServiceAccount only to pods that have this label. */
export const AZURE_IDENTITY_LABELS = { 'azure.workload.identity/use': 'true' };
