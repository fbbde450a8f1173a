// What an ordinary user does to a database with a quorum. A StatefulSet gets the same commands.
import { nameOf } from '../../../src/core/api/meta/object.ts';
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
import { FIRST_RELEASE, manifestOf, MISTAKES, type Release } from './manifests.ts';

type Workload = (cluster: Cluster, step: Step) => Promise<unknown>;

const releases = new WeakMap<Cluster, Release>();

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

export const userEdits: Readonly<Record<string, Workload>> = {
  'new-image': (cluster, { index }) => release(cluster, { image: `app:good-${index}` }),
  'one-way-upgrade': (cluster, { strength }) =>
    release(cluster, {
      format: releaseOf(cluster).format + 1,
      convertsMs: strength < 3 ? 70_000 : 0,
    }),
  'rotate-and-prune': async (cluster) => {
    const { key } = releaseOf(cluster);
    await release(cluster, { key: key + 1 });
    cluster.quorum!.containers.prunedSecrets.add(`key-${key}`);
  },
  mistake: (cluster, { pick }) => {
    const manifest = manifestOf(releaseOf(cluster));
    MISTAKES[pick % MISTAKES.length]!(manifest);
    return changeSpec(cluster, manifest);
  },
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
export const WITH_PRUNING = [...RELEASES, 'rotate-and-prune', 'rotate-and-prune'];

/** The user repeats the command if it found no controller, because all of them had crashed. */
export const adopt: Workload = async (cluster, step) => {
  const { users, quorum } = cluster;
  const { client, clock } = users;
  const name = nameOf(quorum!.set);
  try {
    await adoptSet({ client, clock, namespace: NAMESPACE, name, from: 'StatefulSet' });
  } catch (error) {
    if (!String(error).includes('no controller for OrdinalSets')) throw error;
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
    ...mostly({ podManagementPolicy: 'Parallel' }),
    ...(isCanary && { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 2 } } }),
  } as AnySet['spec'] & {};
  const metadata = { name: 'db', namespace: NAMESPACE };
  if (isAdopted)
    return { apiVersion: groupVersion(statefulSets), kind: 'StatefulSet', metadata, spec };
  const own = {
    ...mostly({ minAvailable: 'Majority' }),
    ...mostly({
      leader: { selector: { matchLabels: { role: 'primary' } } },
      hooks: { handOver: { command: ['hand-over'] } },
    }),
  };
  const apiVersion = groupVersion(setResource({ kind: 'OrdinalSet' }));
  return { apiVersion, kind: 'OrdinalSet', metadata, spec: { ...spec, ...own } };
}

/**
 * The user of a StatefulSet writes the PDB that `minAvailable` asks for. Without it, an eviction
 * that costs the twin its quorum could also happen to end a stuck rollout.
 */
export async function protectTwin({ users }: Cluster, { kind, metadata, spec }: AnySet) {
  if (kind !== 'StatefulSet' || spec?.minAvailable === undefined) return;
  await users.client.resource(podDisruptionBudgets).create({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata,
    spec: { selector: spec.selector, minAvailable: Math.floor(spec.replicas! / 2) + 1 },
  });
}
