// What users, and chance, do to a database: each with its name as a switch.
import type { Pod } from '../../src/core/api/generated/types.ts';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../src/core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { LEAVING_ANNOTATION } from '../../src/core/api/ordinal/hook-marks.ts';
import { isSurgeMember } from '../../src/core/api/ordinal/pod-identity.ts';
import { persistentVolumeClaims, pods } from '../../src/core/api/resources.ts';
import { seededRandom } from '../../src/core/base/random.ts';
import { isLeaderPod } from '../../src/core/workload/plan/leader-pod.ts';
import type { Cluster } from './cluster.ts';
import { isPrimary } from './database-user.ts';
import { ordinalOf } from './plan-rules.ts';
import {
  claimTemplates,
  randomChange,
  runningOrdinals,
  SIZES,
  templateOf,
} from './random-database.ts';
import { IMAGES, NAMESPACE } from './random-set.ts';
import type { Step } from './scenario.ts';
import { FAULTS_END_MS } from './world.ts';

type Workload = (cluster: Cluster, step: Step) => Promise<unknown> | undefined;

export const databaseWorkloads: Readonly<Record<string, Workload>> = {
  'change-database': (cluster, { pick }) => patch(cluster, randomChange(seededRandom(pick))),
  'scale-database': (cluster, { strength }) => patch(cluster, { replicas: 1 + (strength % 5) }),
  'rest-member': async (cluster, { strength, durationMs }) => {
    await patch(cluster, { ordinals: { offline: [strength % 4] } });
    await cluster.users.pause(durationMs);
    if (strength < 7) await patch(cluster, { ordinals: { offline: [] } });
  },
  'move-leader-up': async ({ database }) => database?.moveUp(),
  'grow-volumes': (cluster, { strength }) =>
    patch(cluster, { volumeClaimTemplates: claimTemplates(SIZES[strength % SIZES.length]!) }),
  'fill-volume': async ({ database }, { pick }) => database?.fill(pick),
  'damage-member': async ({ database }, { pick }) => database?.damage(pick),
  // What the controller knew of the leader is needed only while there is none.
  'restart-without-leader': async (cluster, { strength }) => {
    await until(cluster, () => primaryOf(cluster) !== undefined);
    await until(cluster, () => primaryOf(cluster) === undefined);
    await cluster.users.pause(strength * 300);
    if (cluster.world.elapsedMs >= FAULTS_END_MS) return;
    for (const engine of cluster.engines) if (engine.isRunning) engine.crash();
  },
  'scale-during-election': async (cluster, { pick, strength, durationMs }) => {
    if (pick % 2 === 0) cluster.database?.moveUp();
    await cluster.users.pause(durationMs);
    cluster.database?.depose(ELECTION_MS_MAX * ((1 + strength) / 10));
    await cluster.users.pause(pick % 3000);
    await patch(cluster, { replicas: 1 + (pick % 3) });
  },
  'lose-leader-in-update': async (cluster, { pick, strength }) => {
    // The extra member is alone with the last writes only when it replaces a single member.
    if (pick % 2 === 0) {
      const updateStrategy = { rollingUpdate: { maxSurge: 1, partition: 0 } };
      await patch(cluster, { replicas: 1, ordinals: NO_HOLES, updateStrategy });
      await until(cluster, () => membersOf(cluster).length === 1);
    }
    const before = primaryOf(cluster);
    await patch(cluster, { template: templateOf(IMAGES[pick % IMAGES.length]!) });
    await until(cluster, () => ![undefined, before].includes(primaryOf(cluster)));
    await cluster.users.pause(strength * 1000);
    const name = primaryOf(cluster);
    // As when its node evicts it: no budget and no hook is asked.
    if (name !== undefined && cluster.world.elapsedMs < FAULTS_END_MS) {
      await cluster.users.client.resource(pods).delete({ namespace: NAMESPACE, name });
    }
  },
};

/** Well within the 30 s that OS-321 allows for an election. */
const ELECTION_MS_MAX = 20_000;

const membersOf = ({ history }: Cluster) =>
  [...history.objects(pods).values()].filter((pod) => controllerOf(pod)?.kind === ordinalSets.kind);

const primaryOf = (cluster: Cluster) => membersOf(cluster).find(isPrimary)?.metadata.name;

async function until({ users, world }: Cluster, holds: () => boolean): Promise<void> {
  while (!holds() && world.elapsedMs < FAULTS_END_MS) await users.pause(500);
}

/** These go wrong under a database, beside what happens to it. */
export const DATABASE_FAULTS = [
  'engine-crash',
  'engine-crash-after-effect',
  'manager-crash',
  'watch-delay',
  'watch-reset',
  'api-conflict',
  'api-lost-answer',
  'store-crash',
  'node-lost',
  'node-restart',
  'node-reboot',
] as const;

async function patch({ history, users }: Cluster, spec: object): Promise<void> {
  const [set] = history.objects(ordinalSets).values();
  if (set) await users.patch(ordinalSets, set, { spec });
}

const NO_HOLES = { offline: [], removed: [] };

/** What a user does in the end who wants the database up to date, with room for its data. */
export async function tidyUp(cluster: Cluster): Promise<void> {
  const { history, database } = cluster;
  const [set] = history.objects(ordinalSets).values();
  if (!set) return;
  const isWanted = (pod: Pod) => runningOrdinals(set).includes(ordinalOf(nameOf(pod)));
  const broken = (database?.brokenPods ?? []).filter((pod) => !isTerminating(pod));
  // A broken leader is not removed, and the set reports why. It has to be repaired first.
  const needed = broken.find((pod) => isLeaderPod(set, pod) && !isWanted(pod));
  const held = findCondition(set.status?.conditions, 'Progressing')?.message ?? '';
  if (needed && /the removal of \S+ is blocked/.test(held)) {
    await patch(cluster, { replicas: 1 + ordinalOf(nameOf(needed)), ordinals: NO_HOLES });
    return;
  }
  // A database that accepts no writes gets back the last primary, if the user has scaled it away.
  const { lastPrimary, hasStoppedAll } = cluster.databaseUser;
  const acceptsWrites = database?.hasLeader === true;
  if (!acceptsWrites && lastPrimary !== undefined && !runningOrdinals(set).includes(lastPrimary)) {
    await patch(cluster, { replicas: 1 + lastPrimary, ordinals: NO_HOLES });
    return;
  }
  // Who has stopped all members starts them again before others.
  if (hasStoppedAll && !acceptsWrites && set.spec?.ordinals?.offline?.length) {
    await patch(cluster, { ordinals: { offline: [] } });
    return;
  }
  // A broken member that is to be removed or taken offline is let go by hand.
  const going = broken.find(
    (pod) =>
      pod !== needed &&
      (pod.metadata.annotations?.[LEAVING_ANNOTATION] !== undefined ||
        (!isSurgeMember(pod) && !isWanted(pod))),
  );
  await giveUpLeave(cluster, set, going);
  if (going) {
    const name = { namespace: NAMESPACE, name: nameOf(going) };
    const preconditions = { uid: uidOf(going) };
    await cluster.users.client.resource(pods).delete(name, { preconditions });
  }
  const { paused, updateStrategy, volumeClaimTemplates, volumeGrowth } = set.spec ?? {};
  const isHeld = paused === true || (updateStrategy?.rollingUpdate?.partition ?? 0) > 0;
  if (isHeld) {
    await patch(cluster, { paused: false, updateStrategy: { rollingUpdate: { partition: 0 } } });
  }
  const [full] = database?.fullClaims ?? [];
  // With volumeGrowth nobody has to.
  if (full === undefined || volumeGrowth) return;
  const size = volumeClaimTemplates?.[0]?.spec?.resources?.requests?.['storage'] ?? '';
  const next = `${2 * Number.parseInt(size)}Gi`;
  await patch(cluster, { volumeClaimTemplates: claimTemplates(next) });
}

/** As the guide says, for a member that is broken or that the set cannot start. */
async function giveUpLeave(
  { users }: Cluster,
  set: AnySet,
  broken: Pod | undefined,
): Promise<void> {
  const { message = '' } = findCondition(set.status?.conditions, 'Progressing') ?? {};
  const name =
    broken?.metadata.name ??
    /(\S+) has yet to run hooks.leave: it cannot be started/.exec(message)?.[1];
  if (name === undefined || !set.spec?.hooks?.leave) return;
  const annotations = {
    'apps.ordinal.dev/skip-leave': `${ordinalOf(name)}@${set.metadata.generation}`,
  };
  await users.patch(ordinalSets, set, { metadata: { annotations } });
}

/** A member that is broken for good gets an empty volume: the others have its data. */
export async function replaceDamaged({ users, history, database }: Cluster): Promise<void> {
  const claim = database?.damagedClaim;
  if (!claim) return;
  await users.client
    .resource(persistentVolumeClaims)
    .delete({ namespace: NAMESPACE, name: nameOf(claim) });
  const user = [...history.objects(pods).values()].find((pod) =>
    pod.spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === nameOf(claim)),
  );
  if (user) await users.client.resource(pods).delete({ namespace: NAMESPACE, name: nameOf(user) });
}
