// A cluster without faults, on a virtual clock: the real API server and controllers, and a node
// whose pods start unless they lack a Secret or the story keeps them unready.
import { loadSchemaCompilers } from '../../../src/cluster/apiserver/custom-resources/load-schema-compilers.ts';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { isTerminating, nameOf, namespacedName, uidOf } from '../../../src/core/api/meta/object.ts';
import { events, leases, nodes, pods, secrets } from '../../../src/core/api/resources.ts';
import { sleep } from '../../../src/core/base/clock.ts';
import { formatMicroTime, formatTime } from '../../../src/core/base/pure/time.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import { plannerOptions } from '../../../src/statefulset/controller/engine-options.ts';
import { ordinalSetKind, STATEFUL_SETS } from '../../../src/statefulset/controller/set-kind.ts';
import { createStatefulSetController } from '../../../src/statefulset/controller/statefulset-controller.ts';
import { History } from '../history.ts';
import { internalErrors } from '../internal-errors.ts';
import { Link } from '../link.ts';
import { managerProgram } from '../manager-process.ts';
import { isReady } from '../plan-rules.ts';
import { SimulatedDisk } from '../simulated-disk.ts';
import { SimulatedServer } from '../simulated-server.ts';
import { SupervisedProcess, type Program } from '../supervised-process.ts';
import { Users } from '../users.ts';
import { World } from '../world.ts';

export const STOP_SECONDS = 2;
const START_MS = 4000;
const HOOK_MS = 200;
const TICK_MS = 1000;
const BEAT_MS = 10_000;
const VERSION = { emulatedVersion: '1.36', featureGates: new Map<string, boolean>() } as const;

export class ForecastCluster {
  readonly world = new World();
  readonly history = new History(this.world);
  readonly users: Users;
  /** The UIDs of pods that fail their readiness probe. */
  readonly unready = new Set<string>();
  failsToLeave = false;
  readonly #server: SimulatedServer;
  readonly #random;
  readonly #busy = new Set<string>();

  constructor(seed: number) {
    const { world, history } = this;
    const random = (this.#random = seededRandom(seed));
    const quiet = { crashesAt: () => false, onCrash() {}, forgetsSyncs: false };
    const disk = new SimulatedDisk({ world, random, ...quiet });
    const parts = { world, random, history, disk, historyLimit: 10_000 };
    this.#server = new SimulatedServer({ ...parts, ...VERSION });
    this.users = new Users(world, this.#link('kubectl'));
  }

  async start(): Promise<void> {
    const { world } = this;
    await loadSchemaCompilers();
    await this.until(this.#server.start());
    await this.until(this.users.prepare());
    const programs = {
      manager: managerProgram({ world, ...VERSION, database: undefined }),
      controller: this.#controllers,
      node: this.#node,
    };
    for (const [name, program] of Object.entries(programs)) {
      const link = this.#link('kube-controller-manager');
      new SupervisedProcess({ world, name, link, random: this.#random, program }).start();
    }
  }

  get pods(): Pod[] {
    return [...this.history.objects(pods).values()];
  }

  /** Lets time pass until the promise has settled. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = () => void (isSettled = true);
    promise.then(done, done);
    await this.world.run(Infinity, () => isSettled);
    if (this.world.violation) throw new Error(this.world.violation.message);
    return promise;
  }

  pass = (seconds: number) => this.until(sleep(this.users.clock, seconds * 1000));

  #link(userAgent: string): Link {
    const { world } = this;
    return new Link({ world, server: this.#server, random: this.#random, userAgent, latencyMs: 2 });
  }

  readonly #controllers: Program = ({ process: { clock }, client, random }) => {
    const logger = internalErrors(this.world, 'controller');
    const informers = createInformerFactory({ client, clock, random, logger });
    const runHook = async (_pod: Pod, { command }: { command: readonly string[] }) => {
      await sleep(clock, HOOK_MS);
      return { exitCode: Number(command[0] === 'leave' && this.failsToLeave), output: '' };
    };
    const context = { client, informers, clock, random, logger };
    const controllers = [STATEFUL_SETS, ordinalSetKind(VERSION, runHook)].map((kind) =>
      createStatefulSetController(context, plannerOptions(VERSION), kind),
    );
    void informers.start();
    for (const controller of controllers) void controller.start();
  };

  readonly #node: Program = ({ process: { clock }, client }) => {
    const allocatable = { cpu: '64', memory: '64Gi', pods: '110' };
    const status = { allocatable, conditions: [{ type: 'Ready', status: 'True' }] };
    const metadata = { name: 'node', labels: { 'kubernetes.io/hostname': 'node' } };
    const beat = async () => {
      await client.resource(nodes).create({ apiVersion: 'v1', kind: 'Node', metadata, status });
      const api = client.resource(leases);
      let lease = await api.create({
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { name: 'node', namespace: 'kube-node-lease' },
      });
      for (;;) {
        lease = await api.update({ ...lease, spec: { renewTime: formatMicroTime(clock.now()) } });
        await sleep(clock, BEAT_MS);
      }
    };
    void beat();
    const look = (pod: Pod) => {
      if (this.#busy.has(uidOf(pod)) || !pod.spec?.nodeName) return;
      this.#busy.add(uidOf(pod));
      // After a conflict, the next tick tries again.
      void this.#run(pod)
        .catch(() => {})
        .finally(() => this.#busy.delete(uidOf(pod)));
    };
    const tick = () => {
      this.pods.forEach(look);
      this.#elect();
      this.world.schedule(TICK_MS, tick);
    };
    tick();
  };

  async #run(pod: Pod): Promise<void> {
    const { client, clock } = this.users;
    const api = client.resource(pods);
    if (isTerminating(pod)) {
      await sleep(clock, STOP_SECONDS * 1000);
      const preconditions = { uid: uidOf(pod) };
      await api.delete(namespacedName(pod), { gracePeriodSeconds: 0, preconditions });
      return;
    }
    const missing = this.#missingSecretOf(pod);
    const ready = !missing && !this.unready.has(uidOf(pod));
    const phase = missing ? 'Pending' : 'Running';
    const { containerStatuses: [before] = [] } = pod.status ?? {};
    if (before && pod.status?.phase === phase && isReady(pod) === ready) return;
    if (phase !== pod.status?.phase) await sleep(clock, START_MS);
    const now = formatTime(clock.now());
    const message = `secret "${missing}" not found`;
    const state = missing
      ? { waiting: { reason: 'CreateContainerConfigError', message } }
      : { running: before?.state?.running ?? { startedAt: now } };
    const container = { name: 'main', image: '', imageID: '', restartCount: 0, ready, state };
    const conditions = [
      { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: now },
    ];
    const status = { phase, conditions, containerStatuses: [container] };
    const body = { metadata: { uid: uidOf(pod) }, status };
    const target = { ...namespacedName(pod), subresource: 'status' };
    await api.patch(target, { type: 'merge', body });
    if (ready || missing) return;
    await client.resource(events).create({
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { namespace: pod.metadata.namespace ?? '', generateName: 'probe-' },
      involvedObject: { kind: 'Pod', ...namespacedName(pod), uid: uidOf(pod) },
      type: 'Warning',
      reason: 'Unhealthy',
      message: 'Readiness probe failed: connection refused',
      lastTimestamp: now,
    });
  }

  #missingSecretOf({ spec }: Pod): string | undefined {
    const name = spec?.containers[0]?.envFrom?.[0]?.secretRef?.name;
    const exists = [...this.history.objects(secrets).values()].some(
      (secret) => nameOf(secret) === name,
    );
    return exists ? undefined : name;
  }

  /** The lowest ready member leads whenever no other one does. */
  #elect(): void {
    if (this.pods.some(({ metadata }) => metadata.labels?.['role'])) return;
    const [first] = this.pods
      .filter((pod) => isReady(pod) && !isTerminating(pod))
      .toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)));
    const metadata = { labels: { role: 'leader' } };
    if (first) this.users.patch(pods, first, { metadata }).catch(() => {});
  }
}
