// `ordinal move` of a member with a volume of 1 GiB that hardly changes: how long it is down,
// against a plain restart of its pod. The member itself notes its last and first moments.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pods, statefulSets } from '../dist/index.js';
import { median, row } from './support/measures.mjs';
import { createNotingSet, moveWords, noted } from './support/noting-set.mjs';
import { withServer } from './support/pod-server.mjs';

const ROUNDS = 3;
const namespace = 'default';
const notes = mkdtempSync(join(tmpdir(), 'ordinal-bench-notes-'));

await withServer((from) =>
  withServer(async (to) => {
    await measure('files', 64, { from, to });
    await measure('file', 1, { from, to });
  }),
);
rmSync(notes, { recursive: true });
process.exit();

async function measure(name, files, { from, to }) {
  await createNotingSet(from.client, name, { notes, files, mib: 1024 });
  let lives = 1;
  await noted(notes, `${name}-0`, 1);
  const downMs = async () => {
    const [stop, start] = (await noted(notes, `${name}-0`, 2 * lives++ + 1)).slice(-2);
    return start - stop;
  };
  const times = { restart: [], move: [] };
  for (let round = 0; round < ROUNDS; round++) {
    const isBack = round % 2 === 1;
    await (isBack ? to : from).client.resource(pods).delete({ namespace, name: `${name}-0` });
    times.restart.push(await downMs());
    const args = [...moveWords(name, { from, to }), ...(isBack ? ['--back'] : [])];
    const { status } = spawnSync(process.execPath, args, {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    if (status !== 0) throw new Error(`ordinal move: exit code ${status}`);
    times.move.push(await downMs());
  }
  await to.client.resource(statefulSets).delete({ namespace, name });
  const [restart, move] = [times.restart, times.move].map((all) => median(all) / 1000);
  const text = `${move.toFixed(2)} s = a restart (${restart.toFixed(2)} s) + ${(move - restart).toFixed(2)} s`;
  row(`member down in a move, 1 GiB in ${files} ${name}`, text);
}
