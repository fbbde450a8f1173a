// Compares an OrdinalSet with its twin after an outage. Where the reference lists an exception, the
// steps that `why` prints must bring the quorum back.
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { pods } from '../../../src/core/api/resources.ts';
import { parseTime } from '../../../src/core/base/pure/time.ts';
import { ordinalOf } from '../../../src/statefulset/controller/plan/identity.ts';
import { explainHold } from '../../../src/tools/explain/plan/sets/explain-hold.ts';
import type { Cluster } from '../cluster.ts';
import { runCommand, snapshotIn } from '../mistakes/finish-rotation.ts';
import { isReady } from '../plan-rules.ts';
import { IMAGES } from '../random-set.ts';
import { regainsQuorum } from './ending.ts';
import { isOfPlacement, isOfVolume, type Outage } from './outages.ts';

/** Called when the twin has its quorum, and the OrdinalSet has not had one for four minutes. */
export async function catchesUp(cluster: Cluster, outage: Outage): Promise<boolean> {
  const { world } = cluster;
  const database = cluster.quorum!;
  const hasQuorum = () => database.serving.length > 0;
  // The first member shows that a volume can be mounted, unless it is the one without a node.
  const hasEarlierEnd =
    isOfPlacement(outage) || (isOfVolume(outage) && outage.stranded === undefined);
  if (!hasEarlierEnd) {
    const deadlineMs = 1000 * (database.set.spec?.progressDeadlineSeconds ?? 600);
    // A start may first wait for the same time.
    const waitsMs = outage.begins === 'start' ? 2 * deadlineMs : deadlineMs;
    await world.run(world.elapsedMs + waitsMs, hasQuorum);
  }
  if (hasQuorum()) return true;
  if (!isException(cluster, outage)) return false;
  const steps = explainHold(snapshotIn(cluster)).flatMap(({ opens }) => opens);
  for (const command of steps.flatMap(({ commands }) => commands))
    await runCommand(cluster, command);
  return regainsQuorum(cluster);
}

function isException({ quorum, history }: Cluster, { begins }: Outage): boolean {
  const { set, containers } = quorum!;
  if (set.status?.failedRevision !== undefined) return true;
  const isOlderThanEdit = ({ metadata }: Pod) =>
    parseTime(metadata.creationTimestamp)! < containers.editedAtMs - 1000;
  // A StatefulSet that is edited without replicas forgets its old template (SS-481).
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  const isBelowPartition = (pod: Pod) =>
    begins === 'start' && ordinalOf(pod) < (set.spec?.ordinals?.start ?? 0) + partition;
  return [...history.objects(pods).values()]
    .filter((pod) => pod.spec?.containers[0]?.image === IMAGES[0] && !isReady(pod))
    .some((pod) => isOlderThanEdit(pod) || containers.keepsRunning(pod) || isBelowPartition(pod));
}
