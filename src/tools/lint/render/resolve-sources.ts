// Turns the flags that name an application into its current and its previous version. Bad input is
// refused here, before anything else starts.
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { shellWord } from '../../../core/base/pure/shell-words.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { runTool } from '../../../core/shell/run-tool.ts';
import { readManifestFiles, type ManifestFile } from '../../../core/user-files/read-manifests.ts';
import {
  inputError,
  notInstalled,
  type ApplicationSource,
  type Capabilities,
  type ProcessContext,
  type ProcessContextWithFolder,
} from './application-source.ts';
import { servedKindsOf } from './cluster-apis.ts';
import { identityOf, isLocalChart, locateChart } from './locate-chart.ts';
import { OPTIONS_FILE, OPTIONS_FILES } from './options-file-names.ts';
import { resolveSetFile, resolveValuesFile } from './values-files.ts';

export interface ValueFlags {
  readonly values?: readonly string[] | undefined;
  readonly set?: readonly string[] | undefined;
  readonly setString?: readonly string[] | undefined;
  readonly setFile?: readonly string[] | undefined;
}

export interface ApplicationFlags extends ValueFlags, Capabilities {
  readonly filename?: readonly string[] | undefined;
  readonly recursive?: boolean | undefined;
  readonly kustomize?: string | undefined;
  readonly chart?: string | undefined;
  readonly version?: string | undefined;
  readonly repo?: string | undefined;
  readonly release?: string | undefined;
  readonly namespace?: string | undefined;
  readonly previous?: string | undefined;
  readonly previousVersion?: string | undefined;
  readonly previousValues?: readonly string[] | undefined;
  readonly previousSet?: readonly string[] | undefined;
  readonly previousSetString?: readonly string[] | undefined;
  readonly previousSetFile?: readonly string[] | undefined;
  /** The options file, which is no manifest although it may be in their folder. */
  readonly config?: string | undefined;
}

export interface ApplicationSources {
  readonly current: ApplicationSource;
  readonly previous?: ApplicationSource;
  /** The previous chart has no values of its own, and gets those of the current one. */
  readonly sharesValues?: boolean;
}

export const hasValues = ({ values, set, setString, setFile }: ValueFlags) =>
  (values ?? set ?? setString ?? setFile) !== undefined;

/** Undefined if the previous version has no values of its own. */
export function previousValuesOf(flags: ApplicationFlags): ValueFlags | undefined {
  const { previousValues: values, previousSet: set } = flags;
  const own = { values, set, setString: flags.previousSetString, setFile: flags.previousSetFile };
  return hasValues(own) ? own : undefined;
}

interface ResolveOptions extends ProcessContextWithFolder {
  /** Accepts manifests from which no pod can come. */
  readonly allowsNoPods?: boolean;
}

/**
 * Throws if there is a positional argument, and suggests the right option. The commands take none,
 * but users often pass the path that way.
 */
export function refuseArguments([path]: readonly string[], hint?: string): void {
  if (path === undefined) return;
  const word = shellWord(path);
  const flag = isChartFolder(path) ? '--chart' : '-f';
  throw inputError(`unexpected argument ${word}; did you mean ${flag} ${word}?`, hint);
}

export async function resolveSources(
  flags: ApplicationFlags,
  options: ResolveOptions,
): Promise<ApplicationSources> {
  refuseContradictions(flags);
  const { filename, kustomize = '', chart, previous } = flags;
  if (chart !== undefined) return await resolveCharts(chart, flags, options);
  const current = await resolveManifests(filename ?? [kustomize], flags, options);
  if (previous === undefined) return { current };
  return { current, previous: await resolveManifests([previous], flags, options) };
}

function refuseContradictions(flags: ApplicationFlags): void {
  const { filename, kustomize, chart, values, previous } = flags;
  if ([filename, kustomize, chart].filter(Boolean).length !== 1) {
    throw inputError('specify the application with exactly one of -f, -k and --chart');
  }
  if (!chart && (hasValues(flags) || flags.release !== undefined)) {
    throw inputError('--values, --set and --release are options of --chart');
  }
  if (!chart && (previousValuesOf(flags) ?? flags.kubeVersion ?? flags.apiVersions) !== undefined) {
    throw inputError(
      '--previous-values, --previous-set, --kube-version and --api-versions are options of --chart',
    );
  }
  if (!chart && (flags.version ?? flags.repo ?? flags.previousVersion) !== undefined) {
    throw inputError('--version, --repo and --previous-version are options of --chart');
  }
  if (
    [filename, values, previous, flags.previousValues].flat().filter((path) => path === '-')
      .length > 1
  ) {
    throw inputError('standard input (-) can be read only once');
  }
}

async function resolveCharts(
  chart: string,
  flags: ApplicationFlags,
  tools: ProcessContextWithFolder,
) {
  const {
    version,
    repo,
    release = 'check',
    namespace = 'default',
    kubeVersion,
    apiVersions,
  } = flags;
  // This call rejects a malformed Kubernetes version before anything is downloaded.
  servedKindsOf(flags);
  const settled = ({ values = [], set = [], setString = [], setFile = [] }: ValueFlags) => ({
    values: values.map((path) => resolveValuesFile(path, tools.folder)),
    set,
    setString,
    setFile: setFile.map((setting) => resolveSetFile(setting, tools.folder)),
  });
  const own = previousValuesOf(flags);
  const values = settled(flags);
  const previousValues = own && settled(own);
  const common = { kind: 'chart', release, namespace, kubeVersion, apiVersions } as const;
  const current = { ...common, ...values, ...(await locateChart({ chart, version, repo }, tools)) };
  const reference = await previousChart(chart, flags, tools);
  // A change of values alone is an upgrade too.
  if (!reference && !own) return { current };
  const located = reference && (await locateChart(reference, tools));
  return { current, previous: { ...current, ...previousValues, ...located }, sharesValues: !own };
}

async function previousChart(chart: string, flags: ApplicationFlags, tools: ProcessContext) {
  const { previous, previousVersion: version, repo } = flags;
  if (previous !== undefined) return { chart: previous, version, repo };
  if (version === undefined) return undefined;
  if (!isLocalChart({ chart, repo })) return { chart, version, repo };
  // With a local chart and `--repo`, the working copy is compared with a published version of the
  // same name.
  if (repo !== undefined) return { chart: (await identityOf(chart, tools)).name, version, repo };
  throw inputError(
    `--previous-version needs a repository, but ${chart} is a local chart`,
    'add --repo, or name the previous chart with --previous',
  );
}

async function resolveManifests(
  paths: readonly string[],
  flags: ApplicationFlags,
  options: ResolveOptions,
): Promise<ApplicationSource> {
  const chartFolder = flags.kustomize ? undefined : paths.find(isChartFolder);
  if (chartFolder) {
    throw inputError(`${chartFolder} belongs to a Helm chart; use --chart instead of -f`);
  }
  const objects = flags.kustomize
    ? await buildKustomization(paths[0] ?? '', options)
    : readFilesBesideOptions(paths, flags).flatMap((file) => file.objects);
  // Only core objects other than Pods certainly create no pods. Any other kind might, such as a
  // custom resource or the Deployment of an operator.
  const isPassive = ({ apiVersion, kind }: KubernetesObject) =>
    apiVersion === 'v1' && kind !== 'Pod';
  const place = paths.join(', ');
  if (!options.allowsNoPods && objects.every(isPassive)) {
    throw inputError(`there is no StatefulSet, OrdinalSet or custom resource in ${place}`);
  }
  if (objects.length === 0) throw inputError(`there is no manifest in ${place}`);
  return { kind: 'manifests', objects, namespace: flags.namespace ?? 'default' };
}

export function readFilesBesideOptions(
  paths: readonly string[],
  { recursive = false, config }: Pick<ApplicationFlags, 'recursive' | 'config'>,
  adviceForTemplates?: string,
): ManifestFile[] {
  const optionFiles = [...OPTIONS_FILES, basename(config ?? OPTIONS_FILE)];
  const met = new Set<string>();
  try {
    return readManifestFiles(
      paths,
      recursive,
      (name) => met.add(name) && optionFiles.includes(name),
    );
  } catch (error) {
    const names = [...met, ...paths.map((path) => basename(path))];
    const other = names.find((name) => /^(kustomization\.ya?ml|Chart\.yaml)$/.test(name));
    if (other === undefined || !(error instanceof OrdinalError)) throw error;
    const [what, flag] = other === 'Chart.yaml' ? ['chart', '--chart'] : ['kustomization', '-k'];
    throw new OrdinalError(
      error.code,
      `${paths.join(', ')} has a ${what}, but -f reads only manifests (${error.message})`,
      {
        action:
          adviceForTemplates ??
          `use ${flag} for one ${what}, or \`ordinal lint\` without options for a whole repository`,
        cause: error,
      },
    );
  }
}

export async function buildKustomization(folder: string, tools: ProcessContextWithFolder) {
  const outcome =
    (await runTool(['kustomize', 'build', '--', folder], tools)) ??
    (await runTool(['kubectl', 'kustomize', '--', folder], tools));
  if (!outcome) throw notInstalled('-k needs kustomize or kubectl');
  if (outcome.exitCode === 0) return objectsOf(outcome.stdout, folder);
  if (outcome.stderr.includes('--enable-helm')) {
    const { kustomizeWithCharts } = await import('../repository/kustomize-with-charts.ts');
    return await kustomizeWithCharts(folder, tools);
  }
  throw inputError(`kustomize cannot build ${folder}: ${outcome.stderr}`);
}

function isChartFolder(path: string): boolean {
  return existsSync(join(basename(path) === 'templates' ? dirname(path) : path, 'Chart.yaml'));
}

/** The `--set` and `--set-string` options of both versions. */
export const allSettings = (flags: ApplicationFlags): string[] =>
  [flags, previousValuesOf(flags) ?? {}].flatMap(({ set = [], setString = [] }: ValueFlags) => [
    ...set,
    ...setString,
  ]);
