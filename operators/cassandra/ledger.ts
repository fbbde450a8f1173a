// What the operator remembers about a ring. The ledger is stored in a ConfigMap and not in the
// status, because it belongs to the data: it is retained, backed up and restored with them.
// It is stored as JSON, so its field names and values must not change.

export interface LedgerMember {
  /** Set once the node has joined the ring. */
  hostId?: string;
  /** The node is new, and the operator has not yet seen that its volume is empty. */
  mustBeEmpty?: boolean;
  /** The node has lost its data since it joined, and is being replaced. */
  isEmpty?: boolean;
  /** The UID of a PVC that is to be deleted because of `spec.replace`. */
  discard?: string;
}

/** A nodetool command that is due on one node. */
export interface MaintenanceTask {
  readonly id: string;
  readonly node: string;
  readonly command: string;
}

export interface RingLedger {
  /**
   * Cassandra stores the cluster name in its data too, so the name stays the same when the data is
   * restored under another object name.
   */
  readonly clusterName: string;
  readonly members: Record<string, LedgerMember>;
  /** The ledger was lost, and its members were derived from the PVCs. */
  readonly wasRebuilt?: boolean;
  /**
   * The progress of the ring's setup. `secured`: the superuser was created on the first node.
   * `replicated`: the replication of the roles is configured. `founded`: the ring has been ready at
   * its initial size.
   */
  stage: 'new' | 'secured' | 'replicated' | 'founded';
  /** The node that is being decommissioned. */
  leaving?: string;
  /** A node that has left the ring, and whose pod or PVC may still exist. */
  gone?: string;
  /**
   * The host IDs in `spec.replace` that have been handled. A replacement node may inherit the host
   * ID, and must not be replaced again.
   */
  replaced: string[];
  /** The entries of `spec.snapshots` that have been handled. */
  snapshots: string[];
  chores: MaintenanceTask[];
  /** The ID of the newest chore. */
  count: number;
  /** The most recent version that all nodes have run. */
  version?: string;
  repairBegunMs?: number;
  lastRepairTime?: string;
  /** When all nodes had last taken the snapshots of `spec.snapshots`. */
  lastSnapshotMs?: number;
  /** Identifies the last restore in place that the operator has noticed. */
  observedRestore?: string;
  /** The ring has not been ready since that restore. */
  isRestored?: boolean;
}

/**
 * Resets the ledger after a restore in place. All entries of `spec.replace` are marked as handled,
 * because they referred to the data before the restore, which may bring those host IDs back.
 */
export function resetLedgerAfterRestore(
  ledger: RingLedger,
  restore: string | undefined,
  replace: readonly string[],
): RingLedger {
  if (restore === undefined || restore === ledger.observedRestore) return ledger;
  const members = structuredClone(ledger.members);
  for (const member of Object.values(members)) delete member.discard;
  return { ...ledger, members, replaced: [...replace], observedRestore: restore, isRestored: true };
}

export function newLedger(clusterName: string, nodesWithVolumes: readonly string[]): RingLedger {
  return {
    clusterName,
    members: Object.fromEntries(nodesWithVolumes.map((node) => [node, {}])),
    ...(nodesWithVolumes.length > 0 && { wasRebuilt: true }),
    stage: 'new',
    replaced: [],
    snapshots: [],
    chores: [],
    count: 0,
  };
}

/** A chore that is already due starts over, because its work so far may be out of date. */
export function addMaintenanceTasks(
  ledger: RingLedger,
  nodes: readonly string[],
  command: string,
): void {
  const kept = ledger.chores.filter((old) => !nodes.includes(old.node) || old.command !== command);
  ledger.chores = [...kept, ...nodes.map((node) => ({ id: `${++ledger.count}`, node, command }))];
}

/**
 * True if the operator should record the next host ID that this node reports, because the node is
 * new or is being replaced.
 */
export const awaitsHostId = ({ hostId, mustBeEmpty, isEmpty }: LedgerMember) =>
  !mustBeEmpty && (hostId === undefined || isEmpty === true);

/** True if a volume with this host ID holds the data of another node or another cluster. */
export const isForeignHostId = (member: LedgerMember, hostId: string | undefined) =>
  hostId !== undefined && hostId !== member.hostId && !awaitsHostId(member);
