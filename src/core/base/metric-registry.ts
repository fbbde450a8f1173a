// Metrics that components publish beside those of the API server, in the Prometheus text format.

export interface Metric {
  /** The full metric name. If Kubernetes has the same metric, this is its name. */
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly help: string;
}

export interface Histogram extends Omit<Metric, 'type'> {
  readonly type: 'histogram';
  /** Upper bounds, rising. */
  readonly buckets: readonly number[];
}

/** The labels of a series, in the order in which they are printed. */
export type MetricLabels = Readonly<Record<string, string>>;

/** Where a component puts its metrics. */
export interface MetricSink {
  /** Counts up by one. */
  count(metric: Metric, labels: MetricLabels): void;
  set(metric: Metric, labels: MetricLabels, value: number): void;
  /** Removes a series, such as that of a deleted object. */
  remove(metric: Metric, labels: MetricLabels): void;
  observe?(metric: Histogram, labels: MetricLabels, value: number): void;
  /**
   * `update` is called before the metrics are read, for values that change too often to be pushed.
   */
  beforeReading?(update: () => void): void;
}

interface Observations {
  /** The count of each bucket, and the total. */
  readonly counts: number[];
  sum: number;
}

/**
 * Keeps all series in memory. The code that creates a series must also remove it, so that stale
 * series do not pile up.
 */
export class MetricRegistry implements MetricSink {
  readonly #families = new Map<string, { metric: Metric; series: Map<string, number> }>();
  readonly #histograms = new Map<Histogram, Map<string, Observations>>();
  readonly #updates: (() => void)[] = [];

  count(metric: Metric, labels: MetricLabels): void {
    const { series } = this.#family(metric);
    const key = labelText(labels);
    series.set(key, (series.get(key) ?? 0) + 1);
  }

  set(metric: Metric, labels: MetricLabels, value: number): void {
    this.#family(metric).series.set(labelText(labels), value);
  }

  remove(metric: Metric, labels: MetricLabels): void {
    this.#family(metric).series.delete(labelText(labels));
  }

  observe(metric: Histogram, labels: MetricLabels, value: number): void {
    const series = this.#histograms.get(metric) ?? new Map<string, Observations>();
    const key = labelText(labels);
    const seen = series.get(key) ?? { counts: [], sum: 0 };
    this.#histograms.set(metric, series.set(key, seen));
    seen.sum += value;
    for (const [index, bound] of [...metric.buckets, Infinity].entries()) {
      seen.counts[index] = (seen.counts[index] ?? 0) + Number(value <= bound);
    }
  }

  beforeReading(update: () => void): void {
    this.#updates.push(update);
  }

  /** The exposition text, a line end after each line. */
  render(): string {
    for (const update of this.#updates) update();
    const lines = [...this.#families.values()].flatMap(({ metric, series }) => [
      `# HELP ${metric.name} ${metric.help}`,
      `# TYPE ${metric.name} ${metric.type}`,
      ...[...series].map(([labels, value]) => `${metric.name}{${labels}} ${value}`),
    ]);
    for (const [metric, series] of this.#histograms) lines.push(...histogramLines(metric, series));
    return lines.map((line) => `${line}\n`).join('');
  }

  #family(metric: Metric) {
    let family = this.#families.get(metric.name);
    if (!family) this.#families.set(metric.name, (family = { metric, series: new Map() }));
    return family;
  }
}

function histogramLines(
  { name, help, buckets }: Histogram,
  series: ReadonlyMap<string, Observations>,
): string[] {
  const lines = [...series].flatMap(([labels, { counts, sum }]) => [
    ...[...buckets, '+Inf'].map(
      (bound, index) => `${name}_bucket{${labels}${labels && ','}le="${bound}"} ${counts[index]}`,
    ),
    `${name}_sum{${labels}} ${sum}`,
    `${name}_count{${labels}} ${counts.at(-1)}`,
  ]);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`, ...lines];
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n' };

/** Formats the labels of a series, without the braces. */
export function labelText(labels: MetricLabels): string {
  const escaped = (value: string) => value.replace(/[\\"\n]/g, (found) => ESCAPES[found] ?? found);
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(',');
}
