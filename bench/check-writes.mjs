// How many writes a second the workloads of `ordinal check` make, and the memory that a million
// writes take. It needs helm, root, and the programs of test/real/images.sh.
// Usage: node bench/check-writes.mjs [--writes 1000000]
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { row } from './support/measures.mjs';

const { values: options } = parseArgs({
  options: { writes: { type: 'string', default: '1000000' } },
});
const DATABASES = [
  { title: 'Redis', chart: 'redis', image: 'redis', target: 500 },
  { title: 'PostgreSQL', chart: 'postgres', image: 'postgresql', target: 100 },
];
const RATE_MS = 10_000;
const MEMORY_TARGET_MB = 300;

const pathOf = (relative) => fileURLToPath(new URL(`../${relative}`, import.meta.url));
const command = pathOf('bin/ordinal.js');
const scratch = mkdtempSync(join(tmpdir(), 'ordinal-bench-writes-'));
const env = { ...process.env, XDG_DATA_HOME: join(scratch, 'data'), TMPDIR: scratch };
const run = (program, ...args) => execFileSync(program, args, { env, encoding: 'utf8' }).trim();

/** Empty if the process has ended. */
function processFile(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

const peakMB = (pid) => Number(/VmHWM:\s+(\d+)/.exec(processFile(pid, 'status'))?.[1] ?? 0) / 1000;

/** Those of this run, and not those of another check on the machine. */
const clientPids = () =>
  readdirSync('/proc').filter(
    (pid) =>
      processFile(pid, 'cmdline').includes('agent.cjs.gz') &&
      processFile(pid, 'mountinfo').includes(basename(scratch)),
  );

/** Writes for some time, kills the member, and compares the data. */
async function write({ chart }, ms) {
  const schedule = join(scratch, 'schedule.json');
  const saved = join(scratch, 'history.json');
  const steps = [{ do: 'wait', ms }, { do: 'inject', fault: 'crash' }, { do: 'recover' }];
  writeFileSync(schedule, JSON.stringify({ format: 1, steps }));
  const words = ['check', '--chart', pathOf(`test/check/bugs/${chart}`), '--replay', schedule];
  const child = spawn(process.execPath, [command, ...words, '--save-history', saved], {
    env,
    stdio: ['ignore', 'ignore', 'ignore'],
  });
  const peaks = { check: 0, client: 0 };
  const sampling = setInterval(() => {
    const clients = clientPids().map(peakMB);
    peaks.check = Math.max(peaks.check, peakMB(child.pid));
    peaks.client = Math.max(peaks.client, ...clients);
  }, 500);
  const [code] = await once(child, 'exit');
  clearInterval(sampling);
  if (code !== 0) throw new Error(`ordinal ${words.join(' ')} exited with ${code}`);
  const [{ events }] = JSON.parse(readFileSync(saved, 'utf8')).histories;
  const writes = events
    .flatMap(({ kind, runs }) => (kind === 'writes' ? runs : []))
    .filter(
      ({ outcome, startMs, endMs }) => outcome === 'acknowledged' && startMs >= 0 && endMs <= ms,
    )
    .reduce((sum, { ids: [first, last] }) => sum + last - first + 1, 0);
  return { writes, perSecond: (1000 * writes) / ms, peaks };
}

async function measure() {
  const rates = [];
  for (const database of DATABASES) {
    run(
      process.execPath,
      command,
      'image',
      'load',
      run(pathOf('test/real/images.sh'), database.image),
    );
    const { perSecond } = await write(database, RATE_MS);
    const text = `${perSecond.toFixed(0)} a second (target: ${database.target})`;
    row(`check, acknowledged writes to ${database.title}`, text);
    rates.push(perSecond);
  }
  const ms = Math.ceil((1020 * Number(options.writes)) / rates[0]);
  const { writes, peaks } = await write(DATABASES[0], ms);
  if (peaks.client === 0) throw new Error('the process of the client was not found');
  const text = `${peaks.check.toFixed(0)} MB, and ${peaks.client.toFixed(0)} MB in its client`;
  row(`check, peak memory at ${writes} writes`, `${text} (target: ${MEMORY_TARGET_MB})`);
}

try {
  const isReady = process.getuid?.() === 0 && spawnSync('helm', ['version']).status === 0;
  if (isReady) await measure();
  else row('check, writes', 'skipped: it needs helm and root');
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
