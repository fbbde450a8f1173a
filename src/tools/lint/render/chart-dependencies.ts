// Builds the dependencies that a chart's folder lacks, as it does in git. The work is done in a
// copy, so the user's folder and helm's list of repositories stay as they are.
import { cpSync, existsSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, isAbsolute, join, resolve } from 'node:path';
import { isJsonObject, type JsonObject } from '../../../core/api/meta/object.ts';
import { readYamlMapping } from '../../../core/user-files/user-file.ts';
import {
  inputError,
  type ProcessContext,
  type ProcessContextWithFolder,
} from './application-source.ts';
import { helmProblem, runHelm, runHelmWithRegistry } from './run-helm.ts';

interface Dependency {
  readonly name: string;
  readonly repository: string;
}

interface Build extends ProcessContext {
  /**
   * The folder for the copies. Each is placed below it at its full path, so that relative `file://`
   * paths stay valid.
   */
  readonly root: string;
  readonly copied: Set<string>;
}

const FILE_MIB_MAX = 5;

export const lacksDependencies = (chart: string) => missingIn(chart).length > 0;

/** Returns `chart`, an absolute path, if nothing is missing, and otherwise a complete copy. */
export async function withDependencies(
  chart: string,
  tools: ProcessContextWithFolder,
): Promise<string> {
  if (!lacksDependencies(chart)) return chart;
  const root = mkdtempSync(join(tools.folder, 'build-'));
  return await buildCopy(chart, { ...tools, root, copied: new Set() });
}

async function buildCopy(chart: string, build: Build): Promise<string> {
  const copy = join(build.root, 'tree', chart.replace(':', ''));
  if (build.copied.has(chart)) return copy;
  build.copied.add(chart);
  const filter = (path: string) =>
    basename(path) !== '.git' && path !== build.root && existsSync(path);
  cpSync(chart, copy, { recursive: true, dereference: true, filter });
  const missing = missingIn(chart);
  if (missing.length === 0) return copy;
  const dependencies = dependenciesOf(chart);
  for (const { name, repository } of dependencies) {
    const path = /^file:\/\/(.*)/.exec(repository)?.[1];
    if (path === undefined) continue;
    if (!existsSync(join(resolve(chart, path), 'Chart.yaml'))) {
      throw inputError(`the dependency ${name} of ${chart} is not at ${resolve(chart, path)}`);
    }
    if (!isAbsolute(path)) await buildCopy(resolve(chart, path), build);
  }
  const repositories = await repositoryArguments(dependencies, build);
  const args = ['dependency', 'build', ...repositories, '--', copy];
  const outcome = await runHelmWithRegistry(args, build);
  if (outcome.exitCode === 0) return copy;
  // For a repository that does not answer, helm's error only says that its index is not cached.
  const unreachable = /Unable to get an update from .*:\n\s*(.+)/.exec(outcome.stdout)?.[1];
  const problem = unreachable ?? helmProblem(outcome).replaceAll(copy, chart);
  throw inputError(
    `the chart ${chart} lacks ${missing.join(', ')}, which helm cannot fetch: ${problem}`,
    'make `helm dependency build` work for this chart',
  );
}

function dependenciesOf(chart: string): Dependency[] {
  return ['Chart.yaml', 'requirements.yaml']
    .flatMap((file) => listIn(join(chart, file), 'dependencies'))
    .flatMap(({ name, repository }) =>
      typeof name === 'string'
        ? { name, repository: typeof repository === 'string' ? repository : '' }
        : [],
    );
}

function missingIn(chart: string): string[] {
  const folder = join(chart, 'charts');
  const present = (existsSync(folder) ? readdirSync(folder) : []).map((entry) =>
    entry.endsWith('.tgz')
      ? entry.replace(/(-v?\d+\.\d+.*)?\.tgz$/, '')
      : mappingIn(join(folder, entry, 'Chart.yaml'))['name'],
  );
  return dependenciesOf(chart)
    .map(({ name }) => name)
    .filter((name) => !present.includes(name));
}

/**
 * Returns the arguments that give helm a repository list for this chart, with the user's
 * credentials. `helm dependency build` uses only repositories that have been added.
 */
async function repositoryArguments(dependencies: readonly Dependency[], build: Build) {
  const wanted = new Set(
    dependencies
      .map(({ repository }) => repository.replace(/^alias:/, '@').replace(/\/$/, ''))
      .filter((repository) => !/^(file:|oci:|$)/.test(repository)),
  );
  const added = wanted.size === 0 ? [] : await addedRepositories(build);
  const repositories = [...wanted].flatMap((place, index) => {
    const known = added.find(
      ({ name, url }) =>
        (typeof name === 'string' && place === `@${name}`) || url === place || url === `${place}/`,
    );
    return known ?? (place.startsWith('@') ? [] : { name: `dependency-${index}`, url: place });
  });
  const folder = mkdtempSync(join(build.root, 'repositories-'));
  const file = join(folder, 'repositories.yaml');
  writeFileSync(file, JSON.stringify({ repositories }), { mode: 0o600 });
  return [`--repository-config=${file}`, `--repository-cache=${folder}`];
}

export async function addedRepositories(tools: ProcessContext): Promise<JsonObject[]> {
  const { stdout } = await runHelm(['env', 'HELM_REPOSITORY_CONFIG'], tools);
  return listIn(stdout.trim(), 'repositories');
}

function listIn(path: string, key: string): JsonObject[] {
  const list = mappingIn(path)[key];
  return Array.isArray(list) ? list.filter(isJsonObject) : [];
}

function mappingIn(path: string): JsonObject {
  if (!existsSync(path)) return {};
  return readYamlMapping({ path, name: path, mibMax: FILE_MIB_MAX, code: 'ORD_CHECK_INPUT' });
}
