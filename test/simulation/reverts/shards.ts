// An application in which each member has data that no other member has, as a model. A member hands
// its data over when `hooks.leave` succeeds. The annotations are written out here as the guide
// names them, so that the model depends on nothing of the planner.
import { storedObjectOf } from '../../../src/cluster/apiserver/registry/stored-view.ts';
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { type AnySet, ordinalSets, type SetHook } from '../../../src/core/api/ordinal/any-set.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  pods,
} from '../../../src/core/api/resources.ts';
import type { HookOutcome } from '../../../src/core/workload/run-hook.ts';
import type { Plan, Snapshot } from '../../../src/statefulset/controller/plan/snapshot.ts';
import type { Cluster } from '../cluster.ts';
import { isPrimary } from '../database-user.ts';
import { isReady, ordinalOf } from '../plan-rules.ts';
import { memberOrdinals } from '../random-database.ts';
import type { PodProcess } from '../reality.ts';
import { ASKED_BY_USER, CANCEL_LEAVE, LEAVING, whatIsPending } from './pending.ts';

const TICK_MS = 500;
const HOOK_MS = 3_000;
const COPY_MS = 4_000;

/** The data of one PVC name. A new one begins when a member starts on an empty volume. */
interface Shard {
  readonly claim: string;
  lastWrite: number;
  /** Its member has handed it over, and has not worked with it since. */
  isHandedOver: boolean;
  /** The user has asked for its loss, and the controller has acted on that. */
  isGivenUp: boolean;
  /** `hooks.leave` has begun and not succeeded, and the user has not cancelled it. */
  isHalfLeft: boolean;
}

const isOwnedByPod = (claim: PersistentVolumeClaim | undefined) =>
  claim?.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod') === true;

export class Shards {
  readonly #cluster: Cluster;
  readonly #shards = new Map<string, Shard>();
  /** By name of a volume. */
  readonly #contents = new Map<string, { shard: Shard; write: number }>();
  readonly #helpers = new Set<string>();
  /** Pods in which `hooks.leave` has succeeded. */
  readonly #left = new Set<string>();
  /** Until when each hook fails. */
  readonly failsUntilMs = new Map<string, number>();
  /** `hooks.leave` never succeeds in a wanted member, so only cancelling ends it. */
  refusesWanted = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  start(): void {
    const { history, world } = this.#cluster;
    history.onEvent(({ type, entry, previous }, resource) => {
      if (resource === persistentVolumes && type === 'delete') this.#erase(entry.key);
      if (resource !== persistentVolumeClaims || type !== 'put' || !previous) return;
      const [before, now] = [previous, entry].map((storedEntry) =>
        storedObjectOf<PersistentVolumeClaim>(storedEntry),
      );
      if (before && now) this.#follow(before.object, now.object);
    });
    const tick = () => {
      this.#tick();
      world.schedule(TICK_MS, tick);
    };
    tick();
  }

  get set(): AnySet | undefined {
    return [...this.#cluster.history.objects(ordinalSets).values()][0];
  }

  #isWanted(name: string): boolean {
    return this.set !== undefined && memberOrdinals(this.set).includes(ordinalOf(name));
  }

  #ofMember = (pod: string) =>
    [...this.#shards.values()].filter(({ claim }) => ordinalOf(claim) === ordinalOf(pod));

  /** The user has cancelled the leaving of this member. */
  cancelled(pod: string): void {
    for (const shard of this.#ofMember(pod)) shard.isHalfLeft = false;
  }

  /** Looks at each decision of the controller, by what the controller saw. */
  readonly judge = (snapshot: Snapshot, { stages, status }: Plan): void => {
    const { set } = snapshot;
    const actions = stages.flatMap(({ tasks }) => tasks.flatMap((task) => task.actions));
    for (const action of actions) {
      if (action.type === 'delete-claim') this.#judgeReplacement(snapshot, nameOf(action.claim));
      for (const claim of 'claims' in action ? action.claims.update : []) {
        const isRemoved = !memberOrdinals(set).includes(ordinalOf(nameOf(claim)));
        // Without the hook, `whenScaled: Delete` asks for the loss, as in a StatefulSet.
        if (isOwnedByPod(claim) && isRemoved && !set.spec?.hooks?.leave)
          this.#giveUp(nameOf(claim));
      }
    }
    if (status.conditions?.[0]?.reason !== 'Complete') return;
    const isHalfLeft = (pod: Pod) => this.#ofMember(nameOf(pod)).some((shard) => shard.isHalfLeft);
    const [pending] = whatIsPending(snapshot, isHalfLeft);
    if (pending)
      this.#cluster.world.fail('completeMeansDone', `the set is Complete, but ${pending}`);
  };

  #judgeReplacement({ claim }: Snapshot, name: string): void {
    const own = this.#ofMember(name).map((shard) => shard.claim);
    const isAsked = own.some((one) => claim(one)?.metadata.annotations?.[ASKED_BY_USER]);
    if (isAsked) for (const one of own) this.#giveUp(one);
  }

  #giveUp(claim: string): void {
    const shard = this.#shards.get(claim);
    if (shard) shard.isGivenUp = true;
  }

  #follow(before: PersistentVolumeClaim, now: PersistentVolumeClaim): void {
    const shard = this.#shards.get(nameOf(now));
    if (!shard || isTerminating(before)) return;
    if (isOwnedByPod(before) && !isOwnedByPod(now)) shard.isGivenUp = false;
    if (isTerminating(now) && isOwnedByPod(now) && !this.#isWanted(shard.claim)) {
      shard.isGivenUp = true;
    }
  }

  #erase(key: string): void {
    const volume = key.slice(key.lastIndexOf('/') + 1);
    const { shard } = this.#contents.get(volume) ?? {};
    this.#contents.delete(volume);
    if (!shard || this.#shards.get(shard.claim) !== shard) return;
    const copies = [...this.#contents.values()].filter((content) => content.shard === shard);
    if (copies.some(({ write }) => write === shard.lastWrite)) return;
    this.#lose(shard, `its volume ${volume} is deleted`);
  }

  #lose(shard: Shard, how: string): void {
    this.#shards.delete(shard.claim);
    if (shard.isHandedOver || shard.isGivenUp) return;
    const text = `the data of ${shard.claim} was not handed over, and ${how}`;
    this.#cluster.world.fail('wantedMembersKeepData', text);
  }

  #running(): { pod: Pod; process: PodProcess }[] {
    const { history, reality } = this.#cluster;
    return [...history.objects(pods).values()].flatMap((pod) => {
      const process = reality.processes.get(uidOf(pod));
      return process ? [{ pod, process }] : [];
    });
  }

  #members = () =>
    this.#running()
      .map(({ pod }) => pod)
      .filter((pod) => controllerOf(pod)?.kind === ordinalSets.kind);

  #tick(): void {
    for (const { pod, process } of this.#running()) {
      if (controllerOf(pod)?.kind !== ordinalSets.kind) this.#runHelper(pod, process);
      else for (const [key, volume] of process.volumes) this.#write(pod, key, volume);
    }
    const members = this.#members();
    // A leader that was down during an election returns with its label.
    if (this.set?.spec?.leader && members.filter(isPrimary).length !== 1) this.#elect(members);
  }

  #write(pod: Pod, key: string, volume: string): void {
    const claim = key.slice(key.indexOf('/') + 1);
    const known = this.#shards.get(claim);
    const content = this.#contents.get(volume);
    if (known && (content?.shard !== known || content.write !== known.lastWrite)) {
      this.#lose(known, `${nameOf(pod)} runs on the volume ${volume} without it`);
    }
    const fresh = { claim, lastWrite: 0, isHandedOver: false, isGivenUp: false, isHalfLeft: false };
    const shard = this.#shards.get(claim) ?? fresh;
    this.#shards.set(claim, shard);
    const isLeaving = pod.metadata.annotations?.[LEAVING] !== undefined;
    shard.isHandedOver = this.#left.has(uidOf(pod)) ? isLeaving : shard.isHandedOver && isLeaving;
    if (!isLeaving) this.#left.delete(uidOf(pod));
    this.#contents.set(volume, { shard, write: ++shard.lastWrite });
  }

  /** The helper pod of a migration: its trial only reads, and its copy takes a while. */
  #runHelper(pod: Pod, { volumes }: PodProcess): void {
    if (this.#helpers.has(uidOf(pod))) return;
    this.#helpers.add(uidOf(pod));
    const { world, moods, reality } = this.#cluster;
    const [from = '', to = ''] = volumes.values();
    const content = pod.spec?.containers[0]?.name === 'copy' && this.#contents.get(from);
    world.schedule(COPY_MS, () => {
      this.#helpers.delete(uidOf(pod));
      if (!reality.processes.has(uidOf(pod))) return;
      if (content) this.#contents.set(to, content);
      moods.set(uidOf(pod), 'succeeded');
    });
  }

  #elect(candidates: readonly Pod[]): boolean {
    const successor = candidates.find(
      (pod) => isReady(pod) && !isTerminating(pod) && !this.#left.has(uidOf(pod)),
    );
    if (!successor) return false;
    for (const pod of [successor, ...this.#members().filter(isPrimary)]) {
      const labels = { role: pod === successor ? 'primary' : null };
      this.#cluster.users.patch(pods, pod, { metadata: { labels } }).catch(() => {});
    }
    return true;
  }

  /** How the controller runs commands in a member. */
  readonly run = (pod: Pod, { command: [hook = ''] }: SetHook): Promise<HookOutcome> => {
    const find = () => this.#members().find((other) => uidOf(other) === uidOf(pod));
    const called = find();
    if (!called) return Promise.reject(new Error('no container runs'));
    this.#begin(called, hook);
    return new Promise((resolve, reject) => {
      this.#cluster.world.schedule(HOOK_MS, () => {
        const member = find();
        if (member) resolve(this.#answer(member, hook));
        else reject(new Error('the container has ended'));
      });
    });
  };

  #begin(pod: Pod, hook: string): void {
    const { world } = this.#cluster;
    world.log('shards', `${hook} begins in ${nameOf(pod)}`);
    const shards = this.#ofMember(nameOf(pod));
    if (hook === 'leave' && pod.metadata.annotations?.[CANCEL_LEAVE] === undefined) {
      // The hook cannot touch the PVC of a claim template that was removed.
      const mounted = pod.spec?.volumes?.map((volume) => volume.persistentVolumeClaim?.claimName);
      for (const shard of shards.filter(({ claim }) => mounted?.includes(claim)))
        shard.isHalfLeft = !shard.isHandedOver;
    }
    if (hook === 'join' && shards.some(({ isHalfLeft }) => isHalfLeft)) {
      world.fail('noUnaskedRejoin', `${nameOf(pod)} has half left, and joins again unasked`);
    }
  }

  #answer(pod: Pod, hook: string): HookOutcome {
    const { world } = this.#cluster;
    const isRefused = hook === 'leave' && this.refusesWanted && this.#isWanted(nameOf(pod));
    if (isRefused || world.elapsedMs < (this.failsUntilMs.get(hook) ?? 0)) {
      return { exitCode: 1, output: 'not now' };
    }
    if (hook === 'hand-over' && isPrimary(pod)) {
      const hasSuccessor = this.#elect(
        this.#members().filter((other) => uidOf(other) !== uidOf(pod)),
      );
      if (!hasSuccessor) return { exitCode: 1, output: 'nobody can take over' };
    }
    if (hook === 'leave') {
      this.#left.add(uidOf(pod));
      for (const shard of this.#ofMember(nameOf(pod))) {
        Object.assign(shard, { isHandedOver: true, isHalfLeft: false });
      }
    }
    world.log('shards', `${hook} succeeds in ${nameOf(pod)}`);
    return { exitCode: 0, output: 'done' };
  }
}
