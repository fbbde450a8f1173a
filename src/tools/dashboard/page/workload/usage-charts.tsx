// CPU, memory and disk of the members over the last minutes, beside their limits.
import { useLayoutEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import type { Chart, Ref } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { Failure } from '../parts/marks.tsx';
import { colour, theme } from '../theme.ts';
import { bytesText, clockText, coresText } from '../words.ts';
import { colourOf } from './logs.tsx';

const HEIGHT_PX = 170;
const POWERS_OF_TWO = Array.from({ length: 56 }, (_, power) => 2 ** power);
const DASHES = [[], [7, 3], [2, 3]];
/**
 * A limit is not drawn if it exceeds the usage by more than this factor, because it would flatten
 * the chart.
 */
const LIMIT_DRAWN_FACTOR = 20;

export function UsageCharts({ target }: { target: Ref }) {
  const { data, error } = useTopic('figures', target);
  if (!data || data.charts.length === 0) {
    return error ? (
      <Failure error={error} />
    ) : (
      <p class="card">{data?.missing ?? 'No metrics have been collected yet.'}</p>
    );
  }
  return (
    <div class="charts">
      {data.charts.map((chart) => (
        <Figure key={chart.title} chart={chart} timesMs={data.timesMs} />
      ))}
    </div>
  );
}

const formatterOf = ({ unit }: Chart) => (unit === 'bytes' ? bytesText : coresText);

function Figure({ chart, timesMs }: { chart: Chart; timesMs: readonly number[] }) {
  const { title, series, limit } = chart;
  const text = formatterOf(chart);
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = frame.current;
    if (!element) return undefined;
    const plot = draw(element, chart, timesMs);
    const fit = () => plot.setSize({ width: element.clientWidth, height: HEIGHT_PX });
    addEventListener('resize', fit);
    return () => {
      removeEventListener('resize', fit);
      plot.destroy();
    };
  }, [chart, theme.value]);
  return (
    <section class="card stack" aria-label={title}>
      <h2>
        {title}{' '}
        <span class="soft">{limit === undefined ? 'no limit' : `limit ${text(limit)}`}</span>
      </h2>
      <div ref={frame} aria-hidden="true" />
      <ul class="legend">
        {series.map(({ name, values }) => {
          const last = values.findLast((value) => value !== null) ?? 0;
          return (
            <li key={name} style={{ '--member': `var(--member-${colourOf(name)})` }}>
              <i class={`dash-${colourOf(name) % DASHES.length}`} /> {name}
              <b>{text(last)}</b>
              {limit !== undefined && (
                <span class="soft">{Math.round((100 * last) / limit)} %</span>
              )}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function draw(element: HTMLElement, chart: Chart, timesMs: readonly number[]): UPlot {
  const { series, limit } = chart;
  const most = Math.max(...series.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const limits = limit !== undefined && limit < LIMIT_DRAWN_FACTOR * most ? [limit] : [];
  const axis = {
    stroke: colour('soft'),
    grid: { stroke: colour('line'), width: 1 },
    ticks: { show: false },
  };
  const lastMs = timesMs.at(-1) ?? 0;
  const options: UPlot.Options = {
    width: element.clientWidth,
    height: HEIGHT_PX,
    legend: { show: false },
    cursor: { show: false },
    ms: 1,
    scales: {
      x: { range: [Math.min(timesMs[0] ?? 0, lastMs - 60_000), lastMs] },
      y: { range: [0, 1.1 * Math.max(most, ...limits) || 0.001] },
    },
    axes: [
      { ...axis, space: 90, size: 28, values: (_, ticks) => ticks.map(clockText) },
      {
        ...axis,
        ...(chart.unit === 'bytes' && { incrs: POWERS_OF_TWO }),
        size: 62,
        values: (_, ticks) => ticks.map(formatterOf(chart)),
      },
    ],
    series: [
      {},
      ...series.map(({ name }) => ({
        stroke: colour(`member-${colourOf(name)}`),
        dash: DASHES[colourOf(name) % DASHES.length] ?? [],
        width: 2,
        points: { show: timesMs.length < 3 },
      })),
      ...limits.map(() => ({ stroke: colour('bad'), width: 1, points: { show: false } })),
    ],
  };
  const lines = [
    ...series.map(({ values }) => [...values]),
    ...limits.map((one) => timesMs.map(() => one)),
  ];
  return new UPlot(options, [[...timesMs], ...lines], element);
}
