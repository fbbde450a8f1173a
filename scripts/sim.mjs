// `npm run sim`: runs the simulation (docs/contributing/simulation.md).
//   npm run sim -- SEED [--trace] [--only 1,2,3] [--without name,…] [--bug name] [--no-shrink]
//   npm run sim -- --seeds N [--from SEED] [--step S] [--jobs J]
//   npm run sim -- SEED --database                          its one set runs a database
//   npm run sim -- SEED --quorum                            its database needs a quorum
//   npm run sim -- SEED --quorum --planner NAME             with a planner that is wrong
//   npm run sim -- SEED --mistakes                          its user mistypes, pauses and adopts
//   npm run sim -- SEED --reverts                           its user takes back each edit
//   npm run sim -- SEED --move                              a set moves between two clusters
//   npm run sim -- SEED --clusters                          one set runs in several clusters
//   npm run sim -- SEED --backup                            a cluster is backed up and restored
//   npm run sim -- SEED --owned                             a restore meets a GitOps tool
//   npm run sim -- SEED --crashing                          a restore is verified and taken back
//   npm run sim -- SEED --static                            a restore meets volumes with files
//   npm run sim -- --seconds S [--from SEED] [--jobs J]     from a random seed unless one is given
import { fork } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { bundleProgram } from './bundle-program.mjs';
import { wrongPlanner } from './wrong-planners.mjs';

/** Many runs tell now and then how far they are. */
const TELL_EVERY = 250;
/** A run that takes longer than this has got stuck: most take a tenth of a second. */
const STUCK_MS = 120_000;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    seconds: { type: 'string' },
    from: { type: 'string' },
    step: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '1' },
    only: { type: 'string' },
    without: { type: 'string' },
    bug: { type: 'string' },
    planner: { type: 'string' },
    trace: { type: 'boolean', default: false },
    database: { type: 'boolean', default: false },
    quorum: { type: 'boolean', default: false },
    mistakes: { type: 'boolean', default: false },
    reverts: { type: 'boolean', default: false },
    move: { type: 'boolean', default: false },
    backup: { type: 'boolean', default: false },
    owned: { type: 'boolean', default: false },
    static: { type: 'boolean', default: false },
    crashing: { type: 'boolean', default: false },
    clusters: { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
    worker: { type: 'string' },
  },
});
const say = (text) => process.stdout.write(`${text}\n`);
const list = (text) => (text === undefined || text === '' ? [] : text.split(','));

const SCENARIOS = {
  database: 'databaseScenario',
  quorum: 'quorumScenario',
  mistakes: 'mistakeScenario',
  reverts: 'revertScenario',
};
const scenarioKind = Object.keys(SCENARIOS).find((name) => options[name]);

function scenarioFor(simulation, seed) {
  const draw = simulation[SCENARIOS[scenarioKind] ?? 'scenarioOf'];
  const scenario = simulation.without(draw(seed), list(options.without));
  return options.only === undefined
    ? scenario
    : simulation.only(scenario, list(options.only).map(Number));
}

/** What a failure looks like: the seed, what broke, the schedule and how to see it again. */
async function report(simulation, scenario, failed) {
  const bug = options.bug === undefined ? {} : { bug: options.bug };
  say(`\nseed ${scenario.seed} FAILED: ${failed.violation.invariant}: ${failed.violation.message}`);
  const { steps: _, sets, ...rest } = scenario;
  say(`  ${JSON.stringify(rest)}`);
  const short = options['no-shrink']
    ? { scenario, result: failed, runs: 0 }
    : await simulation.shrink(scenario, failed, bug);
  const { steps } = short.scenario;
  say(`  schedule: ${steps.length} of ${scenario.steps.length} steps (${short.runs} runs)`);
  for (const step of steps) say(`    ${simulation.stepText(step)}`);
  for (const { metadata, spec } of sets) {
    const { template: _template, selector: _selector, ...shown } = spec;
    say(`  set ${metadata.name} ${JSON.stringify(shown)}`);
  }
  say(`  then: ${short.result.violation.invariant}: ${short.result.violation.message}`);
  const only = steps.map(({ index }) => index).join(',');
  const planted = ['bug', 'planner']
    .map((name) => (options[name] === undefined ? '' : ` --${name} ${options[name]}`))
    .join('');
  const kind = scenarioKind ? ` --${scenarioKind}` : '';
  say(`  replay: npm run sim -- ${scenario.seed}${kind} --only '${only}' --trace${planted}`);
}

const isOfCommands =
  options.move || options.backup || options.owned || options.crashing || options.static;

function runCommands(simulation, seed) {
  if (options.static) return simulation.runStatic(seed);
  if (options.crashing) return simulation.runCrashing(seed);
  if (options.owned) return simulation.runOwned(seed);
  return options.backup ? simulation.runBackup(seed) : simulation.runMove(seed, options.bug);
}

async function runOneOfCommands(simulation, seed) {
  const { violation, trace, interruptions } = await runCommands(simulation, seed);
  if (options.trace || violation) for (const line of trace) say(line);
  const end = violation ? `FAILED: ${violation.invariant}: ${violation.message}` : 'passed';
  say(`seed ${seed}, with ${interruptions} commands struck, ${end}`);
  return !violation;
}

async function runClusters(simulation, seed) {
  const { violation, trace } = (await simulation.runDivided(seed, options.bug)).world;
  return { violation, trace, plans: trace.length };
}

async function runOneOfClusters(simulation, seed) {
  const { violation, trace } = await runClusters(simulation, seed);
  if (options.trace) for (const line of trace) say(line);
  const end = violation ? `FAILED: ${violation.invariant}: ${violation.message}` : 'passed';
  say(`seed ${seed} ${end}`);
  if (violation) say(`  replay: npm run sim -- ${seed} --clusters --trace`);
  return !violation;
}

async function runOne(simulation, seed) {
  if (options.clusters) return await runOneOfClusters(simulation, seed);
  if (isOfCommands) return await runOneOfCommands(simulation, seed);
  const scenario = scenarioFor(simulation, seed);
  const bug = options.bug === undefined ? {} : { bug: options.bug };
  const startMs = performance.now();
  const result = await simulation.run(scenario, { ...bug, countsQuorums: true });
  const tookMs = Math.round(performance.now() - startMs);
  if (options.trace) for (const line of result.trace) say(line);
  if (result.violation) {
    await report(simulation, scenario, result);
    return false;
  }
  say(
    `seed ${seed} passed in ${tookMs} ms: ${(result.elapsedMs / 1000).toFixed(0)} virtual ` +
      `seconds, ${result.plans} decisions, ${result.trace.length} lines, ${result.digest}`,
  );
  return true;
}

/** Runs seeds as the parent asks for them. */
async function work(file) {
  const simulation = await import(pathToFileURL(file).href);
  let seed = 0;
  process.on('unhandledRejection', (error) => {
    const text = error instanceof Error ? error.stack : String(error);
    process.send({ seed, violation: { invariant: 'noInternalErrors', message: text } });
  });
  const bug = options.bug === undefined ? {} : { bug: options.bug };
  const simulate = () => {
    if (options.clusters) return runClusters(simulation, seed);
    if (isOfCommands) return runCommands(simulation, seed);
    return simulation.run(scenarioFor(simulation, seed), { ...bug, countsQuorums: true });
  };
  const runSeed = async () => {
    const { violation, plans, interruptions, trace, holdEnds, quorums } = await simulate();
    // Real programs take part in these, so a replay may take another course.
    if (violation && isOfCommands && !options.move)
      say([`trace of seed ${seed}:`, ...trace].join('\n'));
    process.send({ seed, violation, plans: plans ?? interruptions, holdEnds, quorums });
  };
  process.on('message', (message) => {
    seed = message;
    void runSeed();
  });
  process.on('disconnect', () => process.exit());
}

function counted() {
  if (options.clusters) return 'lines traced';
  return isOfCommands ? 'commands struck' : 'decisions looked at';
}

/** Runs many seeds, `jobs` at a time; resolves with the failed ones, and who kept a quorum. */
async function runMany(file, { first, more }) {
  const failed = [];
  let given = 0;
  let done = 0;
  let decisions = 0;
  const holdEnds = {};
  const quorums = [];
  const runJob = () =>
    new Promise((resolve) => {
      const child = fork(fileURLToPath(import.meta.url), [
        '--worker',
        file,
        ...[
          ...Object.keys(SCENARIOS),
          'move',
          'backup',
          'owned',
          'crashing',
          'static',
          'clusters',
        ].flatMap((name) => (options[name] ? [`--${name}`] : [])),
        ...['without', 'only', 'bug'].flatMap((name) =>
          options[name] === undefined ? [] : [`--${name}`, options[name]],
        ),
      ]);
      let timer;
      let seed;
      const give = () => {
        clearTimeout(timer);
        if (!more(given)) return child.disconnect();
        seed = first + Number(options.step) * given++;
        timer = setTimeout(() => {
          const message = `no end after ${STUCK_MS} ms`;
          failed.push({ seed, violation: { invariant: 'ends', message } });
          say(`seed ${seed}: ends: ${message}`);
          child.kill('SIGKILL');
        }, STUCK_MS);
        child.send(seed);
      };
      child.on('message', (result) => {
        done++;
        decisions += result.plans ?? 0;
        for (const name of result.holdEnds ?? []) holdEnds[name] = (holdEnds[name] ?? 0) + 1;
        if (result.quorums) quorums.push(result.quorums);
        if (result.violation) {
          failed.push(result);
          say(`seed ${result.seed}: ${result.violation.invariant}: ${result.violation.message}`);
        }
        if (done % TELL_EVERY === 0) say(`${done} seeds, ${failed.length} failed`);
        give();
      });
      child.on('exit', () => {
        clearTimeout(timer);
        resolve();
      });
      give();
    });
  const startMs = performance.now();
  await Promise.all(Array.from({ length: Number(options.jobs) }, runJob));
  const seconds = (performance.now() - startMs) / 1000;
  say(
    `${done} seeds from ${first} in ${seconds.toFixed(0)} s: ${failed.length} failed, ` +
      `${decisions} ${counted()}`,
  );
  for (const [name, count] of Object.entries(holdEnds))
    say(`a held-back pod followed for its ${name} in ${count} seeds`);
  return { failed, quorums };
}

/** Which seeds are asked for, or undefined for a single one. */
function manySeeds() {
  if (options.seeds !== undefined) {
    return { first: Number(options.from ?? 1), more: (count) => count < Number(options.seeds) };
  }
  if (options.seconds === undefined) return undefined;
  const endMs = performance.now() + Number(options.seconds) * 1000;
  const first = Number(options.from ?? randomInt(2 ** 31));
  return { first, more: () => performance.now() < endMs };
}

async function main() {
  const many = manySeeds();
  const plugins = options.planner === undefined ? [] : [wrongPlanner(options.planner)];
  const file = await bundleProgram('test/simulation/main.ts', plugins);
  try {
    if (!many) {
      const simulation = await import(pathToFileURL(file).href);
      return await runOne(simulation, Number(positionals[0] ?? randomInt(2 ** 31)));
    }
    const { failed, quorums } = await runMany(file, many);
    const simulation = await import(pathToFileURL(file).href);
    const { lines, isWithinLimits } = simulation.judgeCounts(quorums);
    for (const line of lines) say(line);
    for (const { seed, violation } of failed.slice(0, 3)) {
      if (violation.invariant !== 'ends') await runOne(simulation, seed);
    }
    return failed.length === 0 && isWithinLimits;
  } finally {
    rmSync(file, { force: true });
  }
}

if (options.worker !== undefined) await work(options.worker);
else process.exit((await main()) ? 0 : 1);
