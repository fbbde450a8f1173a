// Simulated clusters that share a set, what their users do, and what must hold whatever happens.
import { loadSchemaCompilers } from '../../../src/cluster/apiserver/custom-resources/load-schema-compilers.ts';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { findCondition } from '../../../src/core/api/meta/conditions.ts';
import { isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { isConflict } from '../../../src/core/api/meta/status-error.ts';
import {
  type AnySet,
  type AnySetSpec,
  ordinalSets,
  type SetHook,
} from '../../../src/core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, pods } from '../../../src/core/api/resources.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import { isReady } from '../../../src/core/workload/plan/pod-state.ts';
import { isNewerAssignment } from '../../../src/statefulset/controller/plan/divided/division.ts';
import { World } from '../world.ts';
import { SET, Site, type SiteOptions } from './site.ts';

export interface SitesOptions extends Pick<SiteOptions, 'onSend'> {
  readonly seed: number;
  readonly names: readonly string[];
  /** A planted bug: the hook `fence` succeeds, and does nothing. */
  readonly fenceLies?: boolean;
}

/** Each cluster looks at each other one, again and again. */
const EVENTS_MAX = 400_000;
/** So soon after members were lost, a decision of before may still be on its way. */
const NOTICE_MS = 5_000;

export const templateOf = (image: string) => ({
  metadata: { labels: { app: 'db' } },
  spec: { containers: [{ name: 'main', image }] },
});

export class Sites {
  readonly world = new World(EVENTS_MAX);
  /** `a db-0 join`. */
  readonly hooks: string[] = [];
  /** The container of each of those. */
  readonly hookContainers: (string | undefined)[] = [];
  readonly #sites = new Map<string, Site>();
  /** Pods that were in a cluster when it was switched off: nobody can keep them from starting. */
  readonly #fenced = new Set<string>();
  #well = new Set<string>();
  #lostAtMs = -Infinity;

  constructor({ seed, names, fenceLies, onSend }: SitesOptions) {
    const { world } = this;
    const run = (site: Site, pod: Pod, { command, container }: SetHook) => {
      this.hooks.push([site.name, nameOf(pod), ...command].join(' '));
      this.hookContainers.push(container);
      if (command[0] === 'fence' && !fenceLies) this.switchOff(command[1] ?? '');
      return true;
    };
    const options = { world, random: seededRandom(seed), sites: this.#sites, run, onSend };
    for (const name of names) this.#sites.set(name, new Site(name, options));
    world.checks.push(
      () => this.#checkTwins(),
      () => this.#checkQuorum(),
    );
  }

  get all(): Site[] {
    return [...this.#sites.values()];
  }

  at(name: string): Site {
    return this.#sites.get(name) as Site;
  }

  /** The one that decides by the newest division anywhere. */
  get home(): Site | undefined {
    const divisions = this.all.flatMap(({ set }) => set?.status?.division ?? []);
    const newest = divisions.find(
      (division) => !divisions.some((other) => isNewerAssignment(other, division)),
    );
    return newest && this.at(newest.home);
  }

  /** What really runs: `a/db-0`. */
  get running(): string[] {
    const processes = this.all.flatMap(({ name, reality }) =>
      [...reality.processes.values()].map(({ podKey }) => podKey.replace(SET.namespace, name)),
    );
    return processes.toSorted();
  }

  get claims(): string[] {
    const all = this.all.flatMap(({ name, history }) =>
      [...history.objects(persistentVolumeClaims).values()].map(
        (claim) => `${name}/${nameOf(claim)}`,
      ),
    );
    return all.toSorted();
  }

  async start(): Promise<void> {
    await loadSchemaCompilers();
    for (const site of this.all) {
      await this.during(site.server.start());
      await this.during(site.users.prepare());
      site.switchOn();
    }
  }

  /** Lets time pass until the work is done. Throws when a rule is broken: time ends then. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = () => void (isSettled = true);
    work.then(done, done);
    await this.pass(Infinity, () => isSettled);
    if (!isSettled) throw new Error(this.world.violation?.message);
    return await work;
  }

  /** Lets time pass, until `done` says so at most. */
  async pass(ms: number, done?: () => boolean): Promise<void> {
    await this.world.run(this.world.elapsedMs + ms, done);
  }

  async apply(name: string, given: Partial<AnySetSpec>): Promise<void> {
    const resources = { requests: { storage: '1Gi' } };
    const claim = {
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources },
    };
    const spec = {
      selector: { matchLabels: { app: 'db' } },
      template: templateOf('app:1'),
      volumeClaimTemplates: [claim],
      ...given,
    };
    const set = {
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: SET,
      spec,
    };
    await this.during(this.at(name).users.client.resource(ordinalSets).create(set));
  }

  /** As `kubectl edit`. */
  async edit(name: string, change: (spec: AnySetSpec) => Partial<AnySetSpec>): Promise<void> {
    const api = this.at(name).users.client.resource(ordinalSets);
    const write = async (): Promise<void> => {
      const set = await api.get(SET);
      const spec = { ...(set.spec as AnySetSpec), ...change(set.spec as AnySetSpec) };
      this.world.log('user', `in ${name}: ${JSON.stringify([spec.replicas, spec.clusters])}`);
      await api.update({ ...set, spec }).catch((error: unknown) => {
        if (isConflict(error)) return write();
        throw error;
      });
    };
    await this.during(write());
  }

  /** `fenced` of one cluster, as it is written in the cluster `name`. */
  async say(name: string, context: string, fenced: boolean | undefined): Promise<void> {
    await this.edit(name, ({ clusters }) => ({
      clusters: clusters?.map((cluster) =>
        cluster.context === context ? { ...cluster, fenced } : cluster,
      ),
    }));
  }

  /** As `kubectl annotate`, where null removes the annotation. */
  async annotate(name: string, annotations: Record<string, string | null>): Promise<void> {
    const api = this.at(name).users.client.resource(ordinalSets);
    await this.during(api.patch(SET, { type: 'merge', body: { metadata: { annotations } } }));
  }

  /** As a drain does; true: granted. */
  async evict(site: Site, name: string): Promise<boolean> {
    const pod = { namespace: SET.namespace, name };
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: pod };
    const api = createClientOf(site).resource(pods);
    const asked = api.createSubresource({ ...pod, subresource: 'eviction' }, eviction);
    return await this.during(asked.then(Boolean, () => false));
  }

  switchOff(name: string): void {
    const site = this.at(name);
    this.world.log('world', `${name} is off`);
    for (const pod of site.pods) this.#fenced.add(uidOf(pod));
    this.#lostAtMs = this.world.elapsedMs;
    site.switchOff();
  }

  #checkTwins(): void {
    const running = this.all
      .flatMap(({ reality }) => [...reality.processes.values()])
      .filter(({ uid }) => !this.#fenced.has(uid));
    const twin = running.find(
      (podProcess, at) => running.findIndex((x) => x.podKey === podProcess.podKey) < at,
    );
    if (twin) this.world.fail('oneOfAnOrdinal', `${twin.podKey} runs twice`);
  }

  /** Nobody takes down a member that is needed. */
  #checkQuorum(): void {
    const isWell = (pod: Pod) => isReady(pod) && !isTerminating(pod);
    const all = this.all.flatMap((site) => (site.isOn ? site.pods : []));
    const before = this.#well;
    this.#well = new Set(all.filter(isWell).map(uidOf));
    const isTaken = (pod: Pod) =>
      before.has(uidOf(pod)) && isTerminating(pod) && !this.#fenced.has(uidOf(pod));
    const taken = all.find(isTaken);
    if (!taken || this.world.elapsedMs - this.#lostAtMs < NOTICE_MS) return;
    const set = this.home?.set;
    const needed = set && !isTerminating(set) ? Number(set.spec?.minAvailable ?? 0) : 0;
    if (this.#well.size >= needed) return;
    this.world.fail('quorum', `${nameOf(taken)} goes, and leaves ${this.#well.size} of ${needed}`);
  }
}

const createClientOf = ({ server }: Site) => createClient(server.transportFor('drain', 'kubectl'));

/** The reason of a condition of the set. */
export const reasonOf = (set: AnySet | undefined, type: string) =>
  findCondition(set?.status?.conditions, type)?.reason;
