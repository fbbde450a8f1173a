// Volumes that are lost with their node, and the request to replace the member that has one.
import { matchesNodeSelector } from '../core/node/node-affinity.ts';
import type { Node, PersistentVolume } from '../generated/types.ts';

/** On a PVC of an OrdinalSet, with the value `true`: its member gets empty volumes (OS-413). */
export const REPLACE_VOLUME_ANNOTATION = 'apps.ordinal.dev/replace';

/**
 * Matches the topology keys that identify a single node. Zone keys do not match, because a zonal
 * disk outlives all nodes of its zone.
 */
const OF_ONE_NODE = /^metadata\.name$|(^|\/)(host|node)-?(name|id)?$/i;

/** True if the volume's node affinity names specific nodes. */
export const isTiedToNodes = ({ spec }: PersistentVolume): boolean =>
  spec?.nodeAffinity?.required?.nodeSelectorTerms.every(
    ({ matchExpressions = [], matchFields = [] }) =>
      [...matchExpressions, ...matchFields].some(({ key }) => OF_ONE_NODE.test(key)),
  ) === true;

/** True if the volume is tied to nodes of which none exists any more. */
export function isPinnedToMissingNode(volume: PersistentVolume, nodes: readonly Node[]): boolean {
  const required = volume.spec?.nodeAffinity?.required;
  if (!required || nodes.length === 0) return false;
  return isTiedToNodes(volume) && !nodes.some((node) => matchesNodeSelector(required, node));
}
