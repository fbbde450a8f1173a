// Names an object of the cluster, in both parts of the dashboard's protocol.

export interface Ref {
  readonly kind: string;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
}
