// How a story of a database with a quorum ends: first nobody helps, and then the spec is corrected.
import { findCondition } from '../../../src/core/api/meta/conditions.ts';
import { nameOf } from '../../../src/core/api/meta/object.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, pods } from '../../../src/core/api/resources.ts';
import { ABANDONED_ANNOTATION } from '../../../src/statefulset/controller/plan/volumes/abandoned-migration.ts';
import type { Cluster } from '../cluster.ts';
import { memberOrdinals, runningOrdinals } from '../random-database.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';
import type { Scenario } from '../scenario.ts';
import { isReadyAndComplete } from './outcomes.ts';
import { spreadTemplate } from './random-quorum-set.ts';
import { changeSpec, quorumDisasters } from './story.ts';
import { isMajority } from './voters.ts';

const UNAIDED_MS = 240_000;
const CORRECTED_MS = 900_000;

/**
 * The same story with a StatefulSet, whose API drops the fields that it does not have. It lacks a
 * member that is offline from the start, which would otherwise give it one more voter.
 */
export function withStatefulSet(scenario: Scenario): Scenario {
  const set: AnySet = scenario.sets[0]!;
  const running = runningOrdinals(set);
  const lacks = memberOrdinals(set).findIndex((ordinal) => !running.includes(ordinal));
  const spec = { ...scenario.sets[0]!.spec!, replicas: running.length };
  const sets = [{ ...set, apiVersion: 'apps/v1', kind: 'StatefulSet', spec }];
  return { ...scenario, kind: 'StatefulSet', sets, ...(lacks >= 0 && { lacks }) };
}

/** Waits for the consequences of the faults first, because the last of them may cost the quorum. */
export async function regainsQuorum({ world, quorum }: Cluster): Promise<boolean> {
  const hasQuorum = () => quorum!.serving.length > 0;
  await world.run(world.elapsedMs + UNAIDED_MS / 2);
  await world.run(world.elapsedMs + UNAIDED_MS / 2, hasQuorum);
  return hasQuorum();
}

export async function correctAndConverge(cluster: Cluster): Promise<void> {
  const { world, scenario, history } = cluster;
  const database = cluster.quorum!;
  for (const step of scenario.steps) quorumDisasters[step.name]?.(cluster, step)?.catch(() => {});
  await world.run(world.elapsedMs + 20_000);

  const reverts = scenario.seed % 2 === 0 && !database.containers.defects.has(IMAGES[0]);
  const image = reverts ? IMAGES[0] : 'app:corrected';
  world.log('users', `the spec is corrected to ${image}`);
  void changeSpec(cluster, {
    template: spreadTemplate(image),
    paused: false,
    ordinals: { offline: [] },
    updateStrategy: { rollingUpdate: { partition: 0 } },
    ...(waitsInOrder(cluster) && { podManagementPolicy: 'Parallel' }),
  });
  retryMigration(cluster);
  await world.run(world.elapsedMs + 5_000);
  const hasConverged = () =>
    isReadyAndComplete(database.set) &&
    database.serving.length === database.set.spec?.replicas &&
    [...history.objects(pods).values()].every(({ spec }) => spec?.containers[0]?.image === image);
  await world.run(world.elapsedMs + CORRECTED_MS, hasConverged);
  if (!hasConverged()) world.fail('correctionWorks', describeState(cluster));
}

/** OS-422: after a copy has found no node in time, the user removes the mark as `why` advises. */
function retryMigration({ history, users }: Cluster): void {
  const body = { metadata: { annotations: { [ABANDONED_ANNOTATION]: null } } };
  for (const claim of history.objects(persistentVolumeClaims).values()) {
    if (claim.metadata.annotations?.[ABANDONED_ANNOTATION])
      users.patch(persistentVolumeClaims, claim, body).catch(() => {});
  }
}

/**
 * The deadlock of OrderedReady, which a StatefulSet has too: a pod is not created until a lower one
 * is ready, which needs that pod for its quorum. The policy is what the user has to correct.
 */
export function waitsInOrder({ quorum, history }: Cluster): boolean {
  const { set, voters } = quorum!;
  const present = voters.filter((voter) => history.objects(pods).has(`${NAMESPACE}/db-${voter}`));
  return set.spec?.podManagementPolicy !== 'Parallel' && !isMajority(present, voters);
}

export function describeState({ quorum, history }: Cluster): string {
  const { set, voters, serving } = quorum!;
  const { reason, message = '' } = findCondition(set.status?.conditions, 'Progressing') ?? {};
  const images = [...history.objects(pods).values()].map(
    (pod) => `${nameOf(pod)} ${pod.spec?.containers[0]?.image}`,
  );
  return `[${serving.join()}] of [${voters.join()}] serve; ${images.toSorted().join(', ')}; ${reason}: ${message}`;
}
