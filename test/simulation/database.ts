// A replicated database in the pods of an OrdinalSet, as a model: data in every volume, a leader, a
// standby that has each write before it is acknowledged, others that come later. It does as
// Patroni: only who has all that was acknowledged may lead.
import type { PersistentVolumeClaim, Pod } from '../../src/core/api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../src/core/api/meta/object.ts';
import { quantityToNumber, parseQuantity } from '../../src/core/api/meta/quantity.ts';
import { ordinalSets, type SetHook } from '../../src/core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../../src/core/api/resources.ts';
import type { HookOutcome } from '../../src/core/workload/run-hook.ts';
import type { FillLevel } from '../../src/statefulset/controller/plan/volumes/fill-level.ts';
import type { Cluster } from './cluster.ts';
import { isReady } from './plan-rules.ts';

const TICK_MS = 1_000;
/** A command in a pod takes so long. */
const HOOK_MS = 2_000;
const HEADROOM = 0.9;

interface Member {
  readonly pod: Pod;
  readonly volume: string;
}

export class Database {
  readonly #cluster: Cluster;
  /** The last write that each volume has, by name. */
  readonly #data = new Map<string, number>();
  /** Bytes in each volume beside that: what users have put there. */
  readonly #ballast = new Map<string, number>();
  /** Volumes whose members never work again. */
  readonly damaged = new Set<string>();
  #acknowledged = 0;
  /** Until then the members have not agreed on a new leader. */
  #electionEndMs = 0;
  /** Uids of pods. */
  #leader: string | undefined;
  #standby: string | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  start(): void {
    const { history, world } = this.#cluster;
    history.onEvent(({ type, entry }, resource) => {
      if (resource === persistentVolumes && type === 'delete') this.#lose(entry.key);
    });
    const tick = () => {
      this.#tick();
      world.schedule(TICK_MS, tick);
    };
    world.schedule(TICK_MS, tick);
  }

  get hasLeader(): boolean {
    return this.#members().some(({ pod }) => uidOf(pod) === this.#leader);
  }

  /** No acknowledged write without a copy. */
  #lose(key: string): void {
    const name = key.slice(key.lastIndexOf('/') + 1);
    const had = this.#data.get(name);
    this.#data.delete(name);
    this.damaged.delete(name);
    if (had === undefined || this.#acknowledged === 0) return;
    const kept = Math.max(0, ...this.#data.values());
    if (kept >= this.#acknowledged) return;
    const text = `${name} had the last copy of writes ${kept + 1} to ${this.#acknowledged}`;
    this.#cluster.world.fail('keepsAcknowledgedWrites', text);
  }

  /** Who runs, and has a volume. */
  #members(): Member[] {
    const { history, reality } = this.#cluster;
    const known = new Map([...history.objects(pods).values()].map((pod) => [uidOf(pod), pod]));
    return [...reality.processes.values()].flatMap(({ uid, volumes }) => {
      const pod = known.get(uid);
      const [volume] = volumes.values();
      const isOurs = pod && controllerOf(pod)?.kind === ordinalSets.kind;
      return isOurs && volume !== undefined ? [{ pod, volume }] : [];
    });
  }

  #has = (volume: string) => this.#data.get(volume) ?? 0;

  #tick(): void {
    const members = this.#members();
    for (const member of members) this.#feel(member);
    const works = members.filter(({ volume }) => !this.#isDown(volume));
    const find = (uid: string | undefined) => works.find(({ pod }) => uidOf(pod) === uid);
    let leader = find(this.#leader);
    if (!leader && this.#cluster.world.elapsedMs >= this.#electionEndMs) {
      leader = works.find(({ volume, pod }) => !isTerminating(pod) && this.#isWhole(volume));
      this.#lead(leader);
    }
    if (!leader) return;
    const followers = works.filter((member) => member !== leader);
    const standby = find(this.#standby) ?? undefined;
    const last = this.#has(leader.volume);
    // The others have what was there a moment ago.
    for (const { volume } of followers) this.#data.set(volume, last);
    const isSynced = standby !== undefined && standby !== leader;
    if (isSynced || followers.length === 0) {
      this.#data.set(leader.volume, last + 1);
      if (isSynced) this.#data.set(standby.volume, last + 1);
      this.#acknowledged = last + 1;
    }
    if (!isSynced) this.#standby = followers[0] && uidOf(followers[0].pod);
  }

  #isWhole = (volume: string) => this.#has(volume) >= this.#acknowledged;

  /** The pods of a new leader and of the one before get their labels. */
  #lead(member: Member | undefined): void {
    const { users, history, world } = this.#cluster;
    this.#leader = member && uidOf(member.pod);
    if (!member) return;
    this.#standby = undefined;
    world.log('database', `${nameOf(member.pod)} leads from write ${this.#has(member.volume)}`);
    for (const pod of history.objects(pods).values()) {
      const role = uidOf(pod) === this.#leader ? 'primary' : null;
      if (role === null && pod.metadata.labels?.['role'] === undefined) continue;
      users.patch(pods, pod, { metadata: { labels: { role } } }).catch(() => {});
    }
  }

  /** A member whose volume is full, or damaged, does not get ready. */
  #feel({ pod, volume }: Member): void {
    const { moods } = this.#cluster;
    const isDown = this.#isDown(volume);
    if (isDown && moods.of(uidOf(pod)) !== 'unready') moods.set(uidOf(pod), 'unready');
    if (!isDown && this.#wasDown.delete(uidOf(pod))) moods.set(uidOf(pod), undefined);
    if (isDown) this.#wasDown.add(uidOf(pod));
  }

  readonly #wasDown = new Set<string>();

  #isDown(volume: string): boolean {
    return this.damaged.has(volume) || (this.#ballast.get(volume) ?? 0) > this.#sizeOf(volume);
  }

  #sizeOf(volume: string): number {
    const claim = this.#claimOf(volume);
    return quantityToNumber(parseQuantity(claim?.status?.capacity?.['storage'] ?? '0'));
  }

  #claimOf(volume: string): PersistentVolumeClaim | undefined {
    const claims = this.#cluster.history.objects(persistentVolumeClaims).values();
    return [...claims].find(({ spec }) => spec?.volumeName === volume);
  }

  /** Somebody writes more into the volume of a member than it holds. */
  fill(pick: number): void {
    const member = this.#pick(pick);
    if (!member) return;
    this.#ballast.set(member.volume, this.#sizeOf(member.volume) * 1.2);
    this.#cluster.world.log('database', `the volume of ${nameOf(member.pod)} is full`);
  }

  /** The two highest members lead and stand by, as after a failure of the others. */
  moveUp(): void {
    const works = this.#members().filter(({ volume }) => !this.#isDown(volume));
    const [leader, standby] = works.toSorted((a, b) => (nameOf(a.pod) < nameOf(b.pod) ? 1 : -1));
    if (!leader || !standby || !this.#leader) return;
    for (const { volume } of [leader, standby]) this.#data.set(volume, this.#acknowledged);
    this.#lead(leader);
    this.#standby = uidOf(standby.pod);
  }

  /** The leader loses its lock and its label, and the election takes so long. */
  depose(electionMs: number): void {
    const { users, world } = this.#cluster;
    const leader = this.#members().find(({ pod }) => uidOf(pod) === this.#leader);
    if (!leader) return;
    world.log('database', `${nameOf(leader.pod)} is deposed`);
    this.#leader = undefined;
    this.#electionEndMs = world.elapsedMs + electionMs;
    users.patch(pods, leader.pod, { metadata: { labels: { role: null } } }).catch(() => {});
  }

  /** A member that is not the last with its data is broken for good. */
  damage(pick: number): void {
    const member = this.#pick(pick);
    if (!member || this.damaged.size > 0) return;
    // All that was acknowledged has to be with another one that works.
    const isElsewhere = this.#members().some(
      ({ volume }) => volume !== member.volume && !this.#isDown(volume) && this.#isWhole(volume),
    );
    if (!isElsewhere || uidOf(member.pod) === this.#leader) return;
    this.damaged.add(member.volume);
    this.#cluster.world.log('database', `${nameOf(member.pod)} is damaged`);
  }

  #pick(pick: number): Member | undefined {
    const members = this.#members().toSorted((a, b) => (nameOf(a.pod) < nameOf(b.pod) ? -1 : 1));
    return members[pick % Math.max(members.length, 1)];
  }

  /** Pods of members that can't run a command any more. */
  get brokenPods(): Pod[] {
    return this.#members()
      .filter(({ volume }) => this.#isDown(volume))
      .map(({ pod }) => pod);
  }

  /** The claim of a member that is broken for good. */
  get damagedClaim(): PersistentVolumeClaim | undefined {
    const claims = [...this.damaged].map((volume) => this.#claimOf(volume));
    return claims.find((claim) => claim && !isTerminating(claim));
  }

  /** Names of claims that hold more than they should. */
  get fullClaims(): string[] {
    return [...this.#ballast.keys()]
      .filter((volume) => this.#isDown(volume) && !this.damaged.has(volume))
      .flatMap((volume) => this.#claimOf(volume)?.metadata.name ?? []);
  }

  /** How the controller runs commands in a member. */
  readonly run = (pod: Pod, { command }: SetHook): Promise<HookOutcome> => {
    const { world } = this.#cluster;
    return new Promise((resolve, reject) => {
      world.schedule(HOOK_MS, () => {
        const member = this.#members().find((candidate) => uidOf(candidate.pod) === uidOf(pod));
        if (!member || this.#isDown(member.volume)) reject(new Error('no container runs'));
        else resolve(this.#answer(member, command));
      });
    });
  };

  #answer(member: Member, [name = '', , path]: readonly string[]): HookOutcome {
    const isLeader = uidOf(member.pod) === this.#leader;
    const done = { exitCode: 0, output: 'done' };
    if (name === 'df') {
      const used = Math.ceil((this.#ballast.get(member.volume) ?? 0) / 1024);
      const free = Math.max(Math.floor(this.#sizeOf(member.volume) / 1024) - used, 0);
      const output = `/dev/loop ${used + free} ${used} ${free} 1% ${path}\n`;
      return { exitCode: 0, output };
    }
    // A hand-over is done when another one leads.
    if (name === 'hand-over' && !this.hasLeader) return { exitCode: 1, output: 'nobody leads' };
    if (!isLeader) return done;
    // Who leads can't leave: first another one has to take over, which has all writes.
    if (name === 'leave') return { exitCode: 1, output: 'it leads' };
    if (name !== 'hand-over') return done;
    const successor = this.#members().find(
      ({ pod, volume }) =>
        uidOf(pod) !== this.#leader &&
        !isTerminating(pod) &&
        isReady(pod) &&
        !this.#isDown(volume) &&
        this.#isWhole(volume),
    );
    if (!successor) return { exitCode: 1, output: 'nobody can take over' };
    this.#lead(successor);
    return done;
  }

  /** What the nodes tell of the volumes of a pod. */
  readonly measure = (pod: Pod): Promise<ReadonlyMap<string, FillLevel>> => {
    const member = this.#members().find((candidate) => uidOf(candidate.pod) === uidOf(pod));
    const levels = new Map<string, FillLevel>();
    const claim = member && this.#claimOf(member.volume);
    if (claim && namespaceOf(claim) === namespaceOf(pod)) {
      const size = this.#sizeOf(member.volume) * HEADROOM;
      const used = Math.min(this.#ballast.get(member.volume) ?? 0, size);
      levels.set(nameOf(claim), { used, free: size - used });
    }
    return Promise.resolve(levels);
  };

  /** True while no process uses the volume: some file systems grow only then. */
  isIdle(volume: string): boolean {
    const running = [...this.#cluster.reality.processes.values()];
    return !running.some(({ volumes }) => [...volumes.values()].includes(volume));
  }
}
