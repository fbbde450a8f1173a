// The files that a Helm source of Argo CD names in `valueFiles` and `fileParameters`.
import { posix } from 'node:path';
import { matchesGlob } from '../../../../core/base/pure/globs.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { jsonValueAt, mappingsAt, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import type { AssembledChart } from '../render/assemble-chart.ts';
import { downloadFile } from '../render/download.ts';
import { plainValues } from '../render/helm-release.ts';
import { rootedPath, type GitLocation } from '../revision.ts';
import { withEnvironment } from './argo-environment.ts';
import { gitLocationOf, type ArgoSource } from './argo-source.ts';

/** Where the chart is. */
type Own = FileTree | AssembledChart;

/** A path in a tree or a chart, or else a URL. */
interface Located {
  readonly files?: Own;
  readonly path: string;
}

const isGlob = (path: string) => /[*?[]/.test(path);

/**
 * Resolves a values file to a URL or to a place in a git repository. A helm-secrets scheme is
 * stripped, which leaves the path of the encrypted file.
 */
function fileOf(given: string, source: ArgoSource): string | (GitLocation & { isOfRef?: true }) {
  const named = given.replace(/^secrets(\+[\w-]+)?:\/\/(.*\?)?/, '');
  const [, ref, inner = ''] = /^\$([^/]+)\/(.*)$/.exec(named) ?? [];
  const other = ref === undefined ? undefined : source.all.find((object) => object['ref'] === ref);
  const file = withEnvironment(other ? inner : named, source);
  if (other) return { ...gitLocationOf(other), path: rootedPath(file), isOfRef: true };
  if (file.includes('://')) return file;
  const own = gitLocationOf(source.fields);
  return { ...own, path: file.startsWith('/') ? rootedPath(file) : pathFrom(own.path, file) };
}

/** The files of a folder come before those of its subfolders. */
function matching(pattern: string, files: Own): string[] {
  // The sort key ends the folder's path with \0 and replaces its slashes with \u0001. A folder's
  // files thus sort before its subfolders.
  const keyOf = (path: string) =>
    `${posix.dirname(`/${path}`).replace(/\/?$/, '/').replaceAll('/', '\u0001')}\0${path}`;
  return [...('entries' in files ? files.entries.keys() : files.paths)]
    .filter((entry) => matchesGlob(entry, pattern))
    .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** The values files that are in this revision. `isChartHere` says whether the chart is. */
export function valuesInputs(source: ArgoSource, { isChartHere }: { isChartHere: boolean }) {
  const { fields, scope } = source;
  const parameters = mappingsAt(fields, 'helm', 'fileParameters').map(
    (object) => textAt(object, 'path') ?? '',
  );
  return [...textsAt(fields, 'helm', 'valueFiles'), ...parameters].flatMap((file) => {
    const place = fileOf(file, source);
    if (typeof place === 'string' || !(place.isOfRef ? scope.isHere(place) : isChartHere))
      return [];
    return isGlob(place.path) ? matching(place.path, scope.tree) : [place.path];
  });
}

async function locate(file: string, source: ArgoSource, own: Own): Promise<Located> {
  const place = fileOf(file, source);
  const isOfRef = typeof place !== 'string' && place.isOfRef;
  if (file.startsWith('$') && source.all.length > 1 && !isOfRef) {
    throw buildError(`none of its sources has the ref that ${file} names`);
  }
  if (typeof place === 'string') return { path: place };
  return { files: isOfRef ? await source.scope.treeOf(place) : own, path: place.path };
}

async function read({ files, path }: Located, { scope: { workspace } }: ArgoSource) {
  if (!files) {
    if (!/^https?:/.test(path)) throw inputError(`the values file ${path} needs a Helm plugin`);
    return (await downloadFile(path, workspace)).toString();
  }
  if ('entries' in files) return plainValues(files.text(path), path, workspace);
  const text = files.text(path);
  if (text === undefined) throw buildError(`the chart has no file ${path}`);
  return text;
}

export const readFileParameter = async (file: string, source: ArgoSource, own: Own) =>
  await read(await locate(file, source, own), source);

/**
 * Reads the source's values files. Each file is used once: at the position where it is first named,
 * or else where a glob first matches it.
 */
export async function readValueFiles(source: ArgoSource, own: Own): Promise<string[]> {
  const isOptional = jsonValueAt(source.fields, 'helm', 'ignoreMissingValueFiles') === true;
  const named = await Promise.all(
    textsAt(source.fields, 'helm', 'valueFiles').map((file) => locate(file, source, own)),
  );
  const sameAs = (one: Located) => (other: Located) =>
    one.files === other.files && one.path === other.path;
  const exists = ({ files, path }: Located) =>
    !files || ('entries' in files ? files.isFile(path) : files.paths.includes(path));
  const all = named.flatMap(({ files, path: pattern }): Located[] => {
    if (!files) return [{ path: pattern }];
    if (!isGlob(pattern)) return [{ files, path: pattern }];
    const found = matching(pattern, files).map((path) => ({ files, path }));
    if (found.length === 0 && !isOptional) throw buildError(`no values file matches ${pattern}`);
    return found.filter((file) => !named.some(sameAs(file)));
  });
  const used = all.filter(
    (file, index) => all.findIndex(sameAs(file)) === index && (!isOptional || exists(file)),
  );
  return await Promise.all(used.map((file) => read(file, source)));
}
