// One of the two clusters of a move: the real server and controllers, and simulated nodes.
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { seededRandom, type Random } from '../../../src/core/base/random.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import { createManager } from '../../../src/core/client/manager.ts';
import type { RunInPod } from '../../../src/core/workload/run-hook.ts';
import { ordinalSetKind, STATEFUL_SETS } from '../../../src/statefulset/controller/set-kind.ts';
import { createStatefulSetController } from '../../../src/statefulset/controller/statefulset-controller.ts';
import { History } from '../history.ts';
import { internalErrors } from '../internal-errors.ts';
import { Link, type LinkOptions } from '../link.ts';
import { managerProgram } from '../manager-process.ts';
import type { Reality } from '../reality.ts';
import { SimulatedDisk } from '../simulated-disk.ts';
import { nodeProgram, PodMoods } from '../simulated-node.ts';
import { SimulatedServer } from '../simulated-server.ts';
import { SupervisedProcess, type Program } from '../supervised-process.ts';
import { Users } from '../users.ts';
import type { World } from '../world.ts';

export interface SmallClusterOptions {
  readonly name: string;
  readonly world: World;
  /** One for both clusters: no pod name may run twice in it. */
  readonly reality: Reality;
  readonly random: Random;
  readonly kinds: ReadonlySet<AnySet['kind']>;
  readonly hasWorkloads: boolean;
  readonly latencyMs: number;
  readonly paceMs: number;
  readonly runInPod: RunInPod;
}

const GATES = { emulatedVersion: '1.36', featureGates: new Map<string, boolean>() } as const;

export class SmallCluster {
  readonly name: string;
  readonly history: History;
  readonly server: SimulatedServer;
  readonly users: Users;
  readonly moods = new PodMoods();
  readonly engine: SupervisedProcess;
  readonly nodes: readonly SupervisedProcess[];
  readonly #manager: SupervisedProcess;
  readonly #options: SmallClusterOptions;

  constructor(options: SmallClusterOptions) {
    const { name, world, reality, paceMs } = options;
    [this.name, this.#options, this.history] = [name, options, new History(world)];
    const { history, moods } = this;
    const sound = { crashesAt: () => false, onCrash() {}, forgetsSyncs: false };
    const disk = new SimulatedDisk({ world, random: this.#fork(), ...sound });
    const parts = { world, history, disk, historyLimit: 10_000 };
    this.server = new SimulatedServer({ ...parts, ...GATES, random: this.#fork() });
    this.users = new Users(world, this.link());
    const more = options.hasWorkloads ? ['deployment', 'replicaset', 'job', 'cronjob'] : [];
    this.#manager = this.#run(
      'manager',
      managerProgram({ world, ...GATES, database: undefined, more }),
    );
    this.engine = this.#run('engine', engineProgram(options));
    this.nodes = [0, 1].map((number) => {
      const nodeName = `${name}-node-${number}`;
      return this.#run(`node-${number}`, nodeProgram({ world, reality, moods, nodeName, paceMs }));
    });
  }

  async start(): Promise<void> {
    await this.server.start();
    await this.users.prepare();
    for (const process of [...this.nodes, this.#manager, this.engine]) process.start();
  }

  link(hooks: Pick<LinkOptions, 'onSend'> = {}): Link {
    const { world, latencyMs } = this.#options;
    const { server } = this;
    return new Link({ world, server, random: this.#fork(), userAgent: 'sim', latencyMs, ...hooks });
  }

  #fork = () => seededRandom(this.#options.random.integer(2 ** 31));

  #run(what: string, program: Program): SupervisedProcess {
    const { world } = this.#options;
    const name = `${this.name}-${what}`;
    return new SupervisedProcess({ world, name, link: this.link(), random: this.#fork(), program });
  }
}

function engineProgram({ world, kinds, runInPod }: SmallClusterOptions): Program {
  return ({ process: { clock, name }, client, random }) => {
    const logger = internalErrors(world, name);
    const informers = createInformerFactory({ client, clock, random, logger });
    const controllers = [...kinds].map((kind) =>
      createStatefulSetController(
        { client, informers, clock, random, logger },
        { maxUnavailable: false, recreate: false, emulatedVersion: GATES.emulatedVersion },
        kind === 'OrdinalSet' ? ordinalSetKind(GATES, runInPod) : STATEFUL_SETS,
      ),
    );
    void createManager({ informers, controllers }).start();
  };
}
