// `npm run mutate -- FILE[:FROM-TO]...`: Stryker makes small wrong changes to a copy of each file,
// and reports those that no test beside the file catches.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { constants, homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { planRuns } from './mutate/plan-runs.mjs';
import { reportText } from './mutate/report-text.mjs';

const STRYKER_VERSION = '9.6.1';
const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const interrupt = new AbortController();

/** The program gets a process group, so that its workers end with it. */
async function run(command, args, { cwd, work }) {
  interrupt.signal.throwIfAborted();
  const env = { ...process.env, TMPDIR: work };
  const child = spawn(command, args, { cwd, env, detached: true, stdio: ['ignore', 2, 2] });
  const killGroup = () => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  };
  interrupt.signal.addEventListener('abort', killGroup);
  const [code] = await once(child, 'exit');
  interrupt.signal.removeEventListener('abort', killGroup);
  killGroup();
  if (code !== 0) throw new Error(`${[command, ...args].join(' ')} failed; its output is above`);
}

/** Returns the `node_modules` that has Stryker. Only a complete installation gets its name. */
async function installStryker(work) {
  const { vitest } = JSON.parse(fs.readFileSync(join(root, 'package.json'))).devDependencies;
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ordinal-mutate');
  const directory = join(cache, `stryker-${STRYKER_VERSION}-vitest-${vitest}`);
  if (fs.existsSync(directory)) return join(directory, 'node_modules');
  process.stderr.write(`Installing Stryker ${STRYKER_VERSION} into ${directory}\n`);
  fs.mkdirSync(cache, { recursive: true });
  const partial = fs.mkdtempSync(`${directory}.`);
  try {
    const packages = ['core', 'vitest-runner'].map(
      (name) => `@stryker-mutator/${name}@${STRYKER_VERSION}`,
    );
    const options = ['--prefix', partial, '--ignore-scripts', '--no-audit', '--no-fund'];
    await run('npm', ['install', ...options, ...packages, `vitest@${vitest}`], { cwd: root, work });
    // Another run may have been quicker.
    if (!fs.existsSync(directory)) fs.renameSync(partial, directory);
  } finally {
    fs.rmSync(partial, { recursive: true, force: true, maxRetries: 5 });
  }
  return join(directory, 'node_modules');
}

async function mutate({ targets, tests }, { modules, work }) {
  const fileName = join(work, 'report.json');
  const config = {
    mutate: targets,
    mutator: { excludedMutations: ['StringLiteral', 'OptionalChaining'] },
    plugins: [join(modules, '@stryker-mutator/vitest-runner/dist/src/index.js')],
    testRunner: 'vitest',
    buildCommand: `node scripts/mutate/bundle-tests.mjs ${tests.join(' ')}`,
    vitest: { configFile: 'bundled-tests/vitest.config.mjs', related: false },
    concurrency: 1,
    // A mutation that times out counts as caught, so a busy machine must not cause a timeout.
    timeoutMS: 30_000,
    tempDirName: join(work, 'copy'),
    symlinkNodeModules: false,
    // Stryker would read the real file with an API that TypeScript 7 does not have.
    tsconfigFile: 'none',
    disableTypeChecks: false,
    reporters: ['json', 'progress'],
    jsonReporter: { fileName },
    logLevel: 'error',
  };
  const configFile = join(work, 'stryker.json');
  fs.writeFileSync(configFile, JSON.stringify(config));
  const stryker = join(modules, '@stryker-mutator/core/bin/stryker.js');
  await run(process.execPath, [stryker, 'run', configFile], { cwd: root, work });
  return JSON.parse(fs.readFileSync(fileName, 'utf8'));
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => interrupt.abort(signal));

const work = fs.mkdtempSync(join(tmpdir(), 'ordinal-mutate-'));
try {
  // npm runs a script in the root, and names the directory in which the user has typed it.
  const runs = planRuns(process.argv.slice(2), { root, cwd: process.env.INIT_CWD ?? '.' });
  const modules = await installStryker(work);
  // Stryker's own link would come only after the tests are bundled.
  fs.symlinkSync(join(root, 'node_modules'), join(work, 'node_modules'));
  for (const one of runs) process.stdout.write(reportText(await mutate(one, { modules, work })));
} catch (error) {
  const { aborted, reason } = interrupt.signal;
  if (!aborted) process.stderr.write(`mutate: ${error.message}\n`);
  process.exitCode = aborted ? 128 + constants.signals[reason] : 1;
} finally {
  fs.rmSync(work, { recursive: true, force: true, maxRetries: 5 });
}
