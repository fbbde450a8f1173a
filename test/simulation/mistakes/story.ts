// What an ordinary user does to a database with a quorum. A StatefulSet gets the same commands.
import { nameOf, isObserved } from '../../../src/core/api/meta/object.ts';
import { ignoring, isInvalid } from '../../../src/core/api/meta/status-error.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { groupVersion } from '../../../src/core/api/resource-definition.ts';
import { podDisruptionBudgets, statefulSets } from '../../../src/core/api/resources.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { adoptSet } from '../../../src/statefulset/controller/adopt/adopt-set.ts';
import { pausePatch, resumePatch } from '../../../src/statefulset/rollout/plan/rollout-changes.ts';
import type { Cluster } from '../cluster.ts';
import { changeSpec } from '../quorum/story.ts';
import { claimTemplates } from '../random-database.ts';
import { NAMESPACE } from '../random-set.ts';
import { setResource, type Step } from '../scenario.ts';
import {
  FIRST_RELEASE,
  manifestOf,
  REFUSED_MISTAKES,
  STORED_MISTAKES,
  type Mistake,
  type Release,
} from './manifests.ts';

type Workload = (cluster: Cluster, step: Step) => Promise<unknown>;

const releases = new WeakMap<Cluster, Release>();
/** The stories whose user has applied a mistake. */
const withMistakes = new WeakSet<Cluster>();

/** What the user's manifest says now, apart from its mistakes. */
export const releaseOf = (cluster: Cluster) => releases.get(cluster) ?? FIRST_RELEASE;

export function release(cluster: Cluster, change: Partial<Release>): Promise<void> {
  releases.set(cluster, { ...releaseOf(cluster), ...change });
  return changeSpec(cluster, manifestOf(releaseOf(cluster)));
}

function patchSet(cluster: Cluster, patchOf: typeof pausePatch): Promise<void> {
  const { set } = cluster.quorum!;
  return cluster.users.patch<AnySet>(setResource(set), set, patchOf(set).body as object);
}

function applyMistake(
  cluster: Cluster,
  mistakes: readonly Mistake[],
  { pick, ...change }: Pick<Step, 'pick'> & Partial<Release>,
) {
  const manifest = manifestOf({ ...releaseOf(cluster), ...change });
  withMistakes.add(cluster);
  mistakes[pick % mistakes.length]!(manifest);
  return changeSpec(cluster, manifest);
}

/** As Helm does, the user prunes the old Secret only after an apply that has succeeded. */
async function rotate(cluster: Cluster, apply: (key: number) => Promise<void>): Promise<void> {
  const { key } = releaseOf(cluster);
  await apply(key + 1);
  if (!cluster.scenario.keepsSecrets) cluster.quorum!.containers.prunedSecrets.add(`key-${key}`);
}

/** After a mistake, the user changes the retention policy, and then scales between 3 and 5. */
const mistakeThenScale: Workload = async (cluster, { pick, strength, durationMs }) => {
  const { users, quorum } = cluster;
  await applyMistake(cluster, STORED_MISTAKES, { pick }).catch(ignoring(isInvalid));
  // The user looks at the result before the next command.
  do await users.pause(durationMs);
  while (!isObserved(quorum!.set));
  const whenScaled = strength < 5 ? 'Retain' : 'Delete';
  await changeSpec(cluster, {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled },
  });
  const replicas = quorum!.set.spec?.replicas === 3 ? 5 : 3;
  await changeSpec(cluster, { replicas });
  await protectTwin(cluster, replicas);
};

export const userEdits: Readonly<Record<string, Workload>> = {
  'new-image': (cluster, { index }) => release(cluster, { image: `app:good-${index}` }),
  'one-way-upgrade': (cluster, { strength }) =>
    release(cluster, {
      format: releaseOf(cluster).format + 1,
      convertsMs: strength < 3 ? 70_000 : 0,
    }),
  rotate: (cluster) => rotate(cluster, (key) => release(cluster, { key })),
  // A stored mistake would let the user prune, which the guide names as an exception.
  'rotate-with-mistake': (cluster, { pick }) =>
    rotate(cluster, (key) => applyMistake(cluster, REFUSED_MISTAKES, { pick, key })),
  mistake: (cluster, { pick }) =>
    applyMistake(cluster, [...REFUSED_MISTAKES, ...STORED_MISTAKES], { pick }),
  'mistake-then-scale': mistakeThenScale,
  'larger-volumes': (cluster) =>
    changeSpec(cluster, {
      ...manifestOf(releaseOf(cluster)),
      volumeClaimTemplates: claimTemplates('2Gi'),
    }),
  pause: async (cluster, { durationMs, strength }) => {
    await patchSet(cluster, pausePatch);
    if (strength < 5) return;
    await cluster.users.pause(3 * durationMs);
    await patchSet(cluster, resumePatch);
  },
  'canary-is-promoted': (cluster) =>
    changeSpec(cluster, { updateStrategy: { rollingUpdate: { partition: 0 } } }),
  'broken-image': (cluster, { index }) => {
    const image = `app:crashes-${index}`;
    cluster.quorum!.containers.defects.set(image, 'crashes');
    return release(cluster, { image });
  },
};

/**
 * A story either holds rollouts or prunes Secrets. With both, the outcome depends on how far each
 * kind had come when the hold began, so the twins could not be compared.
 */
const RELEASES = ['new-image', 'one-way-upgrade', 'larger-volumes'];
export const WITH_HOLDS = [...RELEASES, 'mistake', 'pause', 'canary-is-promoted'];
export const WITH_PRUNING = [...RELEASES, 'rotate', 'rotate'];

/**
 * The user repeats the command if it found no controller, because all of them had crashed, or if a
 * mistake has made the new OrdinalSet invalid while the command ran.
 */
export const adopt: Workload = async (cluster, step) => {
  const { users, quorum } = cluster;
  const { client, clock } = users;
  const name = nameOf(quorum!.set);
  try {
    await adoptSet({ client, clock, namespace: NAMESPACE, name, from: 'StatefulSet' });
  } catch (error) {
    const isOfMistake =
      withMistakes.has(cluster) && /would not be a valid OrdinalSet/.test(String(error));
    if (!isOfMistake && !/no controller for OrdinalSets/.test(String(error))) throw error;
    await users.pause(5_000);
    await adopt(cluster, step);
  }
};

/** A set with the recommended settings, or a StatefulSet that is adopted later. */
export function randomUserSet(
  random: Random,
  { isAdopted, isCanary }: Record<'isAdopted' | 'isCanary', boolean>,
): AnySet {
  const mostly = <T extends object>(fields: T) => random.integer(4) > 0 && fields;
  const spec = {
    replicas: random.integer(4) === 0 ? 5 : 3,
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    ...manifestOf(FIRST_RELEASE),
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
    ...mostly({ podManagementPolicy: 'Parallel' }),
    ...(isCanary && { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 2 } } }),
  } as AnySet['spec'] & {};
  const metadata = { name: 'db', namespace: NAMESPACE };
  if (isAdopted)
    return { apiVersion: groupVersion(statefulSets), kind: 'StatefulSet', metadata, spec };
  const leave = { command: ['leave'] };
  const own = {
    hooks: { leave },
    ...mostly({ minAvailable: 'Majority' }),
    ...mostly({
      leader: { selector: { matchLabels: { role: 'primary' } } },
      hooks: { leave, handOver: { command: ['hand-over'] } },
    }),
  };
  const apiVersion = groupVersion(setResource({ kind: 'OrdinalSet' }));
  return { apiVersion, kind: 'OrdinalSet', metadata, spec: { ...spec, ...own } };
}

/**
 * The user of a StatefulSet writes the PDB that `minAvailable` asks for. Without it, an eviction
 * that costs the twin its quorum could also happen to end a stuck rollout.
 */
export async function protectTwin({ users, scenario }: Cluster, replicas: number) {
  const { kind, metadata, spec }: AnySet = scenario.sets[0]!;
  if (kind !== 'StatefulSet' || spec?.minAvailable === undefined) return;
  const budget = {
    selector: spec.selector,
    minAvailable: Math.floor(replicas / 2) + 1,
    unhealthyPodEvictionPolicy: 'AlwaysAllow',
  };
  await users.client
    .resource(podDisruptionBudgets)
    .apply(
      { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec: budget },
      { fieldManager: 'user' },
    );
}
