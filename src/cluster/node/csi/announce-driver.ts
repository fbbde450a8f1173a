// Publishes a node's CSI drivers in its CSINode, and in labels and an annotation of its Node.
// Provisioners and schedulers use these to choose nodes.
import type { CSINode, CSINodeDriver, Node } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists, isInvalid, isNotFound } from '../../../core/api/meta/status-error.ts';
import { csiNodes } from '../../../core/api/other-resources.ts';
import { nodes } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { NodeInfo } from './csi-messages.ts';

const NODE_IDS = 'csi.volume.kubernetes.io/nodeid';

export interface CsiNodeTarget {
  readonly client: Client;
  readonly nodeName: string;
}

/**
 * Publishes one driver of the node. Throws StatusError, or Error if the driver's topology
 * contradicts the node's labels.
 */
export async function announceDriver(
  place: CsiNodeTarget,
  name: string,
  { nodeId = '', maxVolumesPerNode = 0, accessibleTopology }: NodeInfo,
): Promise<void> {
  if (nodeId === '') throw new Error('the driver did not report a node ID');
  const { client, nodeName } = place;
  const topology = accessibleTopology?.segments ?? {};
  const node = await client.resource(nodes).get({ name: nodeName });
  for (const [key, value] of Object.entries(topology)) {
    const present = node.metadata.labels?.[key] ?? value;
    if (present === value) continue;
    const reported = `driver reported "${key}":"${value}" but existing label is "${key}":"${present}"`;
    throw new Error(`detected topology value collision: ${reported}`);
  }
  await changeNode(place, { ids: { ...nodeIds(node), [name]: nodeId }, labels: topology });
  const driver = {
    name,
    nodeID: nodeId,
    topologyKeys: Object.keys(topology),
    ...(maxVolumesPerNode > 0 ? { allocatable: { count: maxVolumesPerNode } } : {}),
  };
  await addToCsiNode(place, node, driver);
}

/** Removes a driver that has gone from the CSINode and the Node. Throws StatusError. */
export async function withdrawDriver(place: CsiNodeTarget, name: string): Promise<void> {
  await removeFromCsiNode(place, name);
  const node = await place.client.resource(nodes).get({ name: place.nodeName });
  const { [name]: _gone, ...ids } = nodeIds(node);
  await changeNode(place, { ids, labels: {} });
}

function nodeIds({ metadata }: Node): Record<string, string> {
  return JSON.parse(metadata.annotations?.[NODE_IDS] ?? '{}') as Record<string, string>;
}

async function changeNode(
  { client, nodeName: name }: CsiNodeTarget,
  { ids, labels }: { ids: Record<string, string>; labels: Readonly<Record<string, string>> },
): Promise<void> {
  const text = Object.keys(ids).length === 0 ? null : JSON.stringify(ids);
  const body = { metadata: { labels, annotations: { [NODE_IDS]: text } } };
  await client.resource(nodes).patch({ name }, { type: 'merge', body });
}

/** Patches the CSINode's drivers. A strategic merge patch matches list entries by name. */
function patchDrivers({ client, nodeName: name }: CsiNodeTarget, drivers: object[]) {
  const body = { spec: { drivers } };
  return client.resource(csiNodes).patch({ name }, { type: 'strategic', body });
}

async function removeFromCsiNode(place: CsiNodeTarget, name: string): Promise<void> {
  try {
    await patchDrivers(place, [{ $patch: 'delete', name }]);
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

async function addToCsiNode(
  place: CsiNodeTarget,
  node: Node,
  driver: CSINodeDriver,
): Promise<void> {
  try {
    await patchDrivers(place, [driver]);
  } catch (error) {
    if (isInvalid(error)) {
      // A driver's node ID and topology are immutable, so remove it and add it again.
      await removeFromCsiNode(place, driver.name);
      await patchDrivers(place, [driver]);
    } else if (isNotFound(error)) {
      await createCsiNode(place, node, driver);
    } else throw error;
  }
}

async function createCsiNode(
  place: CsiNodeTarget,
  node: Node,
  driver: CSINodeDriver,
): Promise<void> {
  const { client, nodeName: name } = place;
  const owner = { apiVersion: 'v1', kind: 'Node', name, uid: uidOf(node) };
  const csiNode: CSINode = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSINode',
    metadata: { name, ownerReferences: [owner] },
    spec: { drivers: [driver] },
  };
  try {
    await client.resource(csiNodes).create(csiNode);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    await patchDrivers(place, [driver]);
  }
}
