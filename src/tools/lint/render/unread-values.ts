// Finds the given values that only one of two charts reads. Helm ignores unknown values silently.
import { isJsonObject, type Json } from '../../../core/api/meta/object.ts';
import type { RenderedVersions } from '../plan/renders.ts';
import { dependenciesIn, mappingIn, namedSubcharts, type ChartFiles } from './chart-files.ts';

type Path = readonly string[];

/** `isShared`: the previous chart was rendered with the values that were meant for the new one. */
export function unreadValuesOf(
  previous: ChartFiles,
  current: ChartFiles,
  { values, isShared }: { values: Json; isShared: boolean },
): NonNullable<RenderedVersions['unreadValues']> {
  const paths = leavesOf(values, []);
  if (paths.length === 0) return { byPrevious: [], byCurrent: [] };
  const old = readerOf(previous);
  const next = readerOf(current);
  const named = (test: (path: Path) => boolean) => paths.filter(test).map((path) => path.join('.'));
  const added = isShared ? named((path) => next(path) && !old(path)) : [];
  // If the new chart dropped no value, the added values cannot be renamed ones.
  const mayBeRenamed = added.length > 0 && knownPaths(previous).some((path) => !next(path));
  return {
    byPrevious: mayBeRenamed ? added : [],
    byCurrent: named((path) => old(path) && !next(path)),
  };
}

function leavesOf(value: Json, path: Path): Path[] {
  if (!isJsonObject(value)) return path.length > 0 && value !== null ? [path] : [];
  return Object.entries(value).flatMap(([name, member]) => leavesOf(member, [...path, name]));
}

function knownPaths(chart: ChartFiles): Path[] {
  return [
    ...leavesOf(mappingIn(chart, 'values.yaml'), []),
    ...mentionsIn(chart).map((path) => path.split('.')),
    ...namedSubcharts(chart).flatMap(([name, one]) =>
      leavesOf(mappingIn(one, 'values.yaml'), [name]),
    ),
  ];
}

/**
 * Returns a test for whether the chart reads the value at a path. In case of doubt, the value
 * counts as read.
 */
function readerOf(chart: ChartFiles): (path: Path) => boolean {
  const defaults = mappingIn(chart, 'values.yaml');
  const mentions = new Set([...mentionsIn(chart), ...switchesIn(chart)]);
  const subcharts = namedSubcharts(chart).map(([name, one]) => [name, readerOf(one)] as const);
  return (path) =>
    (Object.keys(defaults).length > 0 && hasPlaceFor(defaults, path)) ||
    path.some((_, index) => mentions.has(path.slice(0, index + 1).join('.'))) ||
    subcharts.some(([name, reads]) =>
      path[0] === 'global' ? reads(path) : path[0] === name && reads(path.slice(1)),
    );
}

function hasPlaceFor(value: Json | undefined, [name, ...rest]: Path): boolean {
  if (value === undefined) return false;
  // An empty default, such as `annotations: {}`, takes any members.
  if (name === undefined || !isJsonObject(value) || Object.keys(value).length === 0) return true;
  return Object.hasOwn(value, name) && hasPlaceFor(value[name], rest);
}

/** The templates of a library chart read the values of the chart that includes them. */
function mentionsIn(chart: ChartFiles): string[] {
  const libraries = chart.subcharts.filter(
    (files) => mappingIn(files, 'Chart.yaml')['type'] === 'library',
  );
  const own = [...chart.files]
    .filter(([path]) => path.startsWith('templates/'))
    .flatMap(([, text]) => [...text.toString().matchAll(/\.Values(?:\.| +")([\w.-]*\w)/g)])
    .map(([, path = '']) => path);
  return [...own, ...libraries.flatMap(mentionsIn)];
}

const switchesIn = (chart: ChartFiles) =>
  dependenciesIn(chart).flatMap(({ condition, tags }) => [
    ...(typeof condition === 'string' ? condition.split(',').map((path) => path.trim()) : []),
    ...(tags ? ['tags'] : []),
  ]);
