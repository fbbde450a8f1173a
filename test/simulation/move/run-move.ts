// One seed: a set or a release whose members write all the time is moved between two clusters, by
// commands that are killed, frozen or interrupted at any request, and then resume or turn back.
import { loadSchemaCompilers } from '../../../src/cluster/apiserver/custom-resources/load-schema-compilers.ts';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { nameOf, namespacedName, uidOf } from '../../../src/core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../src/core/api/ordinal/members.ts';
import { MOVE_ANNOTATION, moveRecordOf } from '../../../src/core/api/ordinal/move-record.ts';
import { podDisruptionBudgets, pods, persistentVolumes } from '../../../src/core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../src/core/base/errors.ts';
import { seededRandom, type Random } from '../../../src/core/base/random.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { judgeEmptiness } from '../../../src/core/volume-guard/plan/judge-emptiness.ts';
import { isUp } from '../../../src/core/workload/plan/working-pods.ts';
import { discoveryOf } from '../../../src/tools/move/group/discovery.fixture.ts';
import type { MoveOptions } from '../../../src/tools/move/move-options.ts';
import { moveRelease, type ReleaseMoveOptions } from '../../../src/tools/move/move-release.ts';
import { move } from '../../../src/tools/move/move.ts';
import type { PodOperations } from '../../../src/tools/move/pod-operations.ts';
import { ReleaseParty } from '../../../src/tools/move/release-party.ts';
import { setClientOf, type MoveCluster } from '../../../src/tools/move/site.ts';
import { DataLedger } from '../../support/ledger/data-ledger.ts';
import { Reality, type PodProcess } from '../reality.ts';
import { SimulatedProcess } from '../simulated-process.ts';
import { World, type Violation } from '../world.ts';
import { Application, isJobPod } from './application.ts';
import { blindToMembers, withoutWorkloadPods } from './blind-spots.ts';
import { checkSetsAtEnd } from './check-end.ts';
import { Ledger, FOREIGN } from './ledger.ts';
import {
  drawSets,
  hasApplication,
  LEADS,
  PLACE,
  RELEASE,
  type DrawnSet,
} from './random-mover-set.ts';
import { clusterOf, ReleaseReality } from './release-reality.ts';
import { SmallCluster } from './small-cluster.ts';

/** Each takes one safety away, from outside. */
export type MoveBug =
  | 'skips-last-pass'
  | 'overlooks-pods'
  | 'overlooks-budgets'
  | 'overlooks-files'
  | 'overlooks-workloads'
  | 'has-no-gate'
  | 'decides-alone';

export interface MoveRun {
  readonly violation: Violation | undefined;
  readonly trace: readonly string[];
  /** Commands that were killed, frozen or interrupted. */
  readonly interruptions: number;
}

interface Command {
  readonly process: SimulatedProcess;
  readonly onSend: Watcher;
  /** By cluster: the pods that really were ready while it last looked. */
  readonly seenReady: Map<string, string[]>;
}

interface Strike {
  readonly type: 'kill' | 'freeze' | 'interrupt';
  /** At which one; with `ofWrites` only those count that change more than the lease. */
  readonly requests: number;
  readonly ofWrites?: boolean;
}

const DISCOVERY = discoveryOf([ordinalSets]);
const COMMANDS_MAX = 12;
const PATIENCE_MS = 600_000;

export async function runMove(seed: number, bug?: MoveBug): Promise<MoveRun> {
  await loadSchemaCompilers();
  const run = new Run(seed, bug);
  const read = Object.getOwnPropertyDescriptor(ReleaseParty.prototype, 'read')!;
  // Each set then takes itself for the first, and has nobody to wait for.
  if (bug === 'decides-alone') ReleaseParty.prototype.read = async () => ({ followers: [] });
  await run.play().finally(() => Object.defineProperty(ReleaseParty.prototype, 'read', read));
  return {
    violation: run.world.violation,
    trace: run.world.trace,
    interruptions: run.interruptions,
  };
}

interface SingleStrike {
  readonly type: 'kill' | 'interrupt';
  /** The number of the write at which it strikes. */
  readonly write: number;
  /** The next command reverses the move. */
  readonly isBack: boolean;
}

/** Injects no other fault than one kill or one Ctrl-C. */
export async function runStruckMove(seed: number, strike: SingleStrike) {
  await loadSchemaCompilers();
  const run = new Run(seed, undefined);
  await run.playStrike(strike);
  return { violation: run.world.violation, wasStruck: run.interruptions > 0 };
}

class Run {
  readonly world = new World();
  interruptions = 0;
  readonly #reality: Reality;
  readonly #random: Random;
  readonly #bug: MoveBug | undefined;
  readonly #drawn: readonly DrawnSet[];
  readonly #application: Application | undefined;
  /** The names of the members that have pods. */
  readonly #members: readonly string[];
  readonly #clusters: readonly [SmallCluster, SmallCluster];
  readonly #ledger: Ledger;
  readonly #data = new DataLedger({
    volumes: async () => this.#ledger.files(),
    backedUp: async () => [],
  });
  readonly #meetsForeignVolume: boolean;
  readonly #isAtOnce: boolean;
  #commands = 0;
  /** Not killed, and not ended. */
  readonly #living = new Set<SimulatedProcess>();

  constructor(seed: number, bug: MoveBug | undefined) {
    const world = this.world;
    const random = seededRandom(seed);
    [this.#random, this.#bug, this.#drawn] = [random, bug, drawSets(seed, random)];
    this.#members = this.#drawn.flatMap(({ set, running }) =>
      running.map((ordinal) => podNameOf(set, ordinal)),
    );
    const keys = this.#members.map((name) => `${PLACE.namespace}/${name}`);
    if (hasApplication(seed)) this.#application = new Application(world, random, this.#drawn);
    const isAlone = !this.#isRelease || this.#application?.followsSet === true;
    const movesTogether = (key: string) => !isAlone || !keys.includes(key);
    const rules = { movesTogether, onStart: (process: PodProcess) => this.#endJobLater(process) };
    const reality = this.#isRelease ? new ReleaseReality(world, rules) : new Reality(world);
    this.#reality = reality;
    this.#meetsForeignVolume = seed % 4 === 2 && !this.#isRelease;
    this.#isAtOnce = random.integer(8) === 0 || !isAlone;
    const ledger = new Ledger({ world, reality, random, clusters: () => this.#clusters });
    const pace = { latencyMs: [2, 10, 60][random.integer(3)]!, paceMs: 100 + random.integer(2000) };
    const runInPod = async (pod: Pod, { command }: { command: readonly string[] }) => {
      await ledger.runHook(pod, command);
      return { exitCode: 0, output: '' };
    };
    const kinds = new Set(this.#drawn.map(({ set }) => set.kind));
    const options = {
      world,
      reality,
      random,
      kinds,
      runInPod,
      hasWorkloads: !!this.#application,
      ...pace,
    };
    const [a, b] = ['a', 'b'].map((name) => new SmallCluster({ name, ...options }));
    this.#clusters = [a!, b!];
    this.#ledger = ledger;
  }

  /** Returns the sets as they are before the move. */
  async #begin(): Promise<AnySet[] | undefined> {
    const { world } = this;
    const before = await this.#until(this.#setUp());
    await world.run(world.elapsedMs + PATIENCE_MS, this.#runsAll);
    await this.#until(this.#elect());
    // In most seeds, a Job of the CronJob then runs.
    if (this.#application) await world.run(world.elapsedMs + 60_000 + this.#random.integer(20_000));
    this.#ledger.calls.length = 0;
    await this.#data.record();
    return before;
  }

  async #finish(before: AnySet[] | undefined, isBack: boolean): Promise<void> {
    const { world } = this;
    const complaint = await this.#until(this.#command(isBack));
    if (complaint) world.fail('comesRight', complaint);
    await world.run(world.elapsedMs + 1000);
    await this.#checkData();
    if (before && !world.violation) await this.#until(this.#checkEnd(before, isBack));
  }

  async #checkData(): Promise<void> {
    const missing = await this.#data.missing();
    if (missing.length > 0) this.world.fail('noFileIsLost', missing.join(', '));
  }

  /** The move refuses it, also after a kill. Its owner then reserves it. */
  async #meetForeignVolume(): Promise<void> {
    const { world } = this;
    const target = this.#clusters[1];
    await this.#until(this.#ledger.addForeignVolumes(target));
    await this.#data.record();
    await this.#until(
      this.#command(false, {
        type: 'kill',
        requests: 1 + this.#random.integer(14),
        ofWrites: true,
      }),
    );
    const complaint = await this.#until(this.#command(false));
    await this.#checkData();
    const { spec } = target.history.objects(persistentVolumes).get(FOREIGN) ?? {};
    if (spec?.claimRef || spec?.persistentVolumeReclaimPolicy !== 'Delete')
      world.fail('givesVolumesBack', `${complaint}: ${JSON.stringify(spec)}`);
    const body = { spec: { claimRef: { namespace: 'other', name: FOREIGN } } };
    await this.#until(
      target.users.client
        .resource(persistentVolumes)
        .patch({ name: FOREIGN }, { type: 'merge', body }),
    );
  }

  async playStrike({ type, write, isBack }: SingleStrike): Promise<void> {
    const { world } = this;
    const before = await this.#begin();
    await this.#until(this.#command(false, { type, requests: write, ofWrites: true }));
    if (type === 'interrupt') {
      await world.run(world.elapsedMs + PATIENCE_MS, () => this.#living.size === 0);
      await world.run(world.elapsedMs + PATIENCE_MS, this.#runsAll);
      if (!this.#runsAll()) world.fail('comesRight', 'members stay down after Ctrl-C');
    }
    await this.#finish(before, isBack);
  }

  async play(): Promise<void> {
    const { world } = this;
    const random = this.#random;
    const before = await this.#begin();
    if (this.#meetsForeignVolume) await this.#meetForeignVolume();
    this.#ledger.breaksOneIn = 12;
    let isBack = false;
    const parts = this.#drawn.length + (this.#application ? 2 : 0);
    for (let left = random.integer(COMMANDS_MAX); left > 0 && !world.violation; left--) {
      this.#trouble();
      const type = (['kill', 'kill', 'kill', 'freeze', 'interrupt'] as const)[random.integer(5)]!;
      const requests = 1 + random.integer([20, 150, 600][random.integer(3)]! * parts);
      await this.#until(this.#command(isBack, { type, requests }));
      await world.run(world.elapsedMs + random.integer(1500));
      if (random.integer(4) === 0) isBack = !isBack;
    }
    // A frozen one wakes up while the next works; the last word has one that is alone.
    await this.#until(this.#command(isBack));
    await world.run(world.elapsedMs + PATIENCE_MS, () => this.#living.size === 0);
    this.#ledger.breaksOneIn = 0;
    await world.run(world.elapsedMs + 10_000);
    await this.#finish(before, isBack);
  }

  get #count(): number {
    return this.#members.length;
  }

  get #isRelease(): boolean {
    return this.#drawn.length > 1 || this.#application !== undefined;
  }

  #runsAll = () =>
    this.#ready().length === this.#count && this.#application?.isUp(this.#clusters) !== false;

  #endJobLater(process: PodProcess): void {
    if (!isJobPod(process.podKey)) return;
    const { moods } = this.#clusters.find(({ name }) => name === clusterOf(process))!;
    this.world.schedule(this.#random.integer(55_000), () => moods.set(process.uid, 'succeeded'));
  }

  #ready = () => this.#ledger.members().filter(({ pod }) => pod && isUp(pod));

  #siteOf = ({ name, users }: SmallCluster): MoveCluster => ({ name, client: users.client });

  async #until<T>(work: Promise<T>): Promise<T | undefined> {
    let outcome: { value?: T } | undefined;
    work.then(
      (value) => (outcome = { value }),
      (error: unknown) => this.world.fail('noInternalErrors', (error as Error).stack ?? ''),
    );
    await this.world.run(this.world.elapsedMs + PATIENCE_MS, () => outcome !== undefined);
    if (!outcome) this.world.fail('comesRight', 'a command does not end');
    return outcome?.value;
  }

  async #setUp(): Promise<AnySet[]> {
    const [a] = this.#clusters;
    for (const cluster of this.#clusters) await cluster.start();
    const sets: AnySet[] = [];
    for (const { set, budget } of this.#drawn) {
      if (budget) await a.users.client.resource(podDisruptionBudgets).create(budget);
      sets.push(await setClientOf(this.#siteOf(a), set).create(set));
    }
    await this.#application?.install(a);
    return sets;
  }

  async #elect(): Promise<void> {
    const ready = this.#ready();
    if (!this.#drawn.some(({ set }) => set.kind === 'OrdinalSet')) return;
    await this.#ledger.lead(ready[this.#random.integer(ready.length)]!, LEADS.role);
    // Until all have joined, and the set says so.
    await new Promise<void>((resolve) => this.world.schedule(5000, resolve));
  }

  /** Something else goes wrong, for some seconds. */
  #trouble(): void {
    const { world } = this;
    const random = this.#random;
    const cluster = this.#clusters[random.integer(2)]!;
    const forMs = 500 + random.integer(8000);
    const troubles = [
      () => cluster.engine.freeze(forMs),
      () => cluster.engine.crash(forMs),
      () => cluster.nodes[random.integer(2)]!.freeze(forMs),
      () => cluster.server.crash(),
      () => void this.#applyAgain().catch(() => {}),
      () => void this.#applyAgain().catch(() => {}),
    ];
    const number = random.integer(troubles.length * 2);
    world.schedule(random.integer(4000), () => troubles[number]?.());
  }

  /** Somebody applies the old manifest at the source in the middle of the move. */
  async #applyAgain(): Promise<void> {
    if (this.#application && (this.#count === 0 || this.#random.integer(3) > 0)) {
      const how = { removesGate: this.#bug === 'has-no-gate' };
      return await this.#application.upgrade(this.#clusters[this.#random.integer(2)]!, how);
    }
    const { set } = this.#drawn[this.#isRelease ? this.#random.integer(this.#drawn.length) : 0]!;
    for (const cluster of this.#clusters) {
      const api = setClientOf(this.#siteOf(cluster), set);
      const now = await api.get(namespacedName(set));
      const record = moveRecordOf(now);
      if (typeof record !== 'object' || record.isEnding) continue;
      const { resourceVersion } = now.metadata;
      const body = { metadata: { resourceVersion }, spec: set.spec };
      await api.patch(namespacedName(set), { type: 'merge', body });
    }
  }

  /** Now and then a member is not ready for some seconds, just when another is to stop. */
  #ail(): void {
    const member = this.#ready()[this.#random.integer(3 * this.#count || 1)];
    if (!member) return;
    const { moods } = member.cluster;
    const uid = uidOf(member.pod);
    moods.set(uid, 'unready');
    this.world.schedule(1000 + this.#random.integer(8000), () => moods.set(uid, undefined));
  }

  /** Resolves when it ends or is struck: with its complaint, if it has one. */
  #command(isBack: boolean, strike?: Strike): Promise<string> {
    const { world } = this;
    const process = new SimulatedProcess(world, `mover-${this.#commands++}`);
    const interruption = new AbortController();
    world.log(process.name, `${isBack ? 'back' : 'on'} ${JSON.stringify(strike)}`);
    this.#living.add(process);
    return new Promise((resolve) => {
      let left = strike?.requests ?? Infinity;
      const onSend = (request: TransportRequest) => {
        const isWrite = request.method !== 'GET' && !request.path.includes('/leases');
        if ((isWrite || !strike?.ofWrites) && --left === 0) {
          this.interruptions++;
          world.log(process.name, `struck at ${request.method} ${request.path}`);
          if (strike?.type === 'interrupt')
            interruption.abort(new OrdinalError('ORD_INTERRUPTED', 'Ctrl-C'));
          else {
            if (strike?.type === 'freeze') process.freeze(4000 + this.#random.integer(20_000));
            else if (this.#living.delete(process)) process.kill();
            resolve('');
          }
        }
        return request;
      };
      const command = { process, onSend, seenReady: new Map<string, string[]>() };
      const [a, b] = this.#clusters.map((cluster) =>
        this.#site(cluster, command, !!strike && !strike.ofWrites),
      );
      const name = this.#isRelease ? RELEASE : { ...PLACE, kind: this.#drawn[0]!.set.kind };
      const journey = { from: isBack ? b! : a!, to: isBack ? a! : b!, name, isBack };
      const ended = (complaint: string) => {
        world.log(process.name, `ends ${complaint}`);
        this.#living.delete(process);
        resolve(complaint);
      };
      const options: MoveOptions & ReleaseMoveOptions = {
        operations: this.#operations(process, PLACE.name),
        operationsOf: (set) => this.#operations(process, set.name),
        clock: process.clock,
        mover: process.name,
        signal: interruption.signal,
        timeoutMs: 90_000,
        isAtOnce: this.#isAtOnce,
        warn: (text) => world.log(process.name, text),
        tell: (event) => world.log(process.name, JSON.stringify(event)),
      };
      (this.#isRelease ? moveRelease : move)(journey, options).then(
        () => ended(''),
        (error: unknown) => {
          if (error instanceof TypeError) world.fail('noInternalErrors', error.stack ?? '');
          ended(errorMessage(error));
        },
      );
    });
  }

  #site(
    cluster: SmallCluster,
    { process, onSend, seenReady }: Command,
    isTroubled: boolean,
  ): MoveCluster {
    const link = cluster.link({ onSend });
    if (isTroubled && this.#random.integer(3) === 0) link.requestFaults.set('lost-answer', 8);
    const inner = link.transportFor(process);
    const request: typeof inner.request = async (asked) => {
      const discovered = DISCOVERY.get(asked.path);
      if (discovered) return discovered;
      const isLook = asked.method === 'GET' && asked.path.endsWith('/pods');
      const readyHere = () =>
        this.#ready().flatMap((one) => (one.cluster === cluster ? nameOf(one.pod) : []));
      const before = isLook ? readyHere() : [];
      const stop = this.#stopIn(asked, seenReady);
      const answer = await inner.request(
        this.#bug === 'overlooks-pods' ? blindToMembers(asked) : asked,
      );
      stop?.();
      if (isLook) seenReady.set(cluster.name, [...before, ...readyHere()]);
      if (this.#bug === 'overlooks-workloads') return withoutWorkloadPods(asked, answer);
      if (this.#bug !== 'overlooks-budgets' || !isLook) return answer;
      return JSON.parse(JSON.stringify(answer).replaceAll('"False"', '"True"')) as typeof answer;
    };
    return { name: cluster.name, client: createClient({ ...inner, request }) };
  }

  /** For a write that stops a member: what is to be checked, if the write takes effect. */
  #stopIn({ body }: TransportRequest, seenReady: Command['seenReady']): (() => void) | undefined {
    const text = (body as Partial<AnySet> | undefined)?.metadata?.annotations?.[MOVE_ANNOTATION];
    const record = text ? moveRecordOf(body as AnySet) : undefined;
    const [ordinal] =
      (typeof record === 'object' && !record.group && record.stopped?.ordinals) || [];
    const name = `${PLACE.name}-${ordinal}`;
    const pod = this.#ready().find((one) => nameOf(one.pod) === name)?.pod;
    // A command can't know what has changed since it last looked.
    const ready = new Set([...seenReady.values()].flat());
    if (!pod || !ready.has(name) || this.#isAtOnce) return undefined;
    const leads = pod.metadata.labels?.['role'] === LEADS.role && this.#count > 1;
    const isAlone = this.#living.size === 1;
    return () => {
      if (ready.size <= this.#drawn[0]!.needed) {
        this.world.fail('keepsBudgets', `${name} stops with ${ready.size} ready`);
      }
      if (leads && isAlone) this.world.fail('handsOver', `${name} stops while it leads`);
    };
  }

  #operations(process: SimulatedProcess, set: string): PodOperations {
    const operations = this.#ledger.operationsOf(process, set);
    const nothing = { sentBytes: 0, totalBytes: 0, isQuiet: true };
    const open: PodOperations['open'] = async (order) => {
      if (this.#ledger.breaksOneIn > 0) this.#ail();
      const copy = await operations.open(order);
      if (this.#bug === 'overlooks-files')
        return { ...copy, look: async (claim) => judgeEmptiness(claim, undefined) };
      if (this.#bug !== 'skips-last-pass') return copy;
      return { ...copy, pass: async (isLast) => (isLast ? nothing : await copy.pass(false)) };
    };
    return { ...operations, open };
  }

  async #checkEnd(sets: readonly AnySet[], isBack: boolean): Promise<void> {
    const [goal, other] = isBack ? this.#clusters : this.#clusters.toReversed();
    const ends = { world: this.world, ledger: this.#ledger, goal: goal!, other: other! };
    await checkSetsAtEnd(sets, this.#members, ends);
    if (this.#application) await this.#application.checkEnd(goal!, other!);
    else if (goal!.history.objects(pods).size !== this.#reality.processes.size)
      this.world.fail('comesRight', 'not all pods run');
    this.#ledger.write();
  }
}

type Watcher = (request: TransportRequest) => TransportRequest;
