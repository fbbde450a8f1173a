// Reads the flags of `ordinal check` to determine the workload and what to run against it. Invalid
// input is rejected here, before a cluster starts.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage, systemErrorCode } from '../../core/base/errors.ts';
import { systemRandom } from '../../core/base/random.ts';
import { readManifests } from '../../core/user-files/read-manifests.ts';
import {
  commandPreparation,
  installerOf,
  type ClusterSetupStep,
} from '../../tools/check/cluster/installers.ts';
import { DEFAULT_SCENARIOS, SCENARIO_NAMES } from '../../tools/check/plan/report.ts';
import type { WorkloadChoice } from '../../tools/check/plan/workloads/find-databases.ts';
import { httpEntriesOf, type HttpEntry } from '../../tools/check/plan/workloads/http-entries.ts';
import type { CheckWork } from '../../tools/check/run-check.ts';
import {
  inputError,
  type ProcessContextWithFolder,
} from '../../tools/lint/render/application-source.ts';
import { OPTIONS_FILES } from '../../tools/lint/render/options-file-names.ts';
import { buildKustomization } from '../../tools/lint/render/resolve-sources.ts';
import type { OptionsFile } from '../options-file.ts';
import type { CheckFlags } from './check-flags.ts';
import { readSchedule } from './saved-files.ts';

const RANDOM_SEEDS = 1_000_000;

export function checkWorkOf({ only, skip, explore, seed, replay, context }: CheckFlags): CheckWork {
  if ([only ?? skip, explore, replay].filter((choice) => choice !== undefined).length > 1) {
    throw inputError('use only one of --explore, --replay, and --only with --skip');
  }
  if (seed !== undefined && explore === undefined)
    throw inputError('--seed is an option of --explore');
  if (replay !== undefined) return { replay: readSchedule(replay) };
  if (explore !== undefined) {
    if (context !== undefined)
      throw inputError('--explore needs access to the nodes, which --context never touches');
    return { explore: { durationMs: explore, seed: seed ?? systemRandom.integer(RANDOM_SEEDS) } };
  }
  const scenarios = SCENARIO_NAMES.filter(
    (name) => (only ?? DEFAULT_SCENARIOS).includes(name) && !skip?.includes(name),
  );
  if (scenarios.length === 0) throw inputError('--only and --skip leave no scenario to run');
  return { scenarios };
}

export function httpEntriesFromFile(options: OptionsFile | undefined): HttpEntry[] {
  try {
    return httpEntriesOf(options?.http ?? null);
  } catch (error) {
    throw inputError(`${options?.file}: ${errorMessage(error)}`);
  }
}

export function workloadOf(flags: CheckFlags, http: readonly HttpEntry[]): WorkloadChoice {
  const { workload, write, read, clientImage, user, password, passwordSecret } = flags;
  if (workload && (write ?? read)) throw inputError('use either --workload, or --write and --read');
  if (workload === 'http' && http.length === 0)
    throw inputError('--workload http needs an entry `http` in the options file');
  if (!write !== !read) throw inputError('--write and --read must be given together');
  if (password && passwordSecret) throw inputError('use either --password or --password-secret');
  const limit = flags.maxDowntime ?? flags.maxLoss;
  if ((workload === 'files' || workload === 'none') && limit !== undefined) {
    throw inputError(
      `--max-downtime and --max-loss need writes, and --workload ${workload} makes none`,
    );
  }
  const commands = write && read ? { write, read } : undefined;
  return { workload, commands, http, clientImage, user, password, passwordSecret };
}

export async function setupPreparationOf(
  setup: string,
  flags: CheckFlags,
  tools: ProcessContextWithFolder,
): Promise<ClusterSetupStep> {
  const isFolder = existsSync(setup) && statSync(setup).isDirectory();
  if (!isFolder && !/^\S+\.(ya?ml|json)$/.test(setup)) return commandPreparation(setup);
  const isKustomization = isFolder && existsSync(join(setup, 'kustomization.yaml'));
  const objects = isKustomization
    ? await buildKustomization(setup, tools)
    : readManifests([setup], flags.recursive ?? false, (name) => OPTIONS_FILES.includes(name));
  return installerOf({ kind: 'manifests', objects, namespace: flags.namespace ?? 'default' })
    .install;
}

/**
 * Checks that the report can be written, so that the user does not find out only after the
 * scenarios have run.
 */
export function assertWritable(file: string): void {
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK);
  } catch (error) {
    throw inputError(`cannot write the report to ${file}: ${systemErrorCode(error)}`);
  }
  if (existsSync(file) && statSync(file).isDirectory()) throw inputError(`${file} is a folder`);
}
