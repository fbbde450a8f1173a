// The simulated machines and what runs on them: one place that joins them.
import { loadSchemaCompilers } from '../../src/cluster/apiserver/custom-resources/load-schema-compilers.ts';
import { uidOf } from '../../src/core/api/meta/object.ts';
import { seededRandom, type Random } from '../../src/core/base/random.ts';
import { ordinalSetKind, STATEFUL_SETS } from '../../src/statefulset/controller/set-kind.ts';
import { appsProgram } from './apps/apps-process.ts';
import { Apps } from './apps/apps.ts';
import { runJobPrograms } from './apps/job-programs.ts';
import { Staleness } from './apps/staleness.ts';
import { watchCollector } from './collector-rules.ts';
import { DatabaseUser } from './database-user.ts';
import { Database } from './database.ts';
import { EngineAudit } from './engine-audit.ts';
import { engineProgram } from './engine-process.ts';
import { ForcedSync } from './forced-sync.ts';
import { History } from './history.ts';
import { Link, type LinkOptions } from './link.ts';
import { managerProgram } from './manager-process.ts';
import { requestOf, type PlantedBug } from './planted-bugs.ts';
import { outcomeJudge } from './quorum/outcomes.ts';
import { Voters } from './quorum/voters.ts';
import { Reality } from './reality.ts';
import { Shards } from './reverts/shards.ts';
import { RolloutBudget } from './rollout-budget.ts';
import type { Scenario } from './scenario.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import { nodeProgram, PodMoods } from './simulated-node.ts';
import { SimulatedServer } from './simulated-server.ts';
import { SupervisedProcess, type Program } from './supervised-process.ts';
import { Users } from './users.ts';
import { World } from './world.ts';

type LinkHooks = Pick<LinkOptions, 'onEffect' | 'onSend' | 'onReply' | 'losesEvents'>;

export class Cluster {
  readonly world = new World();
  readonly history = new History(this.world);
  readonly reality = new Reality(this.world);
  readonly moods = new PodMoods();
  readonly database: Database | undefined;
  readonly shards: Shards | undefined;
  readonly quorum: Voters | undefined;
  readonly databaseUser = new DatabaseUser(this.history);
  readonly forcedSync = new ForcedSync(this);
  readonly disk: SimulatedDisk;
  readonly server: SimulatedServer;
  readonly users: Users;
  /** Two instances; the second runs only with leader election, or for a time. */
  readonly engines: readonly [SupervisedProcess, SupervisedProcess];
  readonly audits: readonly EngineAudit[];
  readonly manager: SupervisedProcess;
  readonly nodes: readonly SupervisedProcess[];
  /** Of Deployments, Jobs and DaemonSets; absent: there are none. */
  readonly appsManager: SupervisedProcess | undefined;
  readonly apps: Apps | undefined;
  readonly scenario: Scenario;
  /** The controller of a StatefulSet that becomes an OrdinalSet during the story. */
  readonly #untilAdoption: SupervisedProcess | undefined;
  readonly #random: Random;
  /** Write points of the disk until the server dies; infinite: it doesn't. */
  writesToLive = Number.POSITIVE_INFINITY;

  constructor(scenario: Scenario, bug: PlantedBug | undefined) {
    this.scenario = scenario;
    const { world, history } = this;
    this.#random = seededRandom(scenario.seed ^ 0x5eed);
    const { emulatedVersion, maxUnavailable, historyLimit } = scenario;
    const featureGates = new Map([
      ['MaxUnavailableStatefulSet', maxUnavailable],
      ['StatefulSetRecreateStrategy', scenario.recreate],
    ]);
    this.disk = new SimulatedDisk({
      world,
      random: this.#fork(),
      crashesAt: () => --this.writesToLive <= 0,
      onCrash: () => this.crashServer(),
      forgetsSyncs: bug === 'forgets-syncs',
    });
    this.server = new SimulatedServer({
      world,
      random: this.#fork(),
      history,
      disk: this.disk,
      historyLimit,
      emulatedVersion,
      featureGates,
      hasPolicy: scenario.hasPolicy,
    });
    this.users = new Users(world, this.#link('kubectl'));
    this.database = scenario.isDatabase ? new Database(this) : undefined;
    this.shards = scenario.hasReverts ? new Shards(this) : undefined;
    this.quorum = scenario.hasQuorum ? new Voters(this) : undefined;
    const { database } = this;
    const program = managerProgram({ world, emulatedVersion, featureGates, database });
    this.manager = this.#createManager(program);
    const rollouts = new RolloutBudget({ world, history });
    const judge = this.quorum ? outcomeJudge(this, this.quorum) : this.shards?.judge;
    const judges = judge ? { judge } : database ? {} : { rollouts };
    this.audits = ['engine-a', 'engine-b'].map((name) => new EngineAudit(world, name, judges));
    this.engines = [this.#createEngine(0, bug), this.#createEngine(1, bug)];
    if (scenario.sets.some(({ kind }) => kind !== scenario.kind)) {
      this.#untilAdoption = this.#createEngine(2, bug, new EngineAudit(world, 'engine-c', judges));
    }
    const names = Array.from({ length: scenario.nodeCount }, (_, index) => `node-${index}`);
    this.nodes = names.map((name) => this.#createNode(name));
    if (!scenario.isDatabase) return;
    const link = this.#link('kube-controller-manager', {
      onEffect: (request, reply) => this.apps?.effect(request, reply),
    });
    this.appsManager = this.#supervise('apps', link, appsProgram(world));
    const staleness = new Staleness(world, link, this.server);
    const context = { world, history, staleness };
    this.apps = new Apps(context);
    runJobPrograms(context, this.moods, scenario.seed);
  }

  /** Everything that can be killed, by name. */
  get processes(): readonly SupervisedProcess[] {
    const apps = this.appsManager ? [this.appsManager] : [];
    return [...this.engines, this.manager, ...this.nodes, ...apps];
  }

  /** Begins with an empty disk. */
  async start(): Promise<void> {
    const { world } = this;
    // Modules are loaded in real time, which nobody waits for later.
    await loadSchemaCompilers();
    await withWorld(world, this.server.start());
    await withWorld(world, this.users.prepare());
    for (const node of this.nodes) node.start();
    this.manager.start();
    this.appsManager?.start();
    this.engines[0].start();
    this.#untilAdoption?.start();
    if (this.scenario.leaderElection) this.engines[1].start();
  }

  crashServer(): void {
    this.writesToLive = Number.POSITIVE_INFINITY;
    this.server.crash();
  }

  /** Ends all faults: from here on everything must come right by itself. */
  heal(): void {
    this.world.log('world', 'faults end');
    this.writesToLive = Number.POSITIVE_INFINITY;
    this.disk.full = false;
    this.disk.syncMs = 3;
    for (const process of this.processes) {
      process.link.heal();
      process.effectsToLive = Number.POSITIVE_INFINITY;
      process.jump(0);
      process.freeze(0);
    }
    for (const process of [this.manager, ...this.nodes, this.engines[0]]) process.start();
    this.appsManager?.start();
    if (this.scenario.leaderElection) this.engines[1].start();
    else this.engines[1].kill();
    this.forcedSync.start();
    this.moods.heal(new Set(this.database?.brokenPods.map(uidOf)));
  }

  #fork(): Random {
    return seededRandom(this.#random.integer(2 ** 31));
  }

  #link(userAgent: string, hooks: LinkHooks = {}): Link {
    const { world, server } = this;
    const { latencyMs } = this.scenario;
    return new Link({ world, server, random: this.#fork(), userAgent, latencyMs, ...hooks });
  }

  #createEngine(
    number: 0 | 1 | 2,
    bug: PlantedBug | undefined,
    audit = this.audits[number]!,
  ): SupervisedProcess {
    const { world, history } = this;
    const { emulatedVersion, maxUnavailable, recreate } = this.scenario;
    const { leaderElection, kind } =
      number === 2 ? { leaderElection: false, kind: 'StatefulSet' } : this.scenario;
    const link = this.#link('kube-controller-manager', {
      ...(bug === 'loses-events' ? { losesEvents: 10 } : {}),
      onEffect(request, reply, alive) {
        audit.effect(request, reply, alive);
        if (alive) engine.countEffect();
      },
      onReply: (request, reply) => audit.reply(request, reply),
      onSend(request) {
        audit.send(request);
        return requestOf(request, bug);
      },
    });
    const options = { maxUnavailable, recreate, emulatedVersion, guard: { image: 'guard' } };
    const program = engineProgram({
      world,
      history,
      audit,
      engine: { ...options, onPlan: this.forcedSync.judge },
      kind:
        kind === 'OrdinalSet'
          ? ordinalSetKind(
              { emulatedVersion, featureGates: new Map() },
              (this.database ?? this.shards ?? this.quorum)?.run,
              (this.database ?? this.quorum)?.measure,
            )
          : STATEFUL_SETS,
      leaderElection,
      bug,
      onLost: () => engine.crash(),
    });
    const engine = this.#supervise(`engine-${'abc'[number]}`, link, program);
    return engine;
  }

  #createManager(program: Program): SupervisedProcess {
    const { history, reality, world } = this;
    const { isDatabase } = this.scenario;
    const collector = watchCollector({ history, reality, world, isDatabase });
    const link = this.#link('kube-controller-manager', {
      onEffect: (_request, _reply, alive) => {
        if (alive) manager.countEffect();
      },
      onSend(request) {
        collector(request);
        return request;
      },
    });
    const manager = this.#supervise('manager', link, program);
    return manager;
  }

  #createNode(name: string): SupervisedProcess {
    const { world, reality, moods } = this;
    const { paceMs } = this.scenario;
    const program = nodeProgram({
      world,
      reality,
      moods,
      nodeName: name,
      paceMs,
      application: this.quorum?.containers,
    });
    return this.#supervise(name, this.#link('kubelet'), program);
  }

  #supervise(name: string, link: Link, program: Program): SupervisedProcess {
    return new SupervisedProcess({ world: this.world, name, link, random: this.#fork(), program });
  }
}

/** Runs the world until the promise has settled. */
async function withWorld<T>(world: World, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const done = () => void (isSettled = true);
  promise.then(done, done);
  await world.run(Number.POSITIVE_INFINITY, () => isSettled);
  return promise;
}
