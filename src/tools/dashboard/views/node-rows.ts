// The nodes with their state, and the total resources of their machines.
import type { Node } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { ClusterFacts } from '../../explain/plan/facts.ts';
import { explainNodeObject } from '../../explain/plan/kinds/explain-node-object.ts';
import type { WriteStep } from '../../explain/written.ts';
import { amountOf, sum } from '../cluster/usage-history.ts';
import { refOf } from '../cluster/workloads.ts';
import type { NodeRow } from '../protocol.ts';
import { TONE_OF_SEVERITY, waitView } from './diagnosis.ts';

export function nodeRow(node: Node, facts: ClusterFacts, write: WriteStep): NodeRow {
  const { summary, severity, waits } = explainNodeObject(node, facts);
  const { allocatable, nodeInfo } = node.status ?? {};
  return {
    ...refOf(node),
    tone: TONE_OF_SEVERITY[severity],
    summary,
    zone: node.metadata.labels?.['topology.kubernetes.io/zone'],
    version: nodeInfo?.kubeletVersion,
    cores: amountOf(allocatable?.['cpu']),
    memoryBytes: amountOf(allocatable?.['memory']),
    waits: waits.map((reason) => waitView({ who: '', reason }, write)),
  };
}

/**
 * The total allocatable amount of a resource. Nodes with the same boot ID share a machine, so
 * together they count for at most that machine's capacity.
 */
export function allocatableOf(nodes: readonly Node[], resource: 'cpu' | 'memory'): number {
  const machines = new Map<string, { offered: number; capacity: number }>();
  for (const node of nodes) {
    const { allocatable, capacity = allocatable, nodeInfo } = node.status ?? {};
    const id = nodeInfo?.bootID || nameOf(node);
    const known = machines.get(id) ?? { offered: 0, capacity: 0 };
    machines.set(id, {
      offered: known.offered + amountOf(allocatable?.[resource]),
      capacity: Math.max(known.capacity, amountOf(capacity?.[resource])),
    });
  }
  return sum([...machines.values()].map(({ offered, capacity }) => Math.min(offered, capacity)));
}
