// Finds the chart of a HelmRelease, through `chart` or `chartRef`.
import { posix } from 'node:path';
import type { Json, KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { VersionedChart } from '../../plan/repository/rendered-application.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import type { Release, RenderScope } from '../application.ts';
import { jsonValueAt, digestOf, jsonText, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import {
  chartInputs,
  readMapping,
  type AssembledChart,
  type ChartLocation,
} from '../render/assemble-chart.ts';
import type { RemoteChart } from '../render/download.ts';
import { rootedPath } from '../revision.ts';
import { locateInRegistry } from './flux-registry.ts';
import { sourceNotFoundError, referenceOf, resolveSource } from './flux-source.ts';

interface FluxChart {
  /** Changes if another chart is meant. */
  readonly identity: unknown;
  readonly locate: () => Promise<{
    readonly place: ChartLocation;
    readonly versioned?: VersionedChart | undefined;
    readonly pin?: Release['pin'];
    /** The contents of `valuesFiles`, if it has any. They replace the chart's values.yaml. */
    readonly defaults?: ((chart: AssembledChart) => string[]) | undefined;
  }>;
}

const valuesFilesOf = (spec: Json | undefined) =>
  [textAt(spec, 'valuesFile') ?? [], textsAt(spec, 'valuesFiles')].flat().map(rootedPath);

/** The files of a chart in this repository. */
export function localInputs(release: KubernetesObject, scope: RenderScope): string[] {
  const reference = referenceOf(jsonValueAt(release, 'spec', 'chartRef'), release);
  const owner = reference.kind === 'HelmChart' ? (scope.known(reference) ?? release) : release;
  const spec =
    owner === release ? jsonValueAt(release, 'spec', 'chart', 'spec') : jsonValueAt(owner, 'spec');
  const source = referenceOf(jsonValueAt(spec, 'sourceRef'), owner);
  const path = rootedPath(textAt(spec, 'chart'));
  if (source.kind !== 'GitRepository' || !resolveSource(source, path, scope).isHere) return [];
  return [...chartInputs(scope.tree, path), ...valuesFilesOf(spec)];
}

/** The last part of its path or URL, which is usually the name in Chart.yaml. */
export function namedChart(release: KubernetesObject, scope: RenderScope): string {
  const source = scope.known(referenceOf(jsonValueAt(release, 'spec', 'chartRef'), release));
  const path =
    textAt(release, 'spec', 'chart', 'spec', 'chart') ??
    textAt(source, 'spec', 'chart') ??
    textAt(source, 'spec', 'url');
  return posix.basename(path ?? '');
}

export async function chartOf(release: KubernetesObject, scope: RenderScope): Promise<FluxChart> {
  const chartRef = jsonValueAt(release, 'spec', 'chartRef');
  if (!chartRef)
    return await chartOfSpec(jsonValueAt(release, 'spec', 'chart', 'spec'), release, scope);
  const reference = referenceOf(chartRef, release);
  const source = await scope.find(reference);
  if (!source) throw sourceNotFoundError(reference);
  if (source.kind === 'HelmChart')
    return await chartOfSpec(jsonValueAt(source, 'spec'), source, scope);
  if (source.kind !== 'OCIRepository')
    throw inputError(`a chart in a ${source.kind} cannot be read`);
  const locate = () => locateInRegistry(source, scope.workspace);
  return { identity: ['url', 'ref'].map((field) => jsonValueAt(source, 'spec', field)), locate };
}

function remoteChart(place: RemoteChart, spec: Json | undefined): FluxChart {
  const defaults = (chart: AssembledChart) =>
    valuesFilesOf(spec).flatMap((file) => {
      const text = chart.text(file);
      if (text !== undefined || jsonValueAt(spec, 'ignoreMissingValuesFiles') === true)
        return text ?? [];
      throw buildError(`the chart ${place.name} has no file ${file}`);
    });
  return {
    identity: [place, valuesFilesOf(spec)],
    locate: () => Promise.resolve({ place, ...(valuesFilesOf(spec).length > 0 && { defaults }) }),
  };
}

function versionedChart(tree: FileTree, path: string, spec: Json | undefined) {
  const file = pathFrom(path, 'Chart.yaml');
  if (!tree.isFile(file)) return undefined;
  const files = [...chartInputs(tree, path), ...valuesFilesOf(spec)];
  return {
    file,
    version: textAt(readMapping(file, tree.text(file)), 'version'),
    content: digestOf(jsonText(files.map((one) => [one, tree.idOf(one)]))),
  };
}

async function chartOfSpec(spec: Json | undefined, owner: KubernetesObject, scope: RenderScope) {
  const name = textAt(spec, 'chart');
  if (name === undefined) throw buildError('it names no chart');
  const reference = referenceOf(jsonValueAt(spec, 'sourceRef'), owner);
  if (reference.kind === 'HelmRepository') {
    const repository = textAt(await scope.find(reference), 'spec', 'url');
    if (repository === undefined) throw sourceNotFoundError(reference);
    return remoteChart({ repository, name, version: textAt(spec, 'version') }, spec);
  }
  const path = rootedPath(name);
  const source = resolveSource(reference, path, scope);
  const locate = async () => {
    const tree = await source.tree();
    const isNeeded = (file: string) =>
      jsonValueAt(spec, 'ignoreMissingValuesFiles') !== true || tree.isFile(file);
    const defaults = () =>
      valuesFilesOf(spec)
        .filter(isNeeded)
        .map((file) => tree.text(file));
    const needsVersion = source.isHere && textAt(spec, 'reconcileStrategy') !== 'Revision';
    const versioned = needsVersion ? versionedChart(tree, path, spec) : undefined;
    return {
      place: { tree, path },
      versioned,
      ...(valuesFilesOf(spec).length > 0 && { defaults }),
    };
  };
  return { identity: [source.identity, path, valuesFilesOf(spec)], locate };
}
