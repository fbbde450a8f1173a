// Puts a chart and its dependencies into a folder of its own, from which Helm can render it without
// a request and without reading anything else.
import { join, posix } from 'node:path';
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { readYamlMapping } from '../../../../core/user-files/user-file.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { filesInArchive } from '../../render/chart-files.ts';
import { valuesFile } from '../../render/values-files.ts';
import { jsonText, mappingsAt, textAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { digestOfFiles, computeOnce, writeFolder, type Workspace } from '../workspace.ts';
import { lockedVersion } from './chart-lock.ts';
import { downloadChart, type RemoteChart } from './download.ts';

export type ChartLocation = RemoteChart | { readonly tree: FileTree; readonly path: string };

export interface AssembledChart {
  readonly folder: string;
  /** The name in Chart.yaml. */
  readonly name: string | undefined;
  readonly hasSchemas: boolean;
  /** The paths of the chart's files. */
  readonly paths: readonly string[];
  /** Reads a file of the chart. */
  readonly text: (path: string) => string | undefined;
}

type ChartFiles = Map<string, Buffer>;

/** The maximum nesting of subcharts. Real charts nest three or four deep. */
const DEPTH_MAX = 10;
/**
 * Matches YAML and Markdown files that are not part of the chart's structure. Templates can see
 * them only through `.Files`.
 */
const BESIDE_CHART = /^(?!templates\/|charts\/|crds\/)(.*\/)?([^/]+\.ya?ml|[^/]+\.md(\.gotmpl)?)$/;
const OF_CHART = /^(Chart|values|requirements)\.yaml$/;

export function readMapping(name: string, text: string): JsonObject {
  try {
    return readYamlMapping({ ...valuesFile(name), name }, text);
  } catch (error) {
    throw error instanceof OrdinalError ? buildError(error.message, error.action) : error;
  }
}

/** The files on which the render of a chart in the repository depends, besides its given values. */
export function chartInputs(tree: FileTree, path: string, parents: string[] = []): string[] {
  if (!tree.isFolder(path) || parents.includes(path) || parents.length > DEPTH_MAX) return [path];
  const files = tree.filesUnder(path);
  const inner = (file: string) => (path === '.' ? file : file.slice(path.length + 1));
  const readsFiles = files.some(
    (file) =>
      file.includes('templates/') && tree.isFile(file) && tree.read(file).includes('.Files'),
  );
  const local = ['Chart.yaml', 'requirements.yaml'].flatMap((name) => {
    const file = pathFrom(path, name);
    const text = tree.isFile(file) ? tree.read(file).toString() : '';
    return Array.from(text.matchAll(/file:\/\/([^\s"',}]+)/g), ([, place = '']) => place);
  });
  return [
    ...files.filter(
      (file) => readsFiles || OF_CHART.test(inner(file)) || !BESIDE_CHART.test(inner(file)),
    ),
    ...local.flatMap((place) => chartInputs(tree, pathFrom(path, place), [...parents, path])),
  ];
}

interface Options {
  /**
   * Whether the values are validated against the chart's schema. It can be turned off, because the
   * placeholder for an unknown value would fail the validation.
   */
  readonly checksValues?: boolean;
  /** Without the chart's values.yaml, because other files take its place. */
  readonly dropsDefaults?: boolean;
  /** The tool runs `helm dependency build` even if `charts/` has all dependencies. */
  readonly rebuilds?: boolean;
}

export async function assembleChart(
  place: ChartLocation,
  workspace: Workspace,
  { checksValues = true, dropsDefaults = false, rebuilds = false }: Options = {},
): Promise<AssembledChart> {
  const assemble = async () => {
    const files = await filesOf(place, workspace, { depth: 0, rebuilds });
    const text = (path: string) => files.get(path)?.toString();
    const name = textAt(readMapping('Chart.yaml', text('Chart.yaml') ?? ''), 'name');
    // Errors name a chart by its folder.
    const folder = name?.replaceAll(/[^\w-]/g, '-') ?? 'chart';
    const kept = [...files]
      .filter(([path]) => !dropsDefaults || path !== 'values.yaml')
      .filter(([path, content]) => !isSchema(path) || (checksValues && isClosed(content)))
      .map(([path, content]) => [`${folder}/${path}`, content] as const);
    const hasSchemas = [...files.keys()].some(isSchema);
    const copy = new Map(kept);
    const parent = computeOnce(workspace, `folder ${digestOfFiles(copy)}`, () =>
      writeFolder(copy, workspace),
    );
    return { folder: join(parent, folder), name, hasSchemas, paths: [...files.keys()], text };
  };
  if ('tree' in place) return await assemble();
  return await computeOnce(
    workspace,
    `chart ${jsonText([place, checksValues, dropsDefaults])}`,
    assemble,
  );
}

const isSchema = (path: string) => posix.basename(path) === 'values.schema.json';

/**
 * Whether the schema refers to nothing outside itself. Helm would download the target of an
 * external `$ref`, or read it from the disk.
 */
function isClosed(schema: Buffer): boolean {
  const leadsOutside = (name: string, value: unknown) =>
    typeof value === 'string' &&
    (name === '$schema'
      ? !/^https?:\/\/json-schema\.org\/(draft-0[467]\/|draft\/20(19-09|20-12)\/)?schema#?$/.test(
          value,
        )
      : /^\$(ref|dynamicRef|recursiveRef)$/.test(name) && !value.startsWith('#'));
  let isOpen = false;
  try {
    JSON.parse(schema.toString(), (name, value: unknown) => {
      isOpen ||= leadsOutside(name, value);
      return value;
    });
  } catch {
    return false;
  }
  return !isOpen;
}

async function filesOf(
  place: ChartLocation,
  workspace: Workspace,
  { depth, rebuilds }: { depth: number; rebuilds: boolean },
) {
  if (!('tree' in place)) return unpacked(await downloadChart(place, workspace), place.name, depth);
  const { tree, path } = place;
  if (tree.isFile(path)) return unpacked(tree.read(path), path, depth);
  if (!tree.isFolder(path)) throw tree.missing(path);
  if (!tree.isFile(pathFrom(path, 'Chart.yaml'))) throw buildError(`${path} has no Chart.yaml`);
  if (depth > DEPTH_MAX) throw buildError(`the dependencies of ${path} form a cycle`);
  const own = tree
    .filesUnder(path)
    .map((file) => [posix.relative(`/${path}`, `/${file}`), tree.read(file)] as const);
  const files = withSubcharts(new Map(own), depth);
  for (const dependency of missingDependencies(files, path, rebuilds)) {
    const local = /^file:\/\/(.*)/.exec(dependency.repository)?.[1];
    const inner = local === undefined ? dependency : { tree, path: pathFrom(path, local) };
    const folder = `${dependency.name}-${dependency.version}`.replaceAll(/[^\w-]/g, '-');
    for (const [file, content] of await filesOf(inner, workspace, { depth: depth + 1, rebuilds })) {
      files.set(`charts/${folder}/${file}`, content);
    }
  }
  return files;
}

/** Uses the lock file's versions, as long as it matches the chart's requirements. */
function missingDependencies(files: ChartFiles, path: string, rebuilds: boolean): RemoteChart[] {
  const mapping = (file: string) =>
    readMapping(`${path}/${file}`, files.get(file)?.toString() ?? '');
  const listed = (...names: string[]) =>
    names.flatMap((name) => mappingsAt(mapping(name), 'dependencies'));
  const present = [...files.keys()]
    .filter((key) => /^charts\/[^/]+\/Chart\.yaml$/.test(key))
    .map(mapping);
  const wanted = listed('Chart.yaml', 'requirements.yaml');
  // Helm renders what is in charts/, whatever its version.
  const isPresent = ({ name }: JsonObject) => present.some((object) => object['name'] === name);
  if (!rebuilds && wanted.every(isPresent)) return [];
  const locked = listed('Chart.lock', 'requirements.lock');
  return wanted.flatMap((dependency) => {
    const [name = '', repository, range = '*'] = ['name', 'repository', 'version'].map((field) =>
      textAt(dependency, field),
    );
    if (repository === undefined || lockedVersion(present, name, range) !== undefined) return [];
    return { name, repository, version: lockedVersion(locked, name, range) ?? range };
  });
}

function unpacked(archive: Buffer, name: string, depth: number): ChartFiles {
  if (depth > DEPTH_MAX) throw inputError(`the subcharts of ${name} are nested too deeply`);
  let files: ChartFiles;
  try {
    files = filesInArchive(archive);
  } catch (error) {
    throw inputError(`cannot read the chart ${name}: ${errorMessage(error)}`);
  }
  if ([...files.keys()].some((path) => posix.normalize(path) !== path || path.startsWith('../'))) {
    throw inputError(`the archive of the chart ${name} has a path that leads out of its folder`);
  }
  // Helm applies `.helmignore` only to folders, so it must not take effect on an unpacked archive.
  files.delete('.helmignore');
  return withSubcharts(files, depth);
}

/** Archives of subcharts become folders, so that their schemas can be seen. */
function withSubcharts(files: ChartFiles, depth: number): ChartFiles {
  return new Map(
    [...files].flatMap(([path, content]): [string, Buffer][] =>
      /^(charts\/[^/]+\/)*charts\/[^/]+\.tgz$/.test(path)
        ? [...unpacked(content, path, depth + 1)].map(([file, inner]) => [
            `${path.replace(/\.tgz$/, '-tgz')}/${file}`,
            inner,
          ])
        : [[path, content]],
    ),
  );
}
