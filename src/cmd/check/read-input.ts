// Turns the flags of `ordinal check` into the application, the workload and the scenarios. Bad
// input is refused here, before a cluster starts.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { KubernetesObject } from '../../api/meta/object.ts';
import { OrdinalError, systemErrorCode } from '../../base/errors.ts';
import { shellWord } from '../../base/pure/shell-words.ts';
import type { CheckOptions } from '../../check/check-options.ts';
import {
  buildKustomization,
  chartInstaller,
  commandInstaller,
  manifestInstaller,
  type Installer,
} from '../../check/installers.ts';
import { SCENARIO_NAMES, type ScenarioName } from '../../check/plan/report.ts';
import type { WorkloadName } from '../../check/plan/workloads.ts';
import { readManifests } from '../../host/cluster/read-manifests.ts';
import { OPTIONS_FILE } from './options-file.ts';

export interface CheckFlags {
  readonly filename?: readonly string[];
  readonly recursive?: boolean;
  readonly kustomize?: string;
  readonly chart?: string;
  readonly values?: readonly string[];
  readonly set?: readonly string[];
  readonly release?: string;
  readonly namespace?: string;
  readonly previous?: string;
  readonly setup?: string;
  readonly workload?: WorkloadName;
  readonly write?: string;
  readonly read?: string;
  readonly clientImage?: string;
  readonly maxDowntime?: number;
  readonly only?: readonly ScenarioName[];
  readonly skip?: readonly ScenarioName[];
  readonly timeout?: number;
  readonly outage?: number;
  readonly notData?: readonly string[];
  readonly nodes?: number;
  readonly images?: string;
  readonly in?: string;
  readonly baseImage?: string;
  readonly keep?: boolean;
  readonly config?: string;
  readonly output: 'text' | 'json';
  readonly junit?: string;
  readonly html?: string;
}

type Tools = Pick<CheckOptions, 'environment' | 'signal'>;
type Input = Pick<CheckOptions, 'installer' | 'previous' | 'setup' | 'scenarios' | 'workload'>;

const refuse = (message: string) => new OrdinalError('ORD_CHECK_INPUT', message);

export function refuseArguments([path]: readonly string[]): void {
  if (path === undefined) return;
  const flag = isChartFolder(path) ? '--chart' : '-f';
  throw refuse(`unexpected argument ${shellWord(path)}; did you mean ${flag} ${shellWord(path)}?`);
}

export async function readInput(flags: CheckFlags, tools: Tools): Promise<Input> {
  const { filename, kustomize, chart, previous, setup, only = SCENARIO_NAMES, skip = [] } = flags;
  if ([filename, kustomize, chart].filter(Boolean).length !== 1) {
    throw refuse('specify the application with exactly one of -f, -k and --chart');
  }
  if (!chart && (flags.values ?? flags.set ?? flags.release) !== undefined) {
    throw refuse('--values, --set and --release are options of --chart');
  }
  const scenarios = SCENARIO_NAMES.filter((name) => only.includes(name) && !skip.includes(name));
  if (scenarios.length === 0) throw refuse('--only and --skip leave no scenario to run');
  const workload = workloadOf(flags);
  for (const file of [flags.junit, flags.html]) if (file !== undefined) assertWritable(file);
  const chartFolder = filename?.find(isChartFolder);
  if (chartFolder)
    throw refuse(`${chartFolder} belongs to a Helm chart; use --chart instead of -f`);
  const missing = flags.values?.find((file) => !file.includes('://') && !existsSync(file));
  if (missing) throw refuse(`the values file ${missing} does not exist`);
  if (chart && previous?.match(/^[./]/) && !existsSync(previous)) {
    throw refuse(`the chart ${previous} does not exist`);
  }
  const version = (paths: readonly string[]) => installerOf(paths, flags, tools);
  return {
    installer: await version(filename ?? [kustomize ?? chart ?? '']),
    previous: previous === undefined ? undefined : await version([previous]),
    setup: setup === undefined ? undefined : await setupOf(setup, flags, tools),
    scenarios,
    workload,
  };
}

function isChartFolder(path: string): boolean {
  return existsSync(join(basename(path) === 'templates' ? dirname(path) : path, 'Chart.yaml'));
}

function workloadOf({ workload, write, read, maxDowntime, clientImage }: CheckFlags) {
  if (workload && (write ?? read)) throw refuse('use either --workload, or --write and --read');
  if (!write !== !read) throw refuse('--write and --read must be given together');
  if (write && read) return { write, read };
  if (!workload && (maxDowntime ?? clientImage) !== undefined) {
    throw refuse('--max-downtime and --client-image need --workload, or --write and --read');
  }
  return workload;
}

async function installerOf(paths: readonly string[], flags: CheckFlags, tools: Tools) {
  const { namespace = 'default', release = 'check', values = [], set = [] } = flags;
  const [first = ''] = paths;
  if (flags.chart) return chartInstaller({ chart: first, release, namespace, values, set });
  const objects = flags.kustomize ? await buildKustomization(first, tools) : read(paths, flags);
  // Any other kind could lead to a set: a custom resource, or the Deployment of an operator.
  const isPassive = ({ apiVersion }: KubernetesObject) => apiVersion === 'v1';
  if (objects.every(isPassive)) {
    throw refuse(`there is no StatefulSet, OrdinalSet or custom resource in ${paths.join(', ')}`);
  }
  return manifestInstaller(objects, namespace);
}

async function setupOf(setup: string, flags: CheckFlags, tools: Tools): Promise<Installer> {
  const isFolder = existsSync(setup) && statSync(setup).isDirectory();
  if (!isFolder && !/^\S+\.(ya?ml|json)$/.test(setup)) return commandInstaller(setup);
  const isKustomization = isFolder && existsSync(join(setup, 'kustomization.yaml'));
  const objects = isKustomization ? await buildKustomization(setup, tools) : read([setup], flags);
  return manifestInstaller(objects, flags.namespace ?? 'default');
}

function read(paths: readonly string[], { recursive = false, config }: CheckFlags) {
  const optionFiles = [OPTIONS_FILE, basename(config ?? OPTIONS_FILE)];
  return readManifests(paths, recursive, (name) => optionFiles.includes(name));
}

/** A report that cannot be written should not be found out after the scenarios have run. */
function assertWritable(file: string): void {
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK);
  } catch (error) {
    throw refuse(`cannot write the report to ${file}: ${systemErrorCode(error)}`);
  }
  if (existsSync(file) && statSync(file).isDirectory()) throw refuse(`${file} is a folder`);
}
