// Finds the chart that a reference means, and pulls it if it is in a repository or a registry.
import { existsSync, mkdtempSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { withoutLogin } from '../../catalog/plan/hide-secrets.ts';
import {
  inputError,
  type ChartSource,
  type ProcessContext,
  type ProcessContextWithFolder,
} from './application-source.ts';
import { withDependencies } from './chart-dependencies.ts';
import { helmProblem, runHelm, runHelmWithRegistry } from './run-helm.ts';

export interface ChartReference {
  /** A folder, an archive, `REPOSITORY/NAME`, a name in `repo`, or a URL. */
  readonly chart: string;
  readonly version?: string | undefined;
  readonly repo?: string | undefined;
}

export function isLocalChart({ chart, repo }: ChartReference): boolean {
  if (chart.startsWith('.') || isAbsolute(chart)) return true;
  return repo === undefined && existsSync(chart);
}

/**
 * The chart name and `--repo` to pass to helm for a remote chart. `--repo` cannot be an OCI
 * registry, so a registry becomes part of the name.
 */
export function remoteName({ chart, repo }: ChartReference) {
  if (chart.includes('://')) return { name: chart, repo: undefined };
  if (!repo?.startsWith('oci://')) return { name: chart, repo };
  return { name: `${repo.replace(/\/$/, '')}/${chart}`, repo: undefined };
}

/**
 * Finds or pulls the chart. In the result, `chart` is a local folder or archive that has all its
 * dependencies.
 */
export async function locateChart(
  reference: ChartReference,
  tools: ProcessContextWithFolder,
): Promise<Pick<ChartSource, 'chart' | 'usesPlainHttp'>> {
  const { chart, version } = reference;
  if (!isLocalChart(reference)) return await pull(reference, tools);
  if (!existsSync(chart)) throw inputError(`the chart ${chart} does not exist`);
  const isFolder = statSync(chart).isDirectory();
  if (isFolder && !existsSync(join(chart, 'Chart.yaml'))) {
    throw inputError(`${chart} is not a Helm chart: it has no Chart.yaml`, 'use -f for manifests');
  }
  // helm ignores --version for a local chart, so we check the version ourselves.
  const found = version === undefined ? undefined : (await identityOf(chart, tools)).version;
  if (found?.replace(/^v/, '') !== version?.replace(/^v/, '')) {
    const action = 'a version can only be chosen for a chart in a repository or a registry';
    throw inputError(`the chart ${chart} has version ${found}, not ${version}`, action);
  }
  return { chart: isFolder ? await withDependencies(resolve(chart), tools) : resolve(chart) };
}

/** The name and the version of a local chart. */
export async function identityOf(chart: string, tools: ProcessContext) {
  const outcome = await runHelm(['show', 'chart', '--', resolve(chart)], tools);
  const { value } = parseYaml(outcome.stdout);
  const { name, version } = isJsonObject(value) ? value : {};
  if (typeof name === 'string' && typeof version === 'string') return { name, version };
  throw inputError(`helm cannot read the chart ${chart}: ${helmProblem(outcome)}`);
}

async function pull(reference: ChartReference, tools: ProcessContextWithFolder) {
  const { version } = reference;
  const destination = mkdtempSync(join(tools.folder, 'chart-'));
  const { name, repo } = remoteName(reference);
  const outcome = await runHelmWithRegistry(
    [
      'pull',
      `--destination=${destination}`,
      ...(version === undefined ? [] : [`--version=${version}`]),
      ...(repo === undefined ? [] : [`--repo=${repo}`]),
      '--',
      name,
    ],
    tools,
  );
  const [archive] = readdirSync(destination);
  if (outcome.exitCode === 0 && archive !== undefined) {
    return {
      chart: join(destination, archive),
      ...(outcome.usesPlainHttp && { usesPlainHttp: true }),
    };
  }
  const action =
    repo === undefined && !name.includes('://')
      ? 'check the path, or give the URL of its repository with --repo'
      : 'check the name, the version and the URL';
  const what = version === undefined ? name : `${name} ${version}`;
  const message = `helm cannot pull the chart ${what}: ${helmProblem(outcome)}`;
  throw inputError(withoutLogin(message), action);
}
