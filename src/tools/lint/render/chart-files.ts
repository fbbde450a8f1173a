// Reads the files of a local chart and of its subcharts, whether they are folders or archives.
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { isJsonObject, type JsonObject } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { inputError } from './application-source.ts';

export interface ChartFiles {
  /** By their paths in the chart, such as `templates/db.yaml`. Those of subcharts are not here. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly subcharts: readonly ChartFiles[];
}

/** Helm's own limit for a chart that it unpacks. */
const CHART_BYTES_MAX = 100 * 2 ** 20;
/** The maximum nesting of subcharts. Real charts nest three or four deep. */
const DEPTH_MAX = 10;
const WANTED = /^((Chart|values|requirements)\.yaml$|(templates|crds|charts)(\/|$))/;

export function readChartFiles(chart: string): ChartFiles {
  try {
    const isFolder = statSync(chart).isDirectory();
    return treeOf(
      isFolder ? new Map(inFolder(chart, '', [])) : filesInArchive(readFileSync(chart)),
      0,
    );
  } catch (error) {
    throw inputError(`cannot read the chart ${chart}: ${errorMessage(error)}`);
  }
}

function inFolder(root: string, prefix: string, parents: readonly string[]): [string, Buffer][] {
  const folder = realpathSync(join(root, prefix));
  if (parents.includes(folder)) return [];
  return readdirSync(folder).flatMap((name): [string, Buffer][] => {
    const path = `${prefix}${name}`;
    const inChart = path.replace(/^(charts\/[^/]+\/)+/, '');
    const stats = WANTED.test(inChart) && statSync(join(root, path), { throwIfNoEntry: false });
    if (stats && stats.isDirectory()) return inFolder(root, `${path}/`, [...parents, folder]);
    return stats && stats.isFile() ? [[path, readFileSync(join(root, path))]] : [];
  });
}

export function filesInArchive(archive: Buffer): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  let path = '';
  let parts = new Array<Buffer>();
  const reader = new TarReader({
    entry: ({ name }) => ([path, parts] = [Buffer.from(name, 'latin1').toString(), []]),
    data: (part) => parts.push(part),
    dataEnd: () => files.set(path.replace(/^(\.\/)?[^/]+\//, ''), Buffer.concat(parts)),
  });
  reader.write(gunzipSync(archive, { maxOutputLength: CHART_BYTES_MAX }));
  return files;
}

function treeOf(all: ReadonlyMap<string, Buffer>, depth: number): ChartFiles {
  const files = new Map<string, Buffer>();
  const inner = new Map<string, Map<string, Buffer>>();
  for (const [path, content] of all) {
    const [, name, rest] = /^charts\/([^/]+)(?:\/(.+))?$/.exec(path) ?? [];
    if (name === undefined) files.set(path, content);
    else if (depth === DEPTH_MAX || /^[._]/.test(name)) continue;
    else if (rest)
      inner.set(name, (inner.get(name) ?? new Map<string, Buffer>()).set(rest, content));
    else if (name.endsWith('.tgz')) inner.set(name, filesInArchive(content));
  }
  return { files, subcharts: [...inner.values()].map((subchart) => treeOf(subchart, depth + 1)) };
}

/** Empty if the file is missing. Helm accepts some files that our parser does not. */
export function mappingIn({ files }: ChartFiles, path: string): JsonObject {
  try {
    const { value } = parseYaml(files.get(path)?.toString() ?? '');
    return isJsonObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** The subcharts under the names that their values and templates have, which may be aliases. */
export function namedSubcharts(chart: ChartFiles): [name: string, subchart: ChartFiles][] {
  if (chart.subcharts.length === 0) return [];
  const dependencies = dependenciesIn(chart);
  return chart.subcharts.flatMap((subchart) => {
    const { name } = mappingIn(subchart, 'Chart.yaml');
    const names = dependencies
      .filter((object) => object['name'] === name)
      .map(({ alias }) => alias || name);
    return (names.length > 0 ? names : [name]).flatMap((alias): [string, ChartFiles][] =>
      typeof alias === 'string' ? [[alias, subchart]] : [],
    );
  });
}

export const dependenciesIn = (chart: ChartFiles) =>
  ['Chart.yaml', 'requirements.yaml']
    .flatMap((path) => mappingIn(chart, path)['dependencies'] ?? [])
    .filter(isJsonObject);
