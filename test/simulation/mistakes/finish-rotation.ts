// Members with different keys cannot communicate, so a rotation needs the user. The user of an
// OrdinalSet runs the commands that `why` prints, and that of a StatefulSet deletes the old pods.
import { findCondition } from '../../../src/core/api/meta/conditions.ts';
import { isObserved, isTerminating, nameOf } from '../../../src/core/api/meta/object.ts';
import { reportedStall } from '../../../src/core/api/ordinal/accepted-spec.ts';
import { ordinalSets } from '../../../src/core/api/ordinal/any-set.ts';
import {
  controllerRevisions,
  pods,
  persistentVolumeClaims,
} from '../../../src/core/api/resources.ts';
import { cannotRun } from '../../../src/core/workload/plan/pod-health.ts';
import { pendingLeaves } from '../../../src/statefulset/controller/plan/membership/restart-to-leave.ts';
import { withSetDefaults } from '../../../src/statefulset/controller/plan/observed-set.ts';
import { DEFAULT_OPTIONS } from '../../../src/statefulset/controller/plan/testing/set-builder.ts';
import type { Command } from '../../../src/tools/explain/plan/command.ts';
import { buildFacts } from '../../../src/tools/explain/plan/facts.fixture.ts';
import { snapshotOf } from '../../../src/tools/explain/plan/sets/engine-view.ts';
import { explainPendingLeave } from '../../../src/tools/explain/plan/sets/explain-leaving.ts';
import { forcedRolloutSteps } from '../../../src/tools/explain/plan/sets/forced-rollout.ts';
import type { Cluster } from '../cluster.ts';
import { changeSpec } from '../quorum/story.ts';
import { NAMESPACE } from '../random-set.ts';
import { settle } from './ending.ts';
import { secretOf } from './manifests.ts';
import { release, releaseOf } from './story.ts';

const COMMAND_MS = 1000;
const WAIT_MS = 600_000;

const podsOf = ({ history }: Cluster) => [...history.objects(pods).values()];

export async function finishRotation(cluster: Cluster): Promise<void> {
  const old = podsOf(cluster).filter((pod) => secretOf(pod) !== `key-${releaseOf(cluster).key}`);
  if (old.length === 0) return;
  if (cluster.quorum!.set.kind === 'StatefulSet') deletePods(cluster, old.map(nameOf));
  else await followWhy(cluster);
  await settle(cluster);
}

export const factsIn = (cluster: Cluster) =>
  buildFacts({
    nowMs: cluster.world.nowMs,
    options: DEFAULT_OPTIONS,
    pods: podsOf(cluster),
    claims: [...cluster.history.objects(persistentVolumeClaims).values()],
    revisions: [...cluster.history.objects(controllerRevisions).values()],
  });

export const snapshotIn = (cluster: Cluster) =>
  snapshotOf(withSetDefaults(cluster.quorum!.set), factsIn(cluster));

async function followWhy(cluster: Cluster): Promise<void> {
  // For a stalled set, `why` first asks for a correct spec.
  if (reportedStall(cluster.quorum!.set)) {
    void release(cluster, {});
    await settle(cluster);
  }
  await giveUpLeaves(cluster);
  const snapshot = snapshotIn(cluster);
  const steps = snapshot.pods.flatMap((pod) => forcedRolloutSteps(pod, snapshot));
  for (const command of steps.flatMap(({ commands }) => commands))
    await runCommand(cluster, command);
}

/**
 * A removed member whose Secret was pruned cannot run `hooks.leave`. As `why` says, the user
 * removes that voter by hand, which the user of a StatefulSet always does.
 */
async function giveUpLeaves(cluster: Cluster): Promise<void> {
  const quorum = cluster.quorum!;
  for (const { ordinal, pod } of pendingLeaves(snapshotIn(cluster))) {
    const lacksSecret = pod && cannotRun(pod) && quorum.containers.prunedSecrets.has(secretOf(pod));
    if (!lacksSecret || !quorum.removeVoter(ordinal)) continue;
    for (const command of explainPendingLeave(snapshotIn(cluster), ordinal).commands)
      await runCommand(cluster, command);
    await settle(cluster);
  }
}

export async function runCommand(cluster: Cluster, { program, args }: Command): Promise<void> {
  const { world } = cluster;
  world.log('users', [program, ...args].join(' '));
  const [verb] = args;
  if (verb === 'patch') void changeSpec(cluster, JSON.parse(args.at(-1)!).spec);
  else if (verb === 'delete') deletePods(cluster, args.slice(2, args.indexOf('-n')));
  else if (verb === 'annotate')
    annotateSet(
      cluster,
      args.find((word) => word.includes('='))!,
    );
  else if (verb === 'wait') await world.run(world.elapsedMs + WAIT_MS, awaited(cluster, args));
  else if (verb !== 'backup') throw new Error(`the simulated user cannot run ${verb}`);
  await world.run(world.elapsedMs + COMMAND_MS);
}

/** The condition of a `kubectl wait`. */
function awaited(cluster: Cluster, args: readonly string[]): () => boolean {
  const set = () => cluster.quorum!.set;
  if (args.includes('--for=create')) {
    // `kubectl delete` has waited until the old pods were gone.
    const names = () => podsOf(cluster).flatMap((pod) => (isTerminating(pod) ? [] : nameOf(pod)));
    return () => args.slice(2, args.indexOf('-n')).every((name) => names().includes(name));
  }
  if (args.some((word) => word.endsWith('=OnDelete')))
    return () => JSON.stringify(set().status?.accepted?.spec).includes('"OnDelete"');
  return () =>
    isObserved(set()) && findCondition(set().status?.conditions, 'Ready')?.status === 'True';
}

function annotateSet({ users, quorum }: Cluster, assignment: string): void {
  const annotations = Object.fromEntries([assignment.split('=')]);
  void users.patch(ordinalSets, quorum!.set, { metadata: { annotations } });
}

function deletePods({ users }: Cluster, names: readonly string[]): void {
  for (const name of names) void users.client.resource(pods).delete({ namespace: NAMESPACE, name });
}
