// The Deployments, CronJobs and PVCs of a simulated release, and the rules that hold for them.
import { gzipSync } from 'node:zlib';
import { podTemplateOf } from '../../../src/core/api/core/pod/pod-specs.ts';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { semanticEqual } from '../../../src/core/api/meta/json-equal.ts';
import {
  nameOf,
  namespacedName,
  type KubernetesObject,
} from '../../../src/core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { ingresses } from '../../../src/core/api/other-resources.ts';
import { persistentVolumeClaims, pods, secrets } from '../../../src/core/api/resources.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { isUp } from '../../../src/core/workload/plan/working-pods.ts';
import { workloadApiOf } from '../../../src/tools/move/group/read-group.ts';
import { isGated, isStopped, scaleOf } from '../../../src/tools/move/plan/group/workloads.ts';
import type { Workload } from '../../../src/tools/move/plan/view.ts';
import type { World } from '../world.ts';
import { OF_RELEASE, PLACE, RELEASE, type DrawnSet } from './random-mover-set.ts';
import type { SmallCluster } from './small-cluster.ts';

const { namespace } = PLACE;
const PART = 'part';
const CRON_JOB = 'tidy';

export const isOfApplication = ({ metadata }: Pod) => metadata.labels?.[PART] !== undefined;
export const isJobPod = (podKey: string) => podKey.startsWith(`${namespace}/${CRON_JOB}-`);

const metadataOf = (name: string) => ({ namespace, name, annotations: OF_RELEASE });

function templateOf(name: string, claims: readonly string[], image = 'app:1') {
  const volumes = claims.map((claimName) => ({
    name: claimName,
    persistentVolumeClaim: { claimName },
  }));
  return {
    metadata: { labels: { [PART]: name } },
    spec: { containers: [{ name, image }], volumes },
  };
}

function deployment(name: string, replicas: number, ...template: [string[], string?]): Workload {
  const selector = { matchLabels: { [PART]: name } };
  const spec = { replicas, selector, template: templateOf(name, ...template) };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: metadataOf(name), spec };
}

function cronJob(claims: readonly string[], suspend: boolean): Workload {
  const { metadata, spec: pod } = templateOf(CRON_JOB, claims);
  const jobTemplate = {
    spec: { template: { metadata, spec: { ...pod, restartPolicy: 'Never' } } },
  };
  const spec = { schedule: '* * * * *', suspend, concurrencyPolicy: 'Forbid', jobTemplate };
  return { apiVersion: 'batch/v1', kind: 'CronJob', metadata: metadataOf(CRON_JOB), spec };
}

const apiOf = ({ name, users }: SmallCluster, workload: Workload) =>
  workloadApiOf({ name, client: users.client }, workload);

const read = (cluster: SmallCluster, workload: Workload) =>
  apiOf(cluster, workload).get(namespacedName(workload)).catch(ignoring(isNotFound));

const patchOfTemplate = ({ kind }: Workload, template: object) =>
  kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template };

export class Application {
  /** It has no PVC, and follows the only set. */
  readonly followsSet: boolean;
  readonly #world: World;
  readonly #random: Random;
  readonly #claims: readonly string[];
  readonly #workloads: readonly Workload[];
  /** By workload: the last version that an upgrade has given its running template. */
  readonly #versions = new Map<string, string>();

  constructor(world: World, random: Random, sets: readonly DrawnSet[]) {
    [this.#world, this.#random] = [world, random];
    const oneIn = (bound: number) => random.integer(bound) === 0;
    const [first] = sets;
    this.followsSet = sets.length === 1 && oneIn(3);
    const own = (...claims: string[]) => (this.followsSet ? [] : claims);
    const hasCache = oneIn(2);
    const ofSet = first && oneIn(3) ? [`data-db-${first.running[0]}`] : ['files'];
    this.#claims = own('files', 'unused', ...(hasCache ? ['keys'] : []));
    this.#workloads = [
      deployment('web', 1 + random.integer(2), own('files')),
      deployment('worker', random.integer(2), oneIn(2) ? own('files') : []),
      ...(hasCache ? [deployment('cache', 1, own('keys'), 'redis:7')] : []),
      cronJob(own(...ofSet), oneIn(6)),
    ];
  }

  async install(cluster: SmallCluster): Promise<void> {
    const { client } = cluster.users;
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    for (const name of this.#claims) {
      const claim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: metadataOf(name),
        spec,
      };
      await client.resource(persistentVolumeClaims).create(claim);
    }
    for (const workload of this.#workloads) await apiOf(cluster, workload).create(workload);
    await client.resource(ingresses).create({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: metadataOf('web'),
      spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    });
    const manifest = ['Deployment', 'CronJob', 'Ingress']
      .map((kind) => `kind: ${kind}`)
      .join('\n---\n');
    const record = gzipSync(JSON.stringify({ manifest })).toString('base64');
    const labels = { owner: 'helm', name: RELEASE.name, version: '1', status: 'deployed' };
    const metadata = { namespace, name: `sh.helm.release.v1.${RELEASE.name}.v1`, labels };
    await client
      .resource(secrets)
      .create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { release: record } });
  }

  /** Whether all Deployments have their ready pods in one of these clusters. */
  isUp(clusters: readonly SmallCluster[]): boolean {
    const ready = clusters
      .flatMap(({ history }) => [...history.objects(pods).values()])
      .filter(isUp);
    return this.#workloads.every((workload) => {
      const own = ready.filter(({ metadata }) => metadata.labels?.[PART] === nameOf(workload));
      return own.length >= (scaleOf(workload).replicas ?? 0);
    });
  }

  /**
   * `helm upgrade` sets the replicas and `suspend` again, also where a move has stopped the
   * workload. Where that runs, it also brings a new version.
   */
  async upgrade(cluster: SmallCluster, { removesGate }: { removesGate: boolean }): Promise<void> {
    for (const workload of this.#workloads) {
      const live = await read(cluster, workload);
      if (!live) continue;
      const version =
        isGated(live) || this.#random.integer(2) ? undefined : `${this.#world.elapsedMs}`;
      const template = {
        ...(version && { metadata: { annotations: { version } } }),
        ...(removesGate && { spec: { schedulingGates: null } }),
      };
      const spec = { ...scaleOf(workload), ...patchOfTemplate(workload, template) };
      const body = { metadata: { resourceVersion: live.metadata.resourceVersion }, spec };
      await apiOf(cluster, workload).patch(namespacedName(workload), { type: 'merge', body });
      if (version) this.#versions.set(nameOf(workload), version);
    }
  }

  async checkEnd(goal: SmallCluster, other: SmallCluster): Promise<void> {
    const fail = (text: string) => this.#world.fail('comesRight', text);
    for (const workload of this.#workloads) {
      const [live, left] = [await read(goal, workload), await read(other, workload)];
      const name = nameOf(workload);
      if (!live || isGated(live) || !semanticEqual(scaleOf(live), scaleOf(workload)))
        fail(`${name} is ${JSON.stringify(live?.spec)}`);
      if (left && !isStopped(left) && !isGated(left)) fail(`${name} can run in ${other.name}`);
      const version = live && podTemplateOf(live)?.metadata?.annotations?.['version'];
      if (version !== this.#versions.get(name))
        this.#world.fail('keepsTemplates', `${name} has the version ${version}`);
      const keys = [live, left].flatMap((one) => Object.keys(one?.metadata.annotations ?? {}));
      const marks = keys.filter((key) => key.startsWith('ordinal.dev/move'));
      if (marks.length > 0) fail(`${name} has ${marks.join()}`);
    }
    const { client } = goal.users;
    const lists = [
      await client.resource(persistentVolumeClaims).list(),
      await client.resource(ingresses).list(),
    ];
    const names = lists.flatMap(({ items }): readonly KubernetesObject[] => items).map(nameOf);
    for (const name of [...this.#claims, 'web'])
      if (!names.includes(name)) fail(`${goal.name} lacks ${name}`);
    if (!this.isUp([goal])) fail('the Deployments are not ready');
  }
}
