// Finds stores whose replicas all run on one node.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { nodeOf } from '../../../owners/plan/deleters.ts';
import type { AuditRule } from '../finding.ts';
import { listOf, WORKLOAD_RESOURCES } from '../inventory.ts';
import { claimNamesOf, isActive } from '../volume.ts';

const SPREAD =
  'If there is a node for each member, give its pods a required podAntiAffinity with the topologyKey kubernetes.io/hostname.';
const FEW_NODES =
  'The cluster has fewer nodes than members. Add nodes before you spread them, or keep backups elsewhere and accept this finding.';
const PINNED =
  'Its volumes are bound to that node, so then replace the members with new volumes, one at a time and after a backup.';

export const membersOnOneNodeRule: AuditRule = ({ inventory, volumes }) => {
  const workloads = new Map(
    listOf(inventory, ...WORKLOAD_RESOURCES).map((object) => [uidOf(object), object]),
  );
  const pinned = new Set(
    volumes.flatMap(({ persistent, pods }) => (nodeOf(persistent) ? pods : [])),
  );
  const byOwner = new Map<string, Pod[]>();
  for (const pod of listOf<Pod>(inventory, 'pods')) {
    const owner = controllerOf(pod);
    // Pods of these kinds are not replicas that each have their own data.
    if (!owner || /^(ReplicaSet|Job|DaemonSet|Node)$/.test(owner.kind)) continue;
    if (isActive(pod) && pod.spec?.nodeName && isOfStore(pod)) append(byOwner, owner.uid, pod);
  }
  return [...byOwner].flatMap(([uid, pods]) => {
    const [first, second] = pods;
    const node = first?.spec?.nodeName;
    if (!first || !second || pods.some(({ spec }) => spec?.nodeName !== node)) return [];
    const { apiVersion = '', kind = '', name = '' } = controllerOf(first) ?? {};
    const metadata = { name, namespace: namespaceOf(first) };
    const spread = pods.some((pod) => pinned.has(pod)) ? `${SPREAD} ${PINNED}` : SPREAD;
    const hasFewNodes = (inventory.nodeCount || Infinity) < pods.length;
    return {
      rule: 'members-on-one-node',
      severity: 'warning',
      object: workloads.get(uid) ?? { apiVersion, kind, metadata },
      message: `All ${pods.length} members run on node ${node}, so they fail together.`,
      steps: [{ how: hasFewNodes ? FEW_NODES : spread }],
    };
  });
};

const isOfStore = (pod: Pod) =>
  claimNamesOf(pod).length > 0 || (pod.spec?.containers ?? []).some(databaseOf);
