// The labels and annotations by which Ordinal's own pods address the addons of a cluster.

/** These pods need no service of a mesh, and its sidecar would keep their Job from ending. */
export const NO_MESH_LABELS = {
  'sidecar.istio.io/inject': 'false',
  'kuma.io/sidecar-injection': 'disabled',
};
export const NO_MESH_ANNOTATIONS = {
  'linkerd.io/inject': 'disabled',
  'consul.hashicorp.com/connect-inject': 'false',
};

/** Azure gives the identity of a ServiceAccount only to pods that have this label. */
export const AZURE_IDENTITY_LABELS = { 'azure.workload.identity/use': 'true' };
