// What the members write, and the copies of their volumes: all that happens inside pods.
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import { keyOf, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import {
  persistentVolumeClaims,
  pods,
  persistentVolumes,
} from '../../../src/core/api/resources.ts';
import { sleep } from '../../../src/core/base/clock.ts';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { judgeEmptiness } from '../../../src/core/volume-guard/plan/judge-emptiness.ts';
import { isUp } from '../../../src/core/workload/plan/working-pods.ts';
import type {
  VolumeCopySession,
  CopyRequest,
  PodOperations,
} from '../../../src/tools/move/pod-operations.ts';
import { isSafe, type CountedFiles } from '../../support/ledger/data-ledger.ts';
import type { Reality } from '../reality.ts';
import type { SimulatedProcess } from '../simulated-process.ts';
import type { World } from '../world.ts';
import { isOfApplication } from './application.ts';
import { LEADS, PLACE } from './random-mover-set.ts';
import type { SmallCluster } from './small-cluster.ts';

const WRITE_MS = 100;
export const FOREIGN = 'media';

export interface LedgerOptions {
  readonly world: World;
  readonly reality: Reality;
  readonly random: Random;
  readonly clusters: () => readonly SmallCluster[];
}

export class Ledger {
  /** How many writes each claim name has acknowledged, on whichever side. */
  readonly acknowledged = new Map<string, number>();
  /** Each call of a hook, as `join db-0`. */
  readonly calls: string[] = [];
  /** One pass in so many breaks off; 0: none. */
  breaksOneIn = 0;
  readonly #options: LedgerOptions;
  /** How many writes each volume has; -1 while a copy is torn. */
  readonly #volumes = new Map<string, number>();
  /** By volume: the name of the PVC whose writes it has. */
  readonly #writers = new Map<string, string>();
  /** Copies whose pods are there, as `CLUSTER/SET` of what they write to. */
  readonly #copies = new Map<object, string>();

  constructor(options: LedgerOptions) {
    this.#options = options;
    const write = () => {
      this.write();
      options.world.schedule(WRITE_MS, write);
    };
    write();
  }

  /** Each member that runs checks that it has all it ever acknowledged, and writes one more. */
  write(): void {
    const { world, reality } = this.#options;
    for (const { volumes } of reality.processes.values()) {
      for (const [claim, volume] of volumes) {
        const has = this.#volumes.get(volume) ?? 0;
        const owes = this.acknowledged.get(claim) ?? 0;
        if (has !== owes) world.fail('keepsAcknowledgedWrites', `${claim} has ${has} of ${owes}`);
        this.#volumes.set(volume, has + 1);
        this.#writers.set(volume, claim);
        this.acknowledged.set(claim, owes + 1);
      }
    }
  }

  /** An Available volume of another application that fits the PVCs, and a Released one. */
  async addForeignVolumes({ users }: SmallCluster): Promise<void> {
    const claimRef = { ...PLACE, name: 'data-db-0', uid: 'earlier' };
    const others = {
      [FOREIGN]: { persistentVolumeReclaimPolicy: 'Delete' },
      earlier: { claimRef },
    };
    for (const [name, fields] of Object.entries(others)) {
      const spec = {
        storageClassName: 'local',
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '1Gi' },
        hostPath: { path: `/${name}` },
        ...fields,
      };
      await users.client
        .resource(persistentVolumes)
        .create({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
      this.#volumes.set(name, 1);
      this.#writers.set(name, name);
    }
  }

  /** For the ledger of files: each write counts as a file of the PVC that has made it. */
  files(): Map<string, CountedFiles> {
    const all = this.#options
      .clusters()
      .flatMap(({ history }) => [...history.objects(persistentVolumes).values()]);
    const filesOf = (name: string) =>
      Array.from(
        { length: this.#volumes.get(name) ?? 0 },
        (_, at) => `${this.#writers.get(name)} ${at}`,
      );
    return new Map(
      all
        .filter(isSafe)
        .map(nameOf)
        .map((name) => [name, filesOf(name)]),
    );
  }

  /** As the scheduler does for the helper pod, which is not simulated. */
  async #bindForeign({ claims, to }: CopyRequest, pause: () => Promise<void>): Promise<void> {
    const { history, users } = this.#options.clusters().find(({ name }) => name === to.site.name)!;
    const volume = () => history.objects(persistentVolumes).get(FOREIGN);
    const claim = () => history.objects(persistentVolumeClaims).get(keyOf(claims[0]!))!;
    if (!volume() || claim().spec?.volumeName) return;
    if (!volume()?.spec?.claimRef) {
      const claimRef = { ...PLACE, name: nameOf(claim()), uid: uidOf(claim()) };
      const body = {
        metadata: { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } },
        spec: { claimRef },
      };
      await users.client
        .resource(persistentVolumes)
        .patch({ name: FOREIGN }, { type: 'merge', body });
    }
    while (volume()?.spec?.claimRef?.uid === uidOf(claim()) && claim().status?.phase !== 'Bound')
      await pause();
  }

  members(): { cluster: SmallCluster; pod: Pod }[] {
    return this.#options
      .clusters()
      .flatMap((cluster) =>
        [...cluster.history.objects(pods).values()]
          .filter((pod) => !isOfApplication(pod))
          .map((pod) => ({ cluster, pod })),
      );
  }

  async lead({ cluster, pod }: { cluster: SmallCluster; pod: Pod }, role: string | null) {
    const body = { metadata: { labels: { role } } };
    const name = { ...PLACE, name: nameOf(pod) };
    await cluster.users.client.resource(pods).patch(name, { type: 'merge', body });
  }

  async runHook(pod: Pod, [hook]: readonly string[]): Promise<void> {
    this.calls.push(`${hook} ${nameOf(pod)}`);
    const all = this.members();
    const own = all.find((one) => uidOf(one.pod) === uidOf(pod));
    if (hook !== 'hand-over' || own?.pod.metadata.labels?.['role'] !== LEADS.role) return;
    const successors = all.filter((one) => one !== own && one.pod && isUp(one.pod));
    const successor = successors[this.#options.random.integer(Math.max(successors.length, 1))];
    if (!successor) throw new Error('nobody can take over');
    await this.lead(own, null);
    await this.lead(successor, LEADS.role);
  }

  operationsOf(process: SimulatedProcess, set: string): PodOperations {
    const pause = () => sleep(process.clock, 1 + this.#options.random.integer(400));
    return {
      fence: async ({ name }) => {
        await pause();
        for (const [copy, to] of this.#copies)
          if (to === `${name}/${set}`) this.#copies.delete(copy);
        return true;
      },
      checkAdmission: pause,
      tryOut: pause,
      hasOwnFiles: () => Promise.resolve(false),
      open: async (order) => {
        await pause();
        await this.#bindForeign(order, pause);
        const copy = this.#copy(order, process);
        this.#copies.set(copy, `${order.to.site.name}/${set}`);
        await pause();
        return copy;
      },
      runHook: async (_site, { pod, hook: { command } }) => {
        await this.runHook(pod, command);
        await pause();
      },
    };
  }

  /** Undefined until it is bound, which its first pod does. */
  #volumeAt(name: string, claim: PersistentVolumeClaim): string | undefined {
    const { history } = this.#options.clusters().find((cluster) => cluster.name === name)!;
    const there = history.objects(persistentVolumeClaims).get(keyOf(claim));
    return there && (there.spec?.volumeName ?? `pvc-${uidOf(there)}`);
  }

  /** What it has sent arrives also when its command is dead, as long as its pod is there. */
  #copy({ claims, from, to }: CopyRequest, process: SimulatedProcess): VolumeCopySession {
    const { world, reality, random } = this.#options;
    const ends = claims.map((claim) => ({
      source: this.#volumeAt(from.site.name, claim) ?? '',
      target: this.#volumeAt(to.site.name, claim) ?? '',
    }));
    const read = () => ends.map(({ source }) => this.#volumes.get(source) ?? 0);
    const put = (counts: readonly number[]) => {
      if (!this.#copies.has(copy)) return;
      const used = [...reality.processes.values()].flatMap(({ volumes }) => [...volumes.values()]);
      for (const [at, { source, target }] of ends.entries()) {
        if (used.includes(target)) world.fail('oneWriterPerVolume', `a copy writes to ${target}`);
        this.#volumes.set(target, counts[at] ?? -1);
        this.#writers.set(target, this.#writers.get(source) ?? '');
      }
    };
    const copy: VolumeCopySession = {
      look: async (claim) => {
        const { target } = ends[claims.map(nameOf).indexOf(nameOf(claim))]!;
        return judgeEmptiness(claim, this.#volumes.get(target) ? 'writes' : undefined);
      },
      allow: () => {},
      pass: async () => {
        const counts = read();
        const tookMs = 1 + random.integer(600);
        const breaks = this.breaksOneIn > 0 && random.integer(this.breaksOneIn) === 0;
        put([]);
        if (!breaks) world.schedule(tookMs, () => put(counts));
        await sleep(process.clock, tookMs + 1);
        if (breaks || !this.#copies.has(copy)) throw new OrdinalError('ORD_VOLUME_DATA', 'broken');
        // Always quiet: the order of the steps alone has to keep the writes.
        return { sentBytes: 1, totalBytes: 1, isQuiet: true };
      },
      close: async () => void this.#copies.delete(copy),
    };
    return copy;
  }
}
