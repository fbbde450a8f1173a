// `npm run test:real`: runs the scenarios of test/scenarios. It fails if the cluster cannot start.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const USAGE = `Usage: npm run test:real -- [options]
  --cluster real|embedded   where the scenarios run (default: real)
  --scenario NAME,...       run only these scenarios; advice, sequence, operators, rows and sound
                            name groups (default: all but the last three)
  --column NAME,...         run only these columns of the scenarios rows-...
  --profile NAME,...        run only in these profiles: plain, hardened, placed, meshed, production,
                            addons
  --slice NUMBER            run each scenario in one profile, and one of those that run alone
  --one-profile             run every scenario, each in one of its profiles
  --shard K/N               run only the Kth of N parts that take about the same time
  --jobs N                  use N clusters at once for the scenarios that run alone
  --use DIR                 use the cluster of \`cluster.sh up DIR --nodes 4\`, and leave it running`;

const text = { type: 'string' };
const { values } = parseArgs({
  options: {
    cluster: { ...text, default: 'real' },
    scenario: text,
    column: text,
    profile: text,
    slice: text,
    'one-profile': { type: 'boolean' },
    shard: text,
    jobs: { ...text, default: '1' },
    use: text,
    help: { type: 'boolean' },
  },
});
const [shard, shards] =
  /^(\d+)\/(\d+)$/
    .exec(values.shard ?? '1/1')
    ?.slice(1)
    .map(Number) ?? [];
const isValid =
  /^(real|embedded)$/.test(values.cluster) &&
  /^\d+$/.test(values.slice ?? '0') &&
  (values.use ? /^1$/ : /^[1-9]$/).test(values.jobs) &&
  shard >= 1 &&
  shard <= shards;
if (values.help || !isValid) {
  console.log(USAGE);
  process.exit(isValid ? 0 : 2);
}

/** Returns the exit code. */
function run(command, args, env = {}) {
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  // Under npm, printed commands begin with npx, which would ask the registry in another folder.
  const all = { ...process.env, npm_execpath: undefined, ...env };
  return spawnSync(command, args, { cwd, env: all, stdio: 'inherit' }).status ?? 1;
}

// With several jobs, the scenarios that run side by side come first, on one more cluster.
const jobs = Number(values.jobs);
const directories = Array.from({ length: jobs > 1 ? jobs + 1 : 1 }, (_, job) =>
  resolve(values.use ?? `/tmp/ordinal-real-${process.pid}-${job + 1}`),
);
const options = {
  cluster: values.cluster,
  scenarios: values.scenario?.split(','),
  profiles: values.profile?.split(','),
  slice: values.slice && Number(values.slice),
  oneProfile: values['one-profile'],
  shard: { number: shard, of: shards },
  directories,
  isRunning: Boolean(values.use),
};

// An interruption ends the child process. This one stays, to stop the clusters.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/real/vitest.config.ts'];
const tested = run(process.execPath, vitest, {
  SCENARIO_OPTIONS: JSON.stringify(options),
  ROWS_COLUMNS: values.column,
});
// An interrupted suite has not stopped its clusters.
const left = directories
  .flatMap((directory) => [`${directory}-second`, ...(values.use ? [] : [directory])])
  .filter((directory) => existsSync(directory));
const stopped = left.map((directory) => run('test/real/cluster.sh', ['down', directory]));
process.exit(tested || Math.max(0, ...stopped));
