// A PVC that is deleted while its pod is being scheduled is recreated by the pod's set (SS-212).
// The new PVC waits for a node, but the pod is not scheduled again, so it gets the pod's node here.
import type { Pod } from '../../../core/api/generated/types.ts';
import type { Client } from '../../../core/client/client.ts';
import { promiseVolumes } from './bind-pod.ts';
import type { ClusterView } from './plan/choose-node.ts';
import { podFacts } from './plan/pod-facts.ts';
import { planVolumes, resolveVolumes } from './plan/pod-volumes.ts';
import type { VolumeReservations } from './volume-reservations.ts';

/** `pod`: one that `mayGetLateClaims`. Throws StatusError. */
export async function promiseLateClaims(
  pod: Pod,
  context: { client: Client; reservations: VolumeReservations; view(): ClusterView },
): Promise<void> {
  const { nodes, volumes } = context.view();
  const claims = resolveVolumes(podFacts(pod), volumes);
  if (typeof claims === 'string' || claims.waiting.length === 0) return;
  const placed = nodes.find(({ name }) => name === pod.spec?.nodeName);
  if (!placed) return;
  const plan = planVolumes(claims, placed.node, volumes);
  if (typeof plan !== 'string') await promiseVolumes(plan, placed.name, context);
}
