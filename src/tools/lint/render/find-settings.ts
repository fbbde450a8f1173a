// Finds the values of a chart that make a change to its manifests: it sets a candidate, renders the
// chart again, and inspects the result. It returns nothing that rendering has not confirmed.
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import {
  keyOfChange,
  type ChartSettings,
  type WantedChange,
} from '../../catalog/plan/wanted-change.ts';
import type { ChartSource, ProcessContext } from './application-source.ts';
import { mappingIn, namedSubcharts, readChartFiles, type ChartFiles } from './chart-files.ts';
import { renderSource } from './render-source.ts';
import { experimentFor, type ChartValue } from './value-experiments.ts';

/** Each attempt runs helm once. */
const ATTEMPTS_MAX = 10;
const CHANGES_MAX = 8;

/**
 * Cached, because `check` searches before and after its scenarios, and again for its lint findings.
 */
const known = new WeakMap<ChartSource, Map<string, Promise<string[] | undefined>>>();

export async function findSettings(
  source: ChartSource,
  changes: readonly WantedChange[],
  tools: ProcessContext,
): Promise<ChartSettings> {
  const distinct = [...new Map(changes.map((change) => [keyOfChange(change), change]))].slice(
    0,
    CHANGES_MAX,
  );
  if (distinct.length === 0) return {};
  const searches = known.get(source) ?? new Map<string, Promise<string[] | undefined>>();
  known.set(source, searches);
  const laboratory = laboratoryOf(source, tools);
  const settings: Record<string, string[]> = {};
  for (const [key, wanted] of distinct) {
    if (!searches.has(key)) searches.set(key, search(wanted, laboratory));
    const found = await searches.get(key);
    if (found) settings[key] = found;
  }
  return settings;
}

function laboratoryOf(source: ChartSource, tools: ProcessContext) {
  const render = (settings: readonly string[]) =>
    renderSource({ ...source, set: [...source.set, ...settings] }, tools).catch(
      (error: unknown) => {
        // A candidate value may make the render fail, which only rules out that candidate.
        if (error instanceof OrdinalError) return undefined;
        throw error;
      },
    );
  let unchanged: Promise<KubernetesObject[] | undefined> | undefined;
  return {
    values: valuesOf(readChartFiles(source.chart)),
    render,
    unchanged: () => (unchanged ??= render([])),
  };
}

async function search(wanted: WantedChange, laboratory: ReturnType<typeof laboratoryOf>) {
  const experiment = experimentFor(wanted);
  const attempts = laboratory.values
    .toSorted((left, right) => likelihood(right, wanted) - likelihood(left, wanted))
    .flatMap((value) => experiment.attemptsWith(value));
  const distinct = [...new Map(attempts.map((attempt) => [attempt.join(), attempt])).values()];
  const unchanged = distinct.length > 0 ? await laboratory.unchanged() : undefined;
  if (!unchanged || experiment.isMade(unchanged, unchanged)) return undefined;
  for (const attempt of distinct.slice(0, ATTEMPTS_MAX)) {
    const rendered = await laboratory.render(attempt);
    if (rendered && experiment.isMade(rendered, unchanged)) return attempt;
  }
  return undefined;
}

/**
 * Scores how likely a value applies to the object. Charts put a component's values below its name,
 * and those of the main component at the top level.
 */
function likelihood({ path }: ChartValue, { object }: WantedChange): number {
  const name = object.replaceAll('-', '');
  const parts = path.toLowerCase().replaceAll('-', '').split('.');
  return 2 * parts.filter((part) => name.includes(part)).length - parts.length;
}

/** Includes the values of subcharts, and values that only a template mentions. */
function valuesOf(chart: ChartFiles): ChartValue[] {
  const values = new Map<string, Json | undefined>();
  for (const [name, subchart] of namedSubcharts(chart)) {
    for (const { path, initial } of valuesOf(subchart)) values.set(`${name}.${path}`, initial);
  }
  for (const [file, text] of chart.files) {
    const mentions = file.startsWith('templates/')
      ? text.toString().matchAll(/\.Values\.([\w.]*\w)/g)
      : [];
    for (const [, path = ''] of mentions) if (!values.has(path)) values.set(path, undefined);
  }
  const visit = (mapping: Json | undefined, prefix: string) => {
    for (const [name, value] of Object.entries(isJsonObject(mapping) ? mapping : {})) {
      // Other names would need escapes in --set.
      if (!/^[\w-]+$/.test(name)) continue;
      values.set(`${prefix}${name}`, value);
      visit(value, `${prefix}${name}.`);
    }
  };
  visit(mappingIn(chart, 'values.yaml'), '');
  return [...values].map(([path, initial]) => ({ path, initial }));
}
