// Applies the configuration file's labels and taints to nodes, since a kubelet may not set them
// itself. Part of the composition root.
import { isSameTaint } from '../../core/api/core/node/taint.ts';
import type { Node } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { nodes } from '../../core/api/resources.ts';
import { writeNodeWithRetry, type NodeWriter } from '../controllers/nodelifecycle/change-node.ts';
import type { ClusterLayout, NodeLayout } from './layout.ts';

/**
 * Records the labels and taints last applied, so that only these are removed when the file drops
 * them.
 */
const LAID_OUT = 'ordinal.dev/layout';

type Marks = Pick<NodeLayout, 'labels' | 'taints'>;

/** Call this once the nodes are registered. `names` lists them in order. */
export async function applyNodeLabelsAndTaints(
  writer: NodeWriter,
  names: readonly string[],
  layout: ClusterLayout,
): Promise<void> {
  const api = writer.client.resource(nodes);
  const { items } = await api.list();
  const layOut = async (node: Node) => {
    const { labels = {}, taints = [] } = layout.nodes[names.indexOf(nameOf(node))] ?? {};
    const changed = withLabelsAndTaints(node, { labels, taints });
    if (changed) await api.update(changed);
  };
  const ours = items.filter((node) => names.includes(nameOf(node)));
  await Promise.all(ours.map((node) => writeNodeWithRetry(writer, node, layOut)));
}

/**
 * Returns undefined if these labels and taints were applied before, which preserves later user
 * edits.
 */
export function withLabelsAndTaints(
  { metadata, spec, ...rest }: Node,
  marks: Marks,
): Node | undefined {
  const text = JSON.stringify(marks);
  const told = metadata.annotations?.[LAID_OUT];
  if (text === told) return undefined;
  const before = readMarks(told);
  const labels = Object.entries(metadata.labels ?? {}).filter(
    ([name]) => !Object.hasOwn(before.labels, name),
  );
  const replaced = [...before.taints, ...marks.taints];
  const taints = (spec?.taints ?? []).filter(
    (taint) => !replaced.some((other) => isSameTaint(taint, other)),
  );
  return {
    ...rest,
    metadata: {
      ...metadata,
      labels: { ...Object.fromEntries(labels), ...marks.labels },
      annotations: { ...metadata.annotations, [LAID_OUT]: text },
    },
    spec: { ...spec, taints: [...taints, ...marks.taints] },
  };
}

function readMarks(text = '{}'): Marks {
  try {
    const { labels, taints = [] } = JSON.parse(text) as Partial<Marks>;
    return { labels: { ...labels }, taints: taints.filter(Boolean) };
  } catch {
    return { labels: {}, taints: [] }; // the annotation was edited
  }
}
