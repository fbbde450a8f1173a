// The set of `--reverts`, and what its user does: makes an edit, and takes it back at any step.
import type { PersistentVolumeClaim } from '../../../src/core/api/generated/types.ts';
import { findCondition } from '../../../src/core/api/meta/conditions.ts';
import { controllerOf, nameOf } from '../../../src/core/api/meta/object.ts';
import {
  type AnySet,
  type AnySetSpec,
  ordinalSets,
} from '../../../src/core/api/ordinal/any-set.ts';
import { groupVersion } from '../../../src/core/api/resource-definition.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
} from '../../../src/core/api/resources.ts';
import type { Random } from '../../../src/core/base/random.ts';
import type { Cluster } from '../cluster.ts';
import { templateOf } from '../random-database.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';
import type { Step } from '../scenario.ts';
import { BROKEN_IMAGE } from '../simulated-node.ts';
import { ASKED_BY_USER, CANCEL_LEAVE, REPLACE } from './pending.ts';

export const OTHER_CLASS = 'fast';

function claimTemplate(name: string, storage = '1Gi', storageClassName = 'local') {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } };
  const type = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
  return { ...type, metadata: { name }, spec: { ...spec, storageClassName } };
}

export function randomShardedSet(random: Random): AnySet {
  const oneIn = (bound: number) => random.integer(bound) === 0;
  const hasLeader = oneIn(3);
  const hook = (name: string) => ({ command: [name] });
  return {
    apiVersion: groupVersion(ordinalSets),
    kind: ordinalSets.kind,
    metadata: { name: 'db', namespace: NAMESPACE },
    spec: {
      replicas: 3 + random.integer(2),
      serviceName: 'db',
      selector: { matchLabels: { app: 'db' } },
      template: templateOf(IMAGES[0]),
      podManagementPolicy: oneIn(2) ? 'Parallel' : 'OrderedReady',
      volumeClaimTemplates: [claimTemplate('data'), ...(oneIn(2) ? [claimTemplate('logs')] : [])],
      persistentVolumeClaimRetentionPolicy: { whenScaled: oneIn(4) ? 'Retain' : 'Delete' },
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: oneIn(2) ? { maxSurge: 1 } : {} },
      volumeMigration: {},
      ...(oneIn(2) && { minAvailable: 'Majority' }),
      ...(hasLeader && { leader: { selector: { matchLabels: { role: 'primary' } } } }),
      hooks: {
        ...(!oneIn(4) && { leave: hook('leave') }),
        ...(oneIn(2) && { join: hook('join') }),
        ...(hasLeader && { handOver: hook('hand-over') }),
      },
    },
  };
}

/** A merge patch of the spec, and the one that takes it back. */
type SpecEdit = (spec: AnySetSpec, pick: number) => readonly [edit: object, revert: object];

const field = <K extends keyof AnySetSpec>(spec: AnySetSpec, key: K, value: unknown) =>
  [{ [key]: value }, { [key]: spec[key] ?? null }] as const;

const ordinals = (
  { ordinals: before }: AnySetSpec,
  key: 'removed' | 'offline' | 'start',
  value: unknown,
) => [{ ordinals: { [key]: value } }, { ordinals: { [key]: before?.[key] ?? null } }] as const;

const claims = (
  spec: AnySetSpec,
  change: (one: Pick<PersistentVolumeClaim, 'metadata'>) => object,
) => field(spec, 'volumeClaimTemplates', spec.volumeClaimTemplates?.map(change));

const SPEC_EDITS: Readonly<Record<string, SpecEdit>> = {
  'scale-down': (spec, pick) => field(spec, 'replicas', pick % 3),
  'scale-up': (spec) => field(spec, 'replicas', 5),
  'remove-ordinal': (spec, pick) => ordinals(spec, 'removed', [pick % 3]),
  'take-offline': (spec, pick) => ordinals(spec, 'offline', [pick % 3]),
  'move-start': (spec) => ordinals(spec, 'start', 1),
  'add-or-remove-volume': (spec) => {
    const [data, logs] = spec.volumeClaimTemplates ?? [];
    return field(spec, 'volumeClaimTemplates', logs ? [data] : [data, claimTemplate('logs')]);
  },
  'expand-volumes': (spec) => claims(spec, (claim) => claimTemplate(nameOf(claim), '2Gi')),
  'migrate-volumes': (spec) =>
    claims(spec, (claim) => claimTemplate(nameOf(claim), '1Gi', OTHER_CLASS)),
  'stop-migrating': (spec) => field(spec, 'volumeMigration', null),
  'update-image': (spec, pick) =>
    field(spec, 'template', templateOf(pick % 4 === 0 ? BROKEN_IMAGE : IMAGES[1])),
  'remove-leave-hook': ({ hooks }) => [
    { hooks: { leave: null } },
    { hooks: { leave: hooks?.leave ?? null } },
  ],
};

/** The user takes an edit back after at most so many writes to pods and volumes. */
const WRITES_MAX = [4, 20, 80] as const;

/** Resolves after a number of writes, or when the time of the step is over. */
function anyStep({ history, world }: Cluster, { pick, durationMs }: Step): Promise<void> {
  let left = 1 + ((pick >> 8) % WRITES_MAX[(pick >> 4) % WRITES_MAX.length]!);
  const counted: readonly unknown[] = [pods, persistentVolumeClaims, persistentVolumes];
  return new Promise((resolve) => {
    history.onEvent((_event, resource) => {
      if (counted.includes(resource) && --left === 0) resolve();
    });
    world.schedule(durationMs, resolve);
  });
}

type Workload = (cluster: Cluster, step: Step) => Promise<unknown>;

const editAndRevert =
  (edit: SpecEdit): Workload =>
  async (cluster, step) => {
    const { shards, users, world } = cluster;
    const set = shards?.set;
    if (!set?.spec) return;
    const [change, revert] = edit(set.spec, step.pick);
    world.log('users', `edit ${JSON.stringify(change)}`);
    await users.patch(ordinalSets, set, { spec: change });
    await anyStep(cluster, step);
    world.log('users', `revert to ${JSON.stringify(revert)}`);
    await users.patch(ordinalSets, set, { spec: revert });
    if (step.strength < 3) await losePod(cluster, step.pick >> 12);
  };

/** As by a node that evicts it, or by a user who wants to end a wait. A leaving pod comes first. */
async function losePod({ history, users, world }: Cluster, pick: number): Promise<void> {
  const members = [...history.objects(pods).values()].filter(controllerOf);
  const leaving = members.filter(
    ({ metadata }) => metadata.annotations?.['apps.ordinal.dev/leaving'],
  );
  const candidates = leaving.length > 0 && pick % 4 > 0 ? leaving : members;
  const pod = candidates[pick % Math.max(candidates.length, 1)];
  if (!pod) return;
  world.log('users', `delete ${nameOf(pod)}`);
  await users.client.resource(pods).delete({ namespace: NAMESPACE, name: nameOf(pod) });
}

/** Follows the advice in the status, if there is any. */
export async function cancelLeave({ shards, history, users, world }: Cluster): Promise<void> {
  const { message = '' } = findCondition(shards?.set?.status?.conditions, 'Progressing') ?? {};
  const name = message.includes(CANCEL_LEAVE) && /pod (\S+) is still leaving/.exec(message)?.[1];
  const pod = name && history.objects(pods).get(`${NAMESPACE}/${name}`);
  if (!pod) return;
  world.log('users', `cancel the leaving of ${name}`);
  shards?.cancelled(name);
  await users.patch(pods, pod, { metadata: { annotations: { [CANCEL_LEAVE]: 'true' } } });
  shards?.cancelled(name);
}

const failing =
  (hook: string): Workload =>
  async ({ shards, world }, { durationMs }) => {
    shards?.failsUntilMs.set(hook, world.elapsedMs + 6 * durationMs);
  };

export const revertWorkloads: Readonly<Record<string, Workload>> = {
  ...Object.fromEntries(
    Object.entries(SPEC_EDITS).map(([name, edit]) => [name, editAndRevert(edit)]),
  ),
  'replace-member': async (cluster, step) => {
    const { history, users } = cluster;
    const claim = history
      .objects(persistentVolumeClaims)
      .get(`${NAMESPACE}/data-db-${step.pick % 3}`);
    if (!claim) return;
    const annotate = (value: string | null) => {
      const annotations = { [REPLACE]: value, [ASKED_BY_USER]: value };
      return users.patch(persistentVolumeClaims, claim, { metadata: { annotations } });
    };
    await annotate('true');
    await anyStep(cluster, step);
    await annotate(null);
  },
  'add-budget': async (cluster, step) => {
    const budgets = cluster.users.client.resource(podDisruptionBudgets);
    const metadata = { namespace: NAMESPACE, name: 'of-chart' };
    const spec = { maxUnavailable: step.pick % 3, selector: { matchLabels: { app: 'db' } } };
    await budgets.create({ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec });
    await anyStep(cluster, step);
    if (step.strength < 4) await budgets.delete(metadata);
  },
  'lose-pod': (cluster, { pick }) => losePod(cluster, pick),
  'cancel-leave': cancelLeave,
  'leave-fails': failing('leave'),
  'join-fails': failing('join'),
  'hand-over-fails': failing('hand-over'),
  'leave-needs-cancelling': async ({ shards }) => {
    if (shards) shards.refusesWanted = true;
  },
};

/** Edits overlap, so taking back each one may not give the first spec. */
export async function applyFirstSpec(cluster: Cluster): Promise<void> {
  const { users, scenario, shards } = cluster;
  const set = shards?.set;
  const first = (scenario.sets[0] as AnySet).spec;
  if (!set) return;
  const spec = { ...first, ordinals: null, hooks: { leave: null, ...first?.hooks } };
  await users.patch(ordinalSets, set, { spec });
}
