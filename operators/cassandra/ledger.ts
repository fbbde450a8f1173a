// What the operator has to remember of a ring. It is in a ConfigMap, not in the status: it belongs
// to the data, so backups have it, and it stays as long as they do. Nodes are `RACK-ORDINAL`.

export interface Ledger {
  /** Stays when the data are restored into another name, for they have it too. */
  readonly clusterName: string;
  /** `hostId`: it has joined. `isEmpty`: it lost its data since. `discard`: a claim's uid. */
  readonly members: Record<string, { hostId?: string; isEmpty?: boolean; discard?: string }>;
  stage: 'new' | 'secured' | 'replicated' | 'founded';
  leaving?: string;
  /** Has left; its pod and its claim may still be there. */
  gone?: string;
  /** Host IDs of `spec.replace` that were seen to: a successor may inherit the ID. */
  replaced: string[];
  snapshots: string[];
  /** Calls of nodetool that are due. */
  chores: { readonly id: string; readonly node: string; readonly command: string }[];
  count: number;
  version?: string;
  repairBegunMs?: number;
  lastRepairTime?: string;
}

/** `nodes`: those that have claims already. */
export function newLedger(clusterName: string, nodes: readonly string[]): Ledger {
  const members = Object.fromEntries(nodes.map((node) => [node, {}]));
  return { clusterName, members, stage: 'new', replaced: [], snapshots: [], chores: [], count: 0 };
}

/** One that is due already begins anew, for what it has done so far may not do any more. */
export function addChores(ledger: Ledger, nodes: readonly string[], command: string): void {
  const kept = ledger.chores.filter((one) => !nodes.includes(one.node) || one.command !== command);
  ledger.chores = [...kept, ...nodes.map((node) => ({ id: `${++ledger.count}`, node, command }))];
}

export const rackOf = (node: string) => node.slice(0, node.lastIndexOf('-'));

/** The first nodes of a datacenter in the order in which they come: round the racks. */
export function firstNodes(racks: readonly string[], count: number): string[] {
  const nodeAt = (at: number) => `${racks[at % racks.length]}-${Math.floor(at / racks.length)}`;
  return Array.from({ length: count }, (_, at) => nodeAt(at));
}
