// One namespace of a scenario: its pods, PVCs and sets as they are now, and the pods' history.
import {
  createInformerFactory,
  events,
  execInPod,
  isPodReady,
  ordinalSets,
  persistentVolumeClaims,
  pods,
  silentLogger,
  systemClock,
  systemRandom,
  type Informer,
  type InformerFactory,
  type KubernetesObject,
  type OrdinalSet,
  type PersistentVolumeClaim,
  type Pod,
} from 'ordinalset';
import { until } from '../e2e/support/until.ts';
import type { Cluster } from './cluster.ts';
import { createNamespace, type Profile } from './profiles.ts';
import { counted } from './scenario-ledger.ts';

/** Enough for the slowest step on a busy machine. */
const WAIT_SECONDS = 180;

export const isRunning = (pod: Pod | undefined): pod is Pod =>
  pod !== undefined && !pod.metadata.deletionTimestamp && isPodReady(pod);

/** A pod that had a node has begun to terminate. */
export interface Stop {
  readonly pod: string;
  /** The other pods that were ready at that moment. */
  readonly ready: readonly string[];
}

export class TestNamespace {
  readonly cluster: Cluster;
  readonly name: string;
  readonly profile: Profile;
  /** The kind of its sets, unless a scenario names another one. */
  readonly setKind: 'OrdinalSet' | 'StatefulSet';
  /** In the order in which they happened. */
  readonly stops: Stop[] = [];
  readonly #informers: InformerFactory;
  readonly #pods: Informer<Pod>;
  readonly #claims: Informer<PersistentVolumeClaim>;
  readonly #sets: Informer<OrdinalSet> | undefined;

  constructor(
    cluster: Cluster,
    name: string,
    { profile, setKind }: Pick<TestNamespace, 'profile' | 'setKind'>,
  ) {
    this.cluster = cluster;
    this.name = name;
    this.profile = profile;
    this.setKind = setKind;
    const basics = { clock: systemClock, random: systemRandom, logger: silentLogger };
    this.#informers = createInformerFactory({ client: this.client, ...basics });
    this.#pods = this.#informers.informer(pods, { namespace: name });
    this.#claims = this.#informers.informer(persistentVolumeClaims, { namespace: name });
    if (setKind === 'OrdinalSet')
      this.#sets = this.#informers.informer(ordinalSets, { namespace: name });
    const stopped = new Set<string | undefined>();
    const record = ({ metadata: { uid, name: pod = '' }, spec }: Pod) => {
      if (!spec?.nodeName) return;
      if (!stopped.has(uid)) this.stops.push({ pod, ready: this.podNames(isRunning) });
      stopped.add(uid);
    };
    this.#pods.addEventHandler({
      update: (_, pod) => {
        if (pod.metadata.deletionTimestamp) record(pod);
      },
      delete: record,
    });
  }

  get client() {
    return this.cluster.api.client;
  }

  async create(): Promise<void> {
    await createNamespace(this.cluster, this.name, this.profile);
    await this.#informers.start();
    for (const one of [this.#pods, this.#claims, this.#sets]) await one?.synced();
  }

  async delete(): Promise<void> {
    await this.#informers.stop();
    await this.kubectl('delete', 'namespace', this.name, '--wait=false', '--ignore-not-found');
  }

  pod(name: string): Pod | undefined {
    return this.#pods.lister.get({ namespace: this.name, name });
  }

  claim(name: string): PersistentVolumeClaim | undefined {
    return this.#claims.lister.get({ namespace: this.name, name });
  }

  set(name: string): OrdinalSet | undefined {
    return this.#sets?.lister.get({ namespace: this.name, name });
  }

  podNames(filter: (pod: Pod) => boolean = () => true): string[] {
    return namesOf(this.#pods.lister.list().filter(filter));
  }

  /** The function that it returns gives the fewest of these pods that have been ready since. */
  watchReady(names: readonly string[]): () => number {
    const isMeant = ({ metadata }: Pod) => names.includes(metadata.name ?? '');
    const ready = new Set(this.podNames((pod) => isMeant(pod) && isRunning(pod)));
    let fewest = ready.size;
    const note = (pod: Pod, isReady: boolean) => {
      if (isReady && isMeant(pod)) ready.add(pod.metadata.name ?? '');
      else ready.delete(pod.metadata.name ?? '');
      fewest = Math.min(fewest, ready.size);
    };
    this.#pods.addEventHandler({
      update: (_, pod) => note(pod, isRunning(pod)),
      delete: (pod) => note(pod, false),
    });
    return () => fewest;
  }

  onPodDeleted(handler: (pod: Pod) => void): void {
    this.#pods.addEventHandler({ delete: handler });
  }

  claimNames(): string[] {
    return namesOf(this.#claims.lister.list());
  }

  async events(reason: string): Promise<string[]> {
    const selection = { namespace: this.name, fieldSelector: `reason=${reason}` };
    const { items } = await this.client.resource(events).list(selection);
    return items.map(({ message }) => message ?? '');
  }

  /** kubectl itself would wait forever if the successor appeared between two of its requests. */
  async deletePod(name: string): Promise<void> {
    const { metadata } = await this.client.resource(pods).get({ namespace: this.name, name });
    await this.kubectl('delete', 'pod', name, '--wait=false');
    const isGone = async () => {
      const { items } = await this.client.resource(pods).list({ namespace: this.name });
      return [...items, this.pod(name)].every((pod) => pod?.metadata.uid !== metadata.uid);
    };
    await until(`the pod ${name} is gone`, isGone, { seconds: WAIT_SECONDS, everyMs: 300 });
  }

  async evict(name: string): Promise<void> {
    const metadata = { namespace: this.name, name };
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
    const target = { ...metadata, subresource: 'eviction' };
    await this.client.resource(pods).createSubresource(target, eviction);
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.cluster.api.kubectl(['-n', this.name, ...args]);
  }

  ordinal(...args: readonly string[]): Promise<string> {
    return this.cluster.api.ordinal([...args, '-n', this.name]);
  }

  apply(manifests: string | readonly object[]): Promise<void> {
    return this.cluster.api.apply(manifests, '-n', this.name);
  }

  /** Runs a shell script, which must succeed, and returns its output. */
  async shell(pod: string, script: string, container = 'main'): Promise<string> {
    const command = { namespace: this.name, pod, container, command: ['sh', '-ec', script] };
    const { exitCode, stdout, stderr } = await execInPod(this.cluster.api.connection, command);
    if (exitCode !== 0) throw new Error(`${pod}: ${script}: exit ${exitCode}: ${String(stderr)}`);
    return String(stdout).trim();
  }

  /** Waits for a condition. One that sends requests is checked less often. */
  until<T>(what: string, look: () => Promise<T | undefined | false> | T | undefined | false) {
    const everyMs = look.constructor.name === 'AsyncFunction' ? 1000 : 100;
    return until(what, look, { seconds: WAIT_SECONDS, everyMs });
  }

  /**
   * `succeeded/failed` and the log of a Job, which is then deleted. The default time is enough for
   * the two steps of an application's schedule.
   */
  async jobResult(job: string, namespace = this.name, seconds = 2 * WAIT_SECONDS): Promise<string> {
    const kubectl = (...args: string[]) => this.cluster.api.kubectl(['-n', namespace, ...args]);
    const look = async () => {
      const path = 'jsonpath={.status.succeeded}/{.status.failed}';
      const counts = await kubectl('get', 'job', job, '-o', path);
      return counts !== '/' && counts;
    };
    const outcome = await counted(`the Job ${job}`, () =>
      until(`the Job ${job} has a result`, look, {
        seconds,
        everyMs: 2000,
      }),
    );
    const selector = ['-l', `job-name=${job}`, '--all-containers', '--ignore-errors', '--tail=-1'];
    const log = await kubectl('logs', ...selector);
    await kubectl('delete', 'job', job, '--cascade=foreground');
    return `${outcome} ${log}`;
  }

  /** What helps to understand a failure. */
  async describe(): Promise<string> {
    const statuses = this.#sets?.lister.list().map(({ status }) => JSON.stringify(status)) ?? [];
    const log = (await this.cluster.controllerLog().catch(String)).split('\n');
    return [
      `--- namespace ${this.name} of the ${this.cluster.kind} cluster`,
      await this.kubectl('get', 'pods,pvc,jobs', '-o', 'wide').catch(String),
      await this.kubectl('get', 'events', '--field-selector=type=Warning').catch(String),
      await this.kubectl('logs', '--selector=!none', '--tail=12', '--prefix').catch(String),
      ...statuses,
      ...log.filter((line) => line.includes(this.name)).slice(-5),
    ].join('\n');
  }
}

function namesOf(objects: readonly KubernetesObject[]): string[] {
  return objects.map(({ metadata }) => metadata.name ?? '').sort();
}
