// What users and chance do to a database with a quorum. A StatefulSet goes through the same steps,
// and its API ignores or refuses the changes that only an OrdinalSet has.
import type { Pod, StatefulSet } from '../../../src/core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { nodes, pods } from '../../../src/core/api/resources.ts';
import type { Cluster } from '../cluster.ts';
import { claimTemplates, memberOrdinals } from '../random-database.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';
import { OTHER_CLASS } from '../reverts/edits.ts';
import { setResource, type Step } from '../scenario.ts';
import type { Defect } from './containers.ts';
import { OFFLINE_AT_FIRST, overrideOf, spreadTemplate } from './random-quorum-set.ts';

type Workload = (cluster: Cluster, step: Step) => Promise<unknown> | undefined;

const databaseOf = ({ quorum }: Cluster) => quorum!;

export async function changeSpec(cluster: Cluster, spec: object): Promise<void> {
  const { set } = databaseOf(cluster);
  await cluster.users.patch<AnySet>(setResource(set), set, { spec });
}

/** The twins whose story has brought the offline member back. */
const completed = new WeakSet<Cluster>();

const lackedBy = (cluster: Cluster) =>
  completed.has(cluster) ? undefined : cluster.scenario.lacks;

const scale = (cluster: Cluster, replicas: number) =>
  changeSpec(cluster, { replicas: lackedBy(cluster) === undefined ? replicas : replicas - 1 });

async function takeOffline(cluster: Cluster, offline: readonly number[]): Promise<void> {
  const returns = lackedBy(cluster) !== undefined && !offline.includes(OFFLINE_AT_FIRST);
  if (!returns) return changeSpec(cluster, { ordinals: { offline } });
  completed.add(cluster);
  await scale(cluster, databaseOf(cluster).set.spec!.replicas! + 1);
}

function pickedPod(cluster: Cluster, { pick }: Step): Pod | undefined {
  const lacked = lackedBy(cluster);
  const members = memberOrdinals(databaseOf(cluster).set);
  const ordinals = lacked === undefined ? members : members.toSpliced(lacked, 0, -1);
  return cluster.history.objects(pods).get(`${NAMESPACE}/db-${ordinals[pick % ordinals.length]}`);
}

const onPod =
  (act: (pod: Pod, cluster: Cluster, step: Step) => unknown): Workload =>
  async (cluster, step) => {
    const pod = pickedPod(cluster, step);
    if (pod) await act(pod, cluster, step);
  };

const nameIn = (pod: Pod) => ({ namespace: NAMESPACE, name: nameOf(pod) });
const nodeOf = (pod: Pod, cluster: Cluster) =>
  cluster.nodes.find(({ name }) => name === pod.spec?.nodeName);
const defectIn = ({ strength }: Step): Defect => (strength % 3 === 0 ? 'hangs' : 'crashes');

export const quorumEdits: Readonly<Record<string, Workload>> = {
  'good-update': (cluster, { index }) =>
    changeSpec(cluster, { template: spreadTemplate(`app:good-${index}`) }),
  'broken-update': (cluster, step) => {
    const image = `app:${defectIn(step)}-${step.index}`;
    databaseOf(cluster).containers.defects.set(image, defectIn(step));
    return changeSpec(cluster, { template: spreadTemplate(image) });
  },
  revert: (cluster) => changeSpec(cluster, { template: spreadTemplate(IMAGES[0]) }),
  'change-cpu': (cluster, { strength }) =>
    cluster.users.patchSet(databaseOf(cluster).set as StatefulSet, {
      template: {
        spec: {
          containers: [{ name: 'main', resources: { requests: { cpu: `${110 + strength}m` } } }],
        },
      },
    }),
  'change-replicas': (cluster, { pick }) => scale(cluster, 3 + (pick % 3)),
  'scale-to-three': (cluster) => scale(cluster, 3),
  'remove-ordinal': (cluster, { pick }) =>
    changeSpec(cluster, { ordinals: { removed: [2 + (pick % 3)] } }),
  'take-offline': async (cluster, { pick, durationMs }) => {
    await takeOffline(cluster, [pick % 5]);
    await cluster.users.pause(durationMs);
    await takeOffline(cluster, []);
  },
  'change-override': (cluster, { pick, index }) =>
    changeSpec(cluster, { overrides: [overrideOf(pick % 4, `step-${index}`)] }),
  'change-volumes': (cluster, { pick }) => {
    const storageClassName = pick % 2 === 0 ? OTHER_CLASS : 'local';
    const volumeClaimTemplates = claimTemplates('2Gi').map((claim) => ({
      ...claim,
      spec: { ...claim.spec, storageClassName },
    }));
    return changeSpec(cluster, { volumeClaimTemplates });
  },
};

/** The other steps go on meanwhile. A StatefulSet ignores the field, and keeps running. */
export const stopAndStart: Workload = async (cluster, { durationMs }) => {
  await changeSpec(cluster, { stopped: true });
  await cluster.users.pause(durationMs);
  await changeSpec(cluster, { stopped: false });
};

/** Returns what starts the set again. */
export async function stopMembers(cluster: Cluster): Promise<() => Promise<void>> {
  const { history, quorum, users } = cluster;
  const { kind, spec }: AnySet = quorum!.set;
  quorum!.keepsVoters = true;
  if (kind === 'StatefulSet') {
    await changeSpec(cluster, { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } });
  }
  await changeSpec(cluster, kind === 'StatefulSet' ? { replicas: 0 } : { stopped: true });
  do await users.pause(2000);
  while (history.objects(pods).size > 0);
  return () => changeSpec(cluster, { replicas: spec?.replicas, stopped: false });
}

export const quorumAccidents: Readonly<Record<string, Workload>> = {
  'container-restarts': onPod((pod, cluster, { durationMs }) =>
    databaseOf(cluster).containers.downUntilMs.set(
      uidOf(pod),
      cluster.world.elapsedMs + 2 * durationMs,
    ),
  ),
  'probe-fails': onPod((pod, cluster, { durationMs }) =>
    databaseOf(cluster).containers.unreadyUntilMs.set(
      uidOf(pod),
      cluster.world.elapsedMs + 2 * durationMs,
    ),
  ),
  'pod-is-deleted': onPod((pod, { users }) => users.client.resource(pods).delete(nameIn(pod))),
  'pod-fails': onPod((pod, { moods }) => moods.set(uidOf(pod), 'failed')),
  'pod-is-evicted': onPod((pod, { users }) =>
    users.client
      .resource(pods)
      .createSubresource(
        { ...nameIn(pod), subresource: 'eviction' },
        { apiVersion: 'policy/v1', kind: 'Eviction', metadata: nameIn(pod) },
      ),
  ),
  'node-is-cut-off': onPod(async (pod, cluster, { durationMs }) => {
    const link = nodeOf(pod, cluster)?.link;
    if (!link) return;
    link.blocked = true;
    await cluster.users.pause(5 * durationMs);
    link.blocked = false;
  }),
  'data-grows': async (cluster) => void (databaseOf(cluster).usedBytes += 0.8 * 2 ** 30),
};

/** These happen at most once, after the other faults. Only the user or the set can repair them. */
export const quorumDisasters: Readonly<Record<string, Workload>> = {
  // As when a certificate in the image expires, so that every member is down.
  'images-stop-working': async (cluster, step) => {
    for (const { spec } of cluster.history.objects(pods).values()) {
      databaseOf(cluster).containers.defects.set(spec?.containers[0]?.image ?? '', defectIn(step));
    }
  },
  'node-is-destroyed': onPod(async (pod, cluster) => {
    const { set, serving, voters } = databaseOf(cluster);
    const node = nodeOf(pod, cluster);
    const canRecover = set.spec?.memberReplacement && serving.length >= Math.max(voters.length, 3);
    const victims = [...cluster.history.objects(pods).values()].filter(
      (object) => nodeOf(object, cluster) === node,
    );
    if (!node || !canRecover || victims.length > 1) return;
    node.kill();
    cluster.reality.end(uidOf(pod));
    await cluster.users.client.resource(nodes).delete({ name: node.name });
  }),
};
