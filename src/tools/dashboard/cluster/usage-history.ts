// Samples the recent resource usage of pods and volumes from the kubelets, without Prometheus.
import { keyOf, nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../core/api/meta/quantity.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { podMetrics } from '../../../core/api/metrics/metrics-resources.ts';
import { sharesFileSystem } from '../../../core/api/storage/volume-usage.ts';
import { sleep, type Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import {
  mountedClaims,
  readNodeSummary,
  type NodeSummary,
} from '../../../core/client/node-summary.ts';
import type { ClaimUsageStats } from '../../explain/plan/facts.ts';
import { claimUsageIn } from '../../explain/read-claim-usage.ts';
import type { ClusterCache } from './cluster-cache.ts';

const PERIOD_MS = 5000;
const SAMPLES_MAX = 120;
/**
 * Up to this many nodes, the kubelets are asked directly. Larger clusters use the metrics API,
 * which has no volume usage.
 */
const NODES_MAX = 100;
const NODES_AT_ONCE = 10;

/** `room` is a volume's free space. */
export type UsageMetric = 'cpu' | 'memory' | 'disk' | 'room';
type Note = (figure: UsageMetric, key: string, value: number | bigint | undefined) => void;

export interface Usage {
  readonly timesMs: readonly number[];
  /** As of the last sample, by `namespace/claim`. */
  readonly fills: ReadonlyMap<string, ClaimUsageStats>;
  /** One value per sample, NaN where nothing was reported; `key` is `namespace/name`. */
  values(figure: UsageMetric, key: string): readonly number[];
}

export class UsageHistory implements Usage {
  readonly timesMs: number[] = [];
  /** The total usage of all pods. */
  readonly totals = { cpu: [] as number[], memory: [] as number[] };
  fills: ReadonlyMap<string, ClaimUsageStats> = new Map();
  /** Why no metrics are available, if so. */
  missing: string | undefined;
  readonly #series = new Map<string, number[]>();
  readonly #tools: { client: Client; clock: Clock; cache: ClusterCache };

  constructor(tools: { client: Client; clock: Clock; cache: ClusterCache }) {
    this.#tools = tools;
  }

  values(figure: UsageMetric, key: string): readonly number[] {
    return this.#series.get(`${figure} ${key}`) ?? [];
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, cache } = this.#tools;
    await cache.synced(signal);
    while (!signal.aborted) {
      const sample = new Map<string, number>();
      const summaries = await this.#measure((figure, key, value) => {
        if (value !== undefined) sample.set(`${figure} ${key}`, Number(value));
      });
      this.fills = claimUsageIn(summaries);
      this.#dropSharedVolumes(sample);
      this.#add(sample);
      cache.changed();
      const rounds = Math.ceil(Math.min(cache.kinds.nodes.list().length, NODES_MAX) / 25);
      await sleep(clock, PERIOD_MS * Math.max(rounds, 1), signal);
    }
  }

  async #measure(note: Note): Promise<NodeSummary[]> {
    const names = this.#tools.cache.kinds.nodes.list().map(nameOf);
    const summaries: NodeSummary[] = [];
    for (let at = 0; at < names.length && names.length <= NODES_MAX; at += NODES_AT_ONCE) {
      const asked = names.slice(at, at + NODES_AT_ONCE).map((name) => this.#askNode(name, note));
      for (const answer of await Promise.allSettled(asked)) {
        if (answer.status === 'fulfilled') summaries.push(answer.value);
      }
      if (summaries.length === 0) break;
    }
    try {
      if (summaries.length === 0) await this.#askMetrics(note);
      this.missing = undefined;
    } catch (error) {
      const why = isNotFound(error) ? 'install metrics-server' : errorMessage(error);
      this.missing = `Metrics are not available from the nodes or from the metrics API: ${why}`;
    }
    return summaries;
  }

  async #askNode(name: string, note: Note): Promise<NodeSummary> {
    const summary = await readNodeSummary(this.#tools.client, name, AbortSignal.timeout(PERIOD_MS));
    const { namespace } = this.#tools.cache.kinds.pods;
    for (const { podRef, cpu, memory } of summary.pods ?? []) {
      if (namespace !== undefined && podRef.namespace !== namespace) continue;
      const key = `${podRef.namespace}/${podRef.name}`;
      const nanoCores = cpu?.usageNanoCores;
      note('cpu', key, nanoCores === undefined ? undefined : Number(nanoCores) / 1e9);
      note('memory', key, memory?.workingSetBytes);
    }
    for (const { key, stats } of mountedClaims(summary)) {
      note('disk', key, stats.usedBytes);
      note('room', key, stats.availableBytes);
    }
    return summary;
  }

  async #askMetrics(note: Note): Promise<void> {
    const { client, cache } = this.#tools;
    const { namespace } = cache.kinds.pods;
    const selection = namespace === undefined ? {} : { namespace };
    for (const pod of (await client.resource(podMetrics).list(selection)).items) {
      for (const figure of ['cpu', 'memory'] as const) {
        const parts = pod.containers.map(({ usage }) => amountOf(usage[figure]));
        note(figure, keyOf(pod), sum(parts));
      }
    }
  }

  /** Their figures are those of a whole disk, which nothing shows once their pods are gone. */
  #dropSharedVolumes(sample: Map<string, number>): void {
    for (const [key, fill] of this.fills) {
      const claim = this.#tools.cache.kinds.claims.lister.get(splitKey(key));
      if (claim && !sharesFileSystem(claim, fill)) continue;
      sample.delete(`disk ${key}`);
      sample.delete(`room ${key}`);
    }
  }

  #add(sample: ReadonlyMap<string, number>): void {
    const append = (values: number[], value: number) => {
      if (values.push(value) > SAMPLES_MAX) values.shift();
    };
    for (const key of sample.keys()) {
      if (!this.#series.has(key))
        this.#series.set(
          key,
          this.timesMs.map(() => NaN),
        );
    }
    const totals = { cpu: 0, memory: 0 };
    for (const [key, values] of this.#series) {
      const value = sample.get(key);
      append(values, value ?? NaN);
      if (value === undefined && values.every(Number.isNaN)) this.#series.delete(key);
      if (key.startsWith('cpu ')) totals.cpu += value ?? 0;
      if (key.startsWith('memory ')) totals.memory += value ?? 0;
    }
    append(this.timesMs, this.#tools.clock.now());
    if (this.missing !== undefined) return;
    append(this.totals.cpu, totals.cpu);
    append(this.totals.memory, totals.memory);
  }
}

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Converts a quantity to a number, or 0 if it is absent. */
export const amountOf = (text: string | number | undefined): number =>
  quantityToNumber(parseQuantity(text ?? '0'));
