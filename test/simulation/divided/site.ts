// One of several simulated clusters: the real API server, controllers, a node, and its connections
// to the others.
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { type AnySet, ordinalSets, type SetHook } from '../../../src/core/api/ordinal/any-set.ts';
import { pods } from '../../../src/core/api/resources.ts';
import { type Random, seededRandom } from '../../../src/core/base/random.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import type { LinkedClusters } from '../../../src/core/client/linked-clusters.ts';
import type { Transport, TransportRequest } from '../../../src/core/client/transport.ts';
import type { RunInPod } from '../../../src/core/workload/run-hook.ts';
import { createDividedSets } from '../../../src/statefulset/controller/divided/divided-sets.ts';
import { DEFAULT_OPTIONS } from '../../../src/statefulset/controller/plan/testing/set-builder.ts';
import { ordinalSetKind } from '../../../src/statefulset/controller/set-kind.ts';
import { createStatefulSetController } from '../../../src/statefulset/controller/statefulset-controller.ts';
import { History } from '../history.ts';
import { internalErrors } from '../internal-errors.ts';
import { Link } from '../link.ts';
import { managerProgram } from '../manager-process.ts';
import { NAMESPACE } from '../random-set.ts';
import { Reality } from '../reality.ts';
import { SimulatedDisk } from '../simulated-disk.ts';
import { nodeProgram, PodMoods } from '../simulated-node.ts';
import type { SimulatedProcess } from '../simulated-process.ts';
import { ConnectionError, SimulatedServer } from '../simulated-server.ts';
import { type Program, SupervisedProcess } from '../supervised-process.ts';
import { Users } from '../users.ts';
import type { World } from '../world.ts';

export const SET = { namespace: NAMESPACE, name: 'db' };

/** `holds`: requests get no answer, and writes among them arrive when the way is open again. */
export type Cut = 'refuses' | 'holds';

export interface SiteOptions {
  readonly world: World;
  readonly random: Random;
  readonly sites: ReadonlyMap<string, Site>;
  /** A command in a pod of the site; true: it has succeeded. */
  readonly run: (site: Site, pod: Pod, hook: SetHook) => boolean;
  /** May change what the controller sends to another cluster: for planted bugs. */
  readonly onSend?: ((request: TransportRequest) => TransportRequest) | undefined;
}

const VERSION = { emulatedVersion: '1.36', featureGates: new Map<string, boolean>() } as const;
const LATENCY_MS = 40;
const HOOK_MS = 700;

export class Site {
  readonly name: string;
  readonly history: History;
  readonly reality: Reality;
  readonly moods = new PodMoods();
  readonly server: SimulatedServer;
  readonly users: Users;
  readonly engine: SupervisedProcess;
  /** By the names of the others: its ways to them that are not open. */
  readonly cuts = new Map<string, Cut>();
  /** The names of the others to which it has no link. */
  readonly unlinked = new Set<string>();
  /** Writes that are on their way, for however long. */
  readonly held: (() => void)[] = [];
  isOn = false;
  readonly #options: SiteOptions;
  readonly #processes: readonly SupervisedProcess[];

  constructor(name: string, options: SiteOptions) {
    this.name = name;
    this.#options = options;
    const { world } = options;
    const fork = () => seededRandom(options.random.integer(2 ** 31));
    const history = (this.history = new History(world));
    const reality = (this.reality = new Reality(world));
    const sound = { crashesAt: () => false, onCrash: () => {}, forgetsSyncs: false };
    const disk = new SimulatedDisk({ world, random: fork(), ...sound });
    const stored = { history, disk, historyLimit: 1000 };
    const server = new SimulatedServer({ world, random: fork(), ...stored, ...VERSION });
    this.server = server;
    const link = () => new Link({ world, server, random: fork(), userAgent: name, latencyMs: 3 });
    const supervise = (part: string, program: Program) =>
      new SupervisedProcess({
        world,
        name: `${name}-${part}`,
        link: link(),
        random: fork(),
        program,
      });
    this.users = new Users(world, link());
    this.engine = supervise('engine', this.#engineProgram());
    const node = { world, reality, moods: this.moods, nodeName: `${name}-node`, paceMs: 600 };
    this.#processes = [
      this.engine,
      supervise('manager', managerProgram({ world, ...VERSION, database: undefined })),
      supervise('node', nodeProgram(node)),
    ];
  }

  get set(): AnySet | undefined {
    return this.history.objects(ordinalSets).get(`${SET.namespace}/${SET.name}`);
  }

  get pods(): Pod[] {
    return [...this.history.objects(pods).values()];
  }

  switchOn(): void {
    this.isOn = true;
    for (const process of this.#processes) process.start();
  }

  /** Its objects stay, and its node starts their pods again when it is back. */
  switchOff(): void {
    this.isOn = false;
    for (const process of this.#processes) process.kill();
    for (const uid of this.reality.processes.keys()) this.reality.end(uid);
  }

  #engineProgram(): Program {
    const { world, sites } = this.#options;
    return ({ process, client, random }) => {
      const tools = { client, clock: process.clock, random };
      const logger = internalErrors(world, process.name);
      const informers = createInformerFactory({ ...tools, logger });
      const links: LinkedClusters = {
        get: (name) => {
          const other = name === this.name || this.unlinked.has(name) ? undefined : sites.get(name);
          const ownName = this.name;
          return (
            other && {
              name,
              ownName,
              peerPods: 'addressable',
              client: createClient(this.#wayTo(other, process)),
            }
          );
        },
        subscribe: () => () => {},
      };
      const runIn = ({ name }: { name: string }) => this.#runIn(sites.get(name) as Site, process);
      const controller = createStatefulSetController(
        { ...tools, logger, informers },
        {
          ...DEFAULT_OPTIONS,
          loadDivided: (engine) =>
            Promise.resolve(createDividedSets(engine, { links, runIn, writesNames: true })),
        },
        ordinalSetKind(VERSION, this.#runIn(this, process)),
      );
      void informers.start();
      void controller.start();
    };
  }

  #runIn(site: Site, process: SimulatedProcess): RunInPod {
    return async (pod, hook) => {
      await new Promise<void>((resolve) => process.deliver(HOOK_MS, resolve));
      if (!site.isOn || this.cuts.has(site.name)) throw new ConnectionError('no route to host');
      return { exitCode: this.#options.run(site, pod, hook) ? 0 : 1, output: '' };
    };
  }

  #wayTo(other: Site, process: SimulatedProcess): Transport {
    const { world, random, onSend } = this.#options;
    const inner = other.server.transportFor(this.name, 'ordinal-link');
    const travel = () =>
      new Promise<void>((done) => process.deliver(random.integer(LATENCY_MS), done));
    return {
      ...inner,
      request: async ({ signal: _never, ...asked }) => {
        const request = onSend?.(asked) ?? asked;
        await travel();
        const cut = other.isOn ? this.cuts.get(other.name) : 'refuses';
        if (cut === 'refuses') throw new ConnectionError('no route to host');
        if (request.method === 'GET' && !cut) return await inner.request(request);
        world.log(this.name, `${request.method} ${other.name}:${request.path} ${cut ?? ''}`);
        if (!cut) {
          const answer = await inner.request(request);
          await travel();
          return answer;
        }
        if (request.method !== 'GET')
          this.held.push(() => void inner.request(request).catch(() => {}));
        return await new Promise(() => {});
      },
    };
  }
}
