// How the story of an ordinary user ends: each member is compared with its twin in a StatefulSet,
// and then the user applies a correct manifest.
import { pods, persistentVolumeClaims } from '../../../src/core/api/resources.ts';
import type { Cluster } from '../cluster.ts';
import { describeState, waitsInOrder, withStatefulSet } from '../quorum/ending.ts';
import { isReadyAndComplete } from '../quorum/outcomes.ts';
import { changeSpec } from '../quorum/story.ts';
import type { Scenario } from '../scenario.ts';
import { formatOf, secretOf } from './manifests.ts';
import { release, releaseOf } from './story.ts';

/** Long enough for five slow conversions. */
const UNAIDED_MS = 480_000;
const CORRECTED_MS = 900_000;

export const settle = ({ world }: Cluster) => world.run(world.elapsedMs + UNAIDED_MS);

/** The twin of an adopted set has exactly the same history, and is then not adopted. */
export function twinOf(scenario: Scenario): Scenario {
  if (scenario.sets.some(({ kind }) => kind === 'OrdinalSet')) return withStatefulSet(scenario);
  return { ...scenario, steps: scenario.steps.filter(({ name }) => name !== 'adopt') };
}

/** Why the OrdinalSet's members are worse off than those of its twin, if they are. */
export function worseThan(twin: Cluster, cluster: Cluster): string | undefined {
  const ours = cluster.quorum!;
  const theirs = twin.quorum!;
  const emptied = ours.onOtherVolumes.filter((one) => !theirs.onOtherVolumes.includes(one));
  if (emptied.length > 0) return `[${emptied.join()}] have run without their data`;
  const downgraded = [...ours.containers.downgraded].filter(
    (name) => !theirs.containers.downgraded.has(name),
  );
  if (downgraded.length > 0) return `${downgraded.join()} met data of a later version`;
  const ignored = ignoredEdit(twin, cluster);
  if (ignored !== undefined) return ignored;
  if (ours.serving.length >= theirs.serving.length) return undefined;
  const price = theirs.quorumGivenUp
    ? `; that set gave up its quorum: ${theirs.quorumGivenUp}`
    : '';
  return `${describeState(cluster)}; in a StatefulSet ${describeState(twin)}${price}`;
}

/** A change of the retention policy or a scale-down that only the twin has obeyed. */
function ignoredEdit(twin: Cluster, cluster: Cluster): string | undefined {
  for (const [key, { metadata }] of twin.history.objects(persistentVolumeClaims)) {
    const ours = cluster.history.objects(persistentVolumeClaims).get(key);
    const isAtRisk = ours
      ? ours.metadata.ownerReferences?.length
      : cluster.quorum!.hasRun(Number(key.split('-').at(-1)));
    if (isAtRisk && !metadata.ownerReferences?.length)
      return `only a StatefulSet retains PVC ${key}`;
  }
  const hasSurplus = ({ history, quorum }: Cluster) =>
    history.objects(pods).size > quorum!.set.spec!.replicas!;
  return hasSurplus(cluster) && !hasSurplus(twin)
    ? `only a StatefulSet has scaled down; ${describeState(cluster)}`
    : undefined;
}

export async function applyCorrectManifest(cluster: Cluster): Promise<void> {
  const { world, history } = cluster;
  const database = cluster.quorum!;
  world.log('users', 'a correct manifest is applied');
  const resumed = {
    paused: false,
    updateStrategy: { rollingUpdate: { partition: 0 } },
    ...(waitsInOrder(cluster) && { podManagementPolicy: 'Parallel' }),
  };
  void release(cluster, { image: 'app:corrected' }).then(() => changeSpec(cluster, resumed));
  const { format, key } = releaseOf(cluster);
  const all = () => [...history.objects(pods).values()];
  const hasConverged = () =>
    isReadyAndComplete(database.set) &&
    database.serving.length === database.set.spec?.replicas &&
    all().every((pod) => formatOf(pod) === format && secretOf(pod) === `key-${key}`);
  await world.run(world.elapsedMs + 5_000);
  await world.run(world.elapsedMs + CORRECTED_MS, hasConverged);
  if (!hasConverged()) world.fail('correctionWorks', describeState(cluster));
}
