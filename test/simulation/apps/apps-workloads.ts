// What users do to what runs beside a database: each with its name as a switch.
import { nameOf } from '../../../src/core/api/meta/object.ts';
import { daemonSets, jobs } from '../../../src/core/api/other-resources.ts';
import { deployments, pods } from '../../../src/core/api/resources.ts';
import { seededRandom, type Random } from '../../../src/core/base/random.ts';
import type { Cluster } from '../cluster.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';
import type { Step } from '../scenario.ts';
import { BROKEN_IMAGE } from '../simulated-node.ts';
import { pickFrom } from '../workloads.ts';
import { isOfReplicaSet } from './deployment-promise.ts';
import { randomDaemonSet, randomDeployment, randomJob, templateOf } from './random-apps.ts';

type Workload = (cluster: Cluster, step: Step) => Promise<unknown>;

/** Sizes in the middle of an update tell most. */
const REPLICAS_MAX = 15;

export const appsWorkloads: Readonly<Record<string, Workload>> = {
  'scale-deployment': (cluster, { pick }) =>
    changeDeployment(cluster, { replicas: pick % (REPLICAS_MAX + 1) }),
  'update-deployment': (cluster, { strength }) =>
    changeDeployment(cluster, { template: templateOf('front', IMAGES[strength % IMAGES.length]) }),
  'break-deployment': (cluster) =>
    changeDeployment(cluster, { template: templateOf('front', BROKEN_IMAGE) }),
  'delete-front-pod': async ({ history, users }, step) => {
    const pod = pickFrom([...history.objects(pods).values()].filter(isOfReplicaSet), step);
    if (pod) await users.client.resource(pods).delete({ namespace: NAMESPACE, name: nameOf(pod) });
  },
  'update-daemonset': async ({ history, users }, { strength }) => {
    const [set] = history.objects(daemonSets).values();
    const template = templateOf('agent', IMAGES[strength % IMAGES.length]);
    if (set) await users.patch(daemonSets, set, { spec: { template } });
  },
  'apps-crash': async ({ appsManager }, { durationMs }) => appsManager?.crash(durationMs),
  'run-job': ({ users }, { index, pick }) =>
    users.client.resource(jobs).create(randomJob(`batch-${index}`, seededRandom(pick))),
};

async function changeDeployment({ history, users }: Cluster, spec: object): Promise<void> {
  const [deployment] = history.objects(deployments).values();
  if (deployment) await users.patch(deployments, deployment, { spec });
}

export async function createApps({ users }: Cluster, random: Random): Promise<void> {
  const { client } = users;
  await client.resource(deployments).create(randomDeployment(random));
  await client.resource(daemonSets).create(randomDaemonSet(random));
  await client.resource(jobs).create(randomJob('batch', random));
}

/** The author of a template that never becomes ready fixes it. */
export async function healApps(cluster: Cluster): Promise<void> {
  const [deployment] = cluster.history.objects(deployments).values();
  if (deployment?.spec?.template.spec?.containers[0]?.image !== BROKEN_IMAGE) return;
  await changeDeployment(cluster, { template: templateOf('front', IMAGES[1]) });
}
