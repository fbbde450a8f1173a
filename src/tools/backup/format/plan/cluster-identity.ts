// Tells two clusters apart by what their users may read.

export interface ClusterIdentity {
  /** The UID of the namespace kube-system. */
  readonly system?: string;
  /** The UIDs of the set's namespace and of its default ServiceAccount. */
  readonly namespace?: string;
  readonly account?: string;
  /** The digest of the cluster's CA, which outlives a namespace and which every tenant can read. */
  readonly authority?: string;
}

/** Whether `there` is the cluster `here`. */
export function compareClusters(
  there: ClusterIdentity,
  here: ClusterIdentity,
): 'own' | 'other' | 'unknown' {
  if (there.system && here.system) return there.system === here.system ? 'own' : 'other';
  const uidsOf = ({ system, namespace, account }: ClusterIdentity) => [system, namespace, account];
  if (uidsOf(there).some((uid) => uid && uidsOf(here).includes(uid))) return 'own';
  if (!there.authority || !here.authority) return 'unknown';
  if (there.authority === here.authority) return 'own';
  // A different CA means another cluster only if the namespace still exists. Otherwise this may be
  // the same cluster with a rotated CA.
  return here.namespace || here.account ? 'other' : 'unknown';
}
