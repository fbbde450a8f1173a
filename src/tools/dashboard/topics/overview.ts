// Computes the overview's rows incrementally. Only affected rows are recomputed, in short slices,
// and only changes are sent, so the cost of a change does not depend on the cluster's size.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { Change } from '../cluster/watched-kind.ts';
import { OWNER_KINDS, refKey, refOf, workloadRefOf } from '../cluster/workloads.ts';
import type { Ref, OverviewRow, RowsPatch } from '../protocol.ts';
import { overviewRow } from '../views/overview-row.ts';
import { runOnEachChange, type Channel } from './topic.ts';

/** How long to compute before yielding to the event loop. */
const SLICE_MS = 50;
const PAUSE_MS = 25;
/**
 * The minimum interval between sweeps, which refresh rows for events, volume usage and elapsed
 * time.
 */
const SWEEP_MS = 2000;
/**
 * The sweep interval grows by this much per row. Healthy rows rarely change, so they wait longer.
 */
const SWEEP_MS_PER_ROW = { soon: 5, atRest: 60 };

/** How long rows are kept after the last page disconnects, because it may be reloading. */
const RELOAD_MS = 30_000;

const NEVER = { unwell: -Infinity, all: -Infinity };

export class Overview {
  readonly #state: ClusterState;
  readonly #rows = new Map<string, { readonly row: OverviewRow; readonly text: string }>();
  readonly #stale = new Map<string, Ref>();
  /** Rows queued by a sweep. They have lower priority than changed rows. */
  readonly #swept = new Map<string, Ref>();
  /** For each page, the changed rows that have not been sent yet. */
  readonly #untold = new Set<Map<string, Ref>>();
  #sweptMs = NEVER;
  /** Something has changed that any row may depend on. */
  #isDisturbed = false;
  /** When the last page disconnected. */
  #leftMs = -Infinity;
  #isComplete = false;

  constructor(state: ClusterState) {
    this.#state = state;
    const { cache } = state;
    const { pods, revisions, replicaSets, nodes, claims, services } = cache.kinds;
    const touch = (object: KubernetesObject) => {
      // While no page is open, changes are ignored. The sweep that runs when a page connects
      // catches up.
      if (!this.#isLookedAt() || !cache.hasSynced) return;
      const refs = [workloadRefOf(cache, object), refOf(object)];

      for (const ref of refs) this.#stale.set(refKey(ref), ref);
    };
    const onChange = ({ object, before, isGone }: Change<KubernetesObject>) => {
      // Pods without a known owner have rows of their own, so creating or deleting an owner can add
      // or remove such rows.
      if (object.kind !== 'Pod' && (isGone || !before)) this.#isDisturbed = true;
      touch(object);
      // Also refresh the row of the previous version, because the object may have changed its
      // owner.
      if (before) touch(before);
    };
    for (const kind of [pods, revisions, replicaSets]) kind.listen(onChange);
    for (const kind of OWNER_KINDS) cache.kindOf(kind)?.listen(onChange);
    state.onCrashLogRead(touch);
    for (const kind of [nodes, claims, services]) kind.listen(() => (this.#isDisturbed = true));
  }

  async tell(channel: Channel<RowsPatch>): Promise<void> {
    if (!this.#isLookedAt()) this.#forget();
    const untold = new Map([...this.#rows].map(([key, { row }]): [string, Ref] => [key, row]));
    this.#untold.add(untold);
    let isFirst = true;
    let wasComplete = false;
    await runOnEachChange(this.#state, channel.signal, async () => {
      if (!this.#state.cache.hasSynced) return 0;
      const hasMore = this.#work();
      const isComplete = this.#isComplete;
      if (untold.size > 0 || isFirst || isComplete !== wasComplete) {
        const changed = [...untold.keys()].flatMap((key) => this.#rows.get(key)?.row ?? []);
        const removed = [...untold].filter(([key]) => !this.#rows.has(key)).map(([, ref]) => ref);
        untold.clear();
        await channel.send({ isFirst, isComplete, changed, removed });
        isFirst = false;
        wasComplete = isComplete;
      }
      if (hasMore) this.#state.cache.changed();
      return isComplete ? PAUSE_MS : 0;
    }).finally(() => {
      this.#untold.delete(untold);
      this.#leftMs = monotonicMs(this.#state.clock);
    });
  }

  #isLookedAt(): boolean {
    return this.#untold.size > 0 || monotonicMs(this.#state.clock) - this.#leftMs < RELOAD_MS;
  }

  #forget(): void {
    this.#rows.clear();
    this.#sweptMs = NEVER;
    this.#isComplete = false;
  }

  /** True when there is more to do. */
  #work(): boolean {
    const { clock } = this.#state;
    const startMs = monotonicMs(clock);
    this.#sweep(startMs);
    for (const queue of [this.#stale, this.#swept]) {
      for (const [key, ref] of queue) {
        if (monotonicMs(clock) - startMs > SLICE_MS) return true;
        queue.delete(key);
        this.#make(key, ref);
      }
    }
    this.#isComplete = true;
    return false;
  }

  #sweep(nowMs: number): void {
    const isDue = (lastMs: number, msPerRow: number) =>
      nowMs - lastMs >= Math.max(SWEEP_MS, msPerRow * this.#rows.size);
    if (!isDue(this.#sweptMs.unwell, SWEEP_MS_PER_ROW.soon)) return;
    const isForAll = this.#isDisturbed || isDue(this.#sweptMs.all, SWEEP_MS_PER_ROW.atRest);
    const rows = [...this.#rows.values()].map(({ row }) => row);
    const refs = isForAll
      ? [...this.#allRefs(), ...rows]
      : rows.filter(({ tone }) => tone === 'bad' || tone === 'wait');
    for (const ref of refs) this.#swept.set(refKey(ref), ref);
    this.#sweptMs = { unwell: nowMs, all: isForAll ? nowMs : this.#sweptMs.all };
    this.#isDisturbed = false;
  }

  #allRefs(): Ref[] {
    const { cache } = this.#state;
    const owners = OWNER_KINDS.flatMap((kind) => cache.kindOf(kind)?.list() ?? []).map(refOf);
    const lone = cache.kinds.pods.list().filter((pod) => this.#isLone(pod));
    return [...owners, ...lone.map(refOf)];
  }

  #isLone(pod: KubernetesObject): boolean {
    return workloadRefOf(this.#state.cache, pod).kind === 'Pod';
  }

  #make(key: string, { kind, namespace, name }: Ref): void {
    const ref = { kind, namespace, name };
    const row = this.#rowOf(ref);
    const text = JSON.stringify(row);
    if (text === this.#rows.get(key)?.text) return;
    if (row) this.#rows.set(key, { row, text });
    else this.#rows.delete(key);
    for (const untold of this.#untold) untold.set(key, ref);
  }

  #rowOf(ref: Ref): OverviewRow | undefined {
    const object = this.#state.cache.find(ref);
    if (!object || (ref.kind === 'Pod' && !this.#isLone(object))) return undefined;
    try {
      const workload = this.#state.workload(ref);
      return workload && overviewRow(workload, this.#state.usage);
    } catch (error) {
      // One malformed object must not break the whole overview.
      const line = `its state cannot be explained: ${errorMessage(error)}`;
      const nothing = { sinceMs: undefined, ready: 0, wanted: 0, minis: [], more: 0 };
      return { ...ref, ...nothing, tone: 'wait', line };
    }
  }
}
