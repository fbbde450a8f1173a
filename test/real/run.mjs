// `npm run test:real`: runs the scenarios of test/scenarios. It fails if the cluster cannot start.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const USAGE = `Usage: npm run test:real -- [options]
  --cluster real|embedded   where the scenarios run (default: real)
  --scenario NAME,...       run only these scenarios; advice, sequence, operators and rows name
                            groups (default: all but the groups operators and rows)
  --column NAME,...         run only these columns of the scenarios rows-...
  --profile NAME,...        run only in these profiles: plain, hardened, placed, meshed, production,
                            addons
  --slice NUMBER            run each scenario in one profile, and one of those that run alone
  --one-profile             run every scenario, each in one of its profiles
  --shard K/N               run only the Kth of N equal parts of the scenarios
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
  shard >= 1 &&
  shard <= shards;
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

const directory = resolve(values.use ?? `/tmp/ordinal-real-${process.pid}`);
const options = {
  cluster: values.cluster,
  scenarios: values.scenario?.split(','),
  profiles: values.profile?.split(','),
  slice: values.slice && Number(values.slice),
  oneProfile: values['one-profile'],
  shard: { number: shard, of: shards },
  directory,
};
const ownsCluster = values.cluster === 'real' && !values.use;

// An interruption ends the child process. This one stays, to stop the cluster.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
if (ownsCluster && run('test/real/cluster.sh', ['up', directory, '--nodes', '4']) !== 0) {
  console.error('The real cluster could not be started.');
  process.exit(1);
}
const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/real/vitest.config.ts'];
const tested = run(process.execPath, vitest, {
  SCENARIO_OPTIONS: JSON.stringify(options),
  ROWS_COLUMNS: values.column,
});
// An interrupted scenario has not stopped its second cluster.
if (existsSync(`${directory}-second`)) run('test/real/cluster.sh', ['down', `${directory}-second`]);
const stopped = ownsCluster ? run('test/real/cluster.sh', ['down', directory]) : 0;
process.exit(tested || stopped);
