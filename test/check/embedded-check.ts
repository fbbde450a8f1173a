// Runs the command `ordinal check` as a user does, with images that are built on this machine.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { CheckReport } from '../../src/tools/check/plan/report.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinal } from '../e2e/support/server.ts';
import { oncePerKey, outputOf } from '../scenarios/cluster.ts';
import { APPLICATIONS, type Application, type Bug } from './catalog.ts';
import { chartPath, type ChartVersion } from './chart-version.ts';

export type Report = Pick<CheckReport, 'scenarios'>;

const CHECK_TIMEOUT_MS = 1_800_000;
const IMAGE_TIMEOUT_MS = 600_000;
/** A broken version never recovers, so its test takes this long. */
const RECOVERY_SECONDS = 30;

const env = {
  XDG_DATA_HOME: join(tmpdir(), 'ordinal-check-tests'),
  // Nobody listens on this port, so no image can be pulled.
  HTTPS_PROXY: 'http://127.0.0.1:1',
  NO_PROXY: '127.0.0.1,localhost',
};

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

const loadImage = oncePerKey(async (name) => {
  const build = [pathOf('../real/images.sh'), name];
  const archive = outputOf(build, await runCommand(build, { timeoutMs: IMAGE_TIMEOUT_MS })).trim();
  const load = ['image', 'load', archive];
  outputOf(load, await ordinal(load, { env, timeoutMs: IMAGE_TIMEOUT_MS }));
});

function sourceArguments({ source }: Application): string[] {
  return 'chart' in source
    ? ['--chart', chartPath(source.chart)]
    : ['-f', pathOf(`../../examples/${source.example}`)];
}

export function applicationArguments(application: Application): string[] {
  return [...sourceArguments(application), '--workload', application.workload];
}

export function bugArguments(bug: Bug, { set, previous }: ChartVersion): string[] {
  const application: Application = APPLICATIONS[bug.application];
  return [
    ...(bug.needsWorkload
      ? applicationArguments(application)
      : [...sourceArguments(application), '--workload=files']),
    ...set.flatMap((setting) => ['--set', setting]),
    ...(previous ? ['--previous', previous] : []),
    ...(bug.maxDowntimeSeconds ? ['--max-downtime', `${bug.maxDowntimeSeconds}s`] : []),
    `--only=${bug.scenario}`,
    `--timeout=${RECOVERY_SECONDS}s`,
  ];
}

export async function checkOnEmbeddedCluster(
  images: readonly string[],
  args: readonly string[],
): Promise<Report> {
  for (const image of images) await loadImage(image);
  return await runCheckCommand(args);
}

/** Throws if the check could not be made, or if its exit code contradicts its report. */
export async function runCheckCommand(args: readonly string[]): Promise<Report> {
  const argv = ['check', ...args, '--output', 'json'];
  const { code, stdout, stderr } = await ordinal(argv, { env, timeoutMs: CHECK_TIMEOUT_MS });
  const report = code === 0 || code === 1 ? (JSON.parse(stdout) as Report) : undefined;
  const hasFailed = report?.scenarios.some(({ result }) => result === 'failed');
  if (report && code === (hasFailed ? 1 : 0)) return report;
  throw new Error(`ordinal ${argv.join(' ')} exited with ${code}\n${stdout}${stderr}`);
}
