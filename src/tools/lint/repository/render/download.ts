// Downloads charts and files, and keeps them in the user's cache.
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withoutLogin } from '../../../catalog/plan/hide-secrets.ts';
import { inputError } from '../../render/application-source.ts';
import { addedRepositories } from '../../render/chart-dependencies.ts';
import { locateChart } from '../../render/locate-chart.ts';
import { helmProblem, runHelm } from '../../render/run-helm.ts';
import { digestOf, jsonText, textAt } from '../fields.ts';
import {
  cacheFolder,
  keepInCache,
  execNotAllowedError,
  notCachedError,
  computeOnce,
  type Workspace,
} from '../workspace.ts';

export interface RemoteChart {
  /** A URL, or `@NAME` for a repository that the user has added to Helm. */
  readonly repository: string;
  readonly name: string;
  /** A version or a range. Default: the latest. */
  readonly version?: string | undefined;
}

const EXACT_VERSION = /^v?\d+\.\d+\.\d+([-+_][\w.+-]+)?$/;

interface Download {
  readonly what: string;
  /**
   * The content never changes, so a cached copy is always used. Other downloads are taken from the
   * cache only with --offline.
   */
  readonly isFinal: boolean;
  readonly get: () => Promise<Buffer>;
}

function throughCache({ what, isFinal, get }: Download, workspace: Workspace): Promise<Buffer> {
  return computeOnce(workspace, what, async () => {
    const file = join(cacheFolder('downloads', workspace), digestOf(what));
    if ((isFinal || workspace.offline) && existsSync(file)) return readFileSync(file);
    if (workspace.offline) throw notCachedError(withoutLogin(what));
    const content = await get();
    keepInCache(file, content);
    return content;
  });
}

/** Returns the archive. */
export async function downloadChart(chart: RemoteChart, workspace: Workspace): Promise<Buffer> {
  const { name, version } = chart;
  const repository = chart.repository.replace(/^alias:/, '@').replace(/\/+$/, '');
  if (!/^\w[\w./+-]*(@sha256:\w+)?$/.test(name)) throw inputError(`${name} is no name of a chart`);
  if (!/^((https?|oci):\/\/|@\w)/.test(repository)) {
    const problem = `the chart repository ${withoutLogin(repository)}`;
    if (!/^(?!file:)[\w+]+:\/\//.test(repository)) throw inputError(`${problem} is no URL`);
    if (!workspace.allowExec) throw execNotAllowedError(`${problem} needs a Helm plugin`);
  }
  const what = `the chart ${name}${version ? ` ${version}` : ''} of ${repository}`;
  const isFinal = EXACT_VERSION.test(version ?? '') || name.includes('@');
  const get = () => pull({ repository, name, version }, workspace);
  return await throughCache({ what, isFinal, get }, workspace);
}

async function pull({ repository, name, version }: RemoteChart, workspace: Workspace) {
  const login = repository.startsWith('oci:') ? undefined : await loginFor(repository, workspace);
  const reference = login
    ? { chart: `repository/${name}` }
    : repository.startsWith('oci:')
      ? { chart: `${repository}/${name}` }
      : { chart: name, repo: repository };
  // If a local file has the same name as the chart reference, Helm would use that file instead.
  if (login && existsSync(reference.chart)) throw inputError(`${reference.chart} is in the way`);
  const environment = { ...workspace.environment, ...login };
  const { chart } = await locateChart({ ...reference, version }, { ...workspace, environment });
  return readFileSync(chart);
}

/**
 * Returns the environment with which Helm logs in to a repository that the user has added. Helm
 * uses stored credentials only if the repository is referred to by name and its index is cached.
 */
function loginFor(repository: string, workspace: Workspace) {
  return computeOnce(workspace, `login ${repository}`, async () => {
    const added = await computeOnce(workspace, 'repositories', () => addedRepositories(workspace));
    const known = added.find((object) =>
      [`@${textAt(object, 'name')}`, textAt(object, 'url')?.replace(/\/+$/, '')].includes(
        repository,
      ),
    );
    if (!known && !repository.startsWith('@')) return undefined;
    if (!known) throw inputError(`the repository ${repository} has not been added to Helm`);
    const folder = mkdtempSync(join(workspace.folder, 'repository-'));
    const file = join(folder, 'repositories.yaml');
    const content = jsonText({ repositories: [{ ...known, name: 'repository' }] });
    writeFileSync(file, content, { mode: 0o600 });
    const variables = { HELM_REPOSITORY_CONFIG: file, HELM_REPOSITORY_CACHE: folder };
    const outcome = await runHelm(['repo', 'update'], workspace, { variables });
    const problem = /Unable to get an update from .*:\n\s*(.+)/.exec(outcome.stdout)?.[1];
    if (outcome.exitCode === 0 && problem === undefined) return variables;
    const cause = problem ?? helmProblem(outcome);
    throw inputError(withoutLogin(`helm cannot read the repository ${repository}: ${cause}`));
  });
}

export function downloadFile(url: string, workspace: Workspace): Promise<Buffer> {
  const get = async () => await (await import('./fetch-file.ts')).fetchFile(url, workspace);
  // An IP address looks like a version.
  const path = url.replace(/^\w+:\/\/[^/]*/, '');
  const isFinal = /\/(v?\d+\.\d+\.\d+[^/]*|[\da-f]{40})\//.test(path);
  return throughCache({ what: `the file ${url}`, isFinal, get }, workspace);
}
