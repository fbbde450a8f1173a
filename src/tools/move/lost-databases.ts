// Refuses a move that would lose a database, because only the data of PVCs is copied.
import { controllerOf, isControlledBy, nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { ordinalOf } from '../../core/api/ordinal/pod-identity.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { memberOf } from '../../core/volume-copy/plan/member.ts';
import { ACCEPT_DATA_OUTSIDE } from '../catalog/plan/data/data-outside.ts';
import { hasNoOwnData } from '../members/plan/companions.ts';
import { actionsOn, type PodWithDataOutside } from '../stops/plan/finding-states.ts';
import { hasFilesToLose, lossOnStop } from '../stops/plan/lost-data.ts';
import { stopLossesOf } from '../stops/plan/stop-losses.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import { workloadNameOf } from '../stops/read-workload.ts';
import { StopGate } from '../stops/stop-gate.ts';
import { warningsAmong } from './plan/concerns.ts';
import type { SideView } from './plan/view.ts';
import type { PodOperations } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';

/**
 * Returns the warnings, and throws OrdinalError `ORD_MOVE_REFUSED`. A dry run has no `hasOwnFiles`,
 * because it starts no helper pod.
 */
export async function refuseLostDatabases(
  site: MoveCluster,
  { set, pods, claims, group }: SideView,
  operations: Partial<Pick<PodOperations, 'hasOwnFiles' | 'gateOf'>> = {},
): Promise<readonly string[]> {
  const examined: PodWithDataOutside[] = [];
  const members = group?.pods ?? pods.filter((pod) => isControlledBy(pod, set));
  const withoutPvcs = group !== undefined || !hasNoOwnData(set);
  for (const found of await readDataOutside(site.client, members, { withoutPvcs })) {
    const { pod, outside } = found;
    if (!hasFilesToLose(pod, outside)) continue;
    if (outside.server.workload.disks.length === 0) {
      examined.push(...refuseWithoutPvc(found));
      continue;
    }
    const member = group
      ? { name: nameOf(pod), template: pod, pod }
      : memberOf(set, ordinalOf(pod), pod);
    const isOnPvc = await operations.hasOwnFiles?.(site, { ...found, member, claims });
    const finding: PodWithDataOutside = isOnPvc ? { ...found, look: 'found' } : found;
    examined.push(finding);
    if (actionsOn(finding).move !== 'refuse') continue;
    const { message, remedy } = lossOnStop(pod, outside);
    const unseen = operations.hasOwnFiles
      ? ''
      : '; a dry run does not look for its files on the PVC';
    throw new OrdinalError('ORD_MOVE_REFUSED', message, { action: remedy + unseen });
  }
  const gate = gateOf(site, operations);
  const reasons = await gate.search(members);
  // The next pod of each member is the same one, in the other cluster.
  const samples = new Map(members.map((pod) => [controllerOf(pod)?.uid, pod]));
  for (const pod of samples.values()) reasons.push(...(await gate.judge({ pod, next: pod })));
  gate.enforce(reasons.filter(({ isRefusal }) => isRefusal));
  return warningsAmong([...stopLossesOf(examined, 'move'), ...reasons]);
}

/** Such a database may be meant to start empty, so accepting the finding lets it move. */
function refuseWithoutPvc(found: PodWithDataOutside): PodWithDataOutside[] {
  const { pod, outside, isAccepted } = found;
  const { kind = 'Job', name } = workloadNameOf(pod) ?? {};
  // The move waits until a Job has ended by itself.
  if (isAccepted || kind === 'Job') return [];
  if (actionsOn(found).move !== 'refuse') return [found];
  const { message, remedy } = lossOnStop(pod, outside);
  const target = [`${kind.toLowerCase()}/${name}`, `${ACCEPT_DATA_OUTSIDE}=REASON`];
  const accept = quotedCommand('kubectl', 'annotate', ...target, '-n', namespaceOf(pod));
  const action = `${remedy}; or, if it may start empty, accept that with ${accept}`;
  throw new OrdinalError('ORD_MOVE_REFUSED', message, { action });
}

export const gateOf = (site: MoveCluster, operations: Pick<PodOperations, 'gateOf'>) =>
  operations.gateOf?.(site) ?? new StopGate({ client: site.client }, 'move');
