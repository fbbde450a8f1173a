// `npm run test:check`: runs `ordinal check` on the bugs and the sound applications of catalog.ts.
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const USAGE = `Usage: npm run test:check -- [options]
  --bug NAME,...            check these bugs, each broken and corrected; "all" selects every bug
  --application NAME,...    run all scenarios on these sound applications, or on "all"
  --runs NUMBER             how many times in a row each application has to pass (default: 1)
  --cluster embedded|real   where the scenarios run; the real cluster takes only some of the bugs
  --use DIR                 use the cluster of \`cluster.sh up DIR --nodes 3\`, and leave it running
  --reports DIR             save the JSON report of each run in this folder
Without --bug and --application, everything is selected.`;

const text = { type: 'string' };
const { values } = parseArgs({
  options: {
    bug: text,
    application: text,
    runs: { ...text, default: '1' },
    cluster: { ...text, default: 'embedded' },
    use: text,
    reports: text,
    help: { type: 'boolean' },
  },
});
const isValid = /^(real|embedded)$/.test(values.cluster) && /^[1-9]\d*$/.test(values.runs);
if (values.help || !isValid) {
  console.log(USAGE);
  process.exit(isValid ? 0 : 2);
}

/** Returns the exit code. */
function run(command, args, env = {}) {
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  return (
    spawnSync(command, args, { cwd, env: { ...process.env, ...env }, stdio: 'inherit' }).status ?? 1
  );
}

const byDefault = values.bug || values.application ? [] : ['all'];
const isReal = values.cluster === 'real';
const realCluster = isReal ? resolve(values.use ?? `/tmp/ordinal-real-${process.pid}`) : undefined;
const options = {
  bugs: values.bug?.split(',') ?? byDefault,
  applications: values.application?.split(',') ?? byDefault,
  runs: Number(values.runs),
  realCluster,
  reports: values.reports && resolve(values.reports),
};
const ownsCluster = isReal && !values.use;

// An interruption ends the child process. This one stays, to stop the cluster.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
if (ownsCluster && run('test/real/cluster.sh', ['up', realCluster, '--nodes', '3']) !== 0) {
  console.error('The real cluster could not be started.');
  process.exit(1);
}
const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/check/vitest.config.ts'];
const tested = run(process.execPath, vitest, { CHECK_OPTIONS: JSON.stringify(options) });
const stopped = ownsCluster ? run('test/real/cluster.sh', ['down', realCluster]) : 0;
process.exit(tested || stopped);
