// Runs the command `ordinal check` as a user does, with images that are built on this machine.
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runCommand } from '../e2e/kubectl.ts';
import { ordinal } from '../e2e/server.ts';
import { oncePerKey, outputOf } from '../scenarios/cluster.ts';
import { APPLICATIONS, type Application, type Bug } from './catalog.ts';

export interface Report {
  readonly scenarios: readonly {
    readonly name: string;
    readonly result: 'passed' | 'failed' | 'skipped';
    readonly acknowledgedWrites?: number;
    readonly failures: readonly { readonly reason: string }[];
  }[];
}

const CHECK_TIMEOUT_MS = 1_800_000;
const IMAGE_TIMEOUT_MS = 600_000;
/** A broken version never recovers, so its test takes this long. */
export const RECOVERY_SECONDS = 40;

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
    ? ['--chart', pathOf(`bugs/${source.chart}`)]
    : ['-f', pathOf(`../../examples/${source.example}`)];
}

export function applicationArguments(application: Application): string[] {
  const { workload, clientImage } = application;
  const client = clientImage ? ['--client-image', clientImage] : [];
  return [...sourceArguments(application), '--workload', workload, ...client];
}

/** `scratch` is a folder for the earlier version of the chart. */
export function bugArguments(bug: Bug, version: 'broken' | 'corrected', scratch: string): string[] {
  const application: Application = APPLICATIONS[bug.application];
  const values = { ...bug.values, ...(version === 'broken' && { bug: bug.name }) };
  return [
    ...(bug.needsWorkload ? applicationArguments(application) : sourceArguments(application)),
    ...Object.entries(values).flatMap(([key, value]) => ['--set', `${key}=${value}`]),
    ...(bug.fromPrevious ? ['--previous', earlierChart(bug.application, scratch)] : []),
    ...(bug.maxDowntimeSeconds ? ['--max-downtime', `${bug.maxDowntimeSeconds}s`] : []),
    '--only',
    bug.scenario,
  ];
}

/** Copies a chart, and changes nothing but its version. */
function earlierChart(name: string, scratch: string): string {
  const copy = mkdtempSync(join(scratch, 'chart-'));
  cpSync(pathOf(`bugs/${name}`), copy, { recursive: true });
  const file = join(copy, 'Chart.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^version: .*/m, 'version: 1.0.0'));
  return copy;
}

/** Throws if the check could not be made, or if its exit code contradicts its report. */
export async function checkOnEmbeddedCluster(
  images: readonly string[],
  args: readonly string[],
): Promise<Report> {
  for (const image of images) await loadImage(image);
  const argv = ['check', ...args, '--output', 'json'];
  const { code, stdout, stderr } = await ordinal(argv, { env, timeoutMs: CHECK_TIMEOUT_MS });
  const report = code === 0 || code === 1 ? (JSON.parse(stdout) as Report) : undefined;
  const hasFailed = report?.scenarios.some(({ result }) => result === 'failed');
  if (report && code === (hasFailed ? 1 : 0)) return report;
  throw new Error(`ordinal ${argv.join(' ')} exited with ${code}\n${stdout}${stderr}`);
}
