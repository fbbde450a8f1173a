// How long a Helm release of two sets is down in `ordinal move`, against one set with as many
// members and as much data: from the first member's last moment to the last member's first.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { median, row } from './support/measures.mjs';
import { createNotingSet, moveWords, noted } from './support/noting-set.mjs';
import { withServer } from './support/pod-server.mjs';

const ROUNDS = 5;
const RATIO_MAX = 1.5;
const notes = mkdtempSync(join(tmpdir(), 'ordinal-bench-notes-'));
const data = { notes, files: 8, mib: 64 };
const annotations = {
  'meta.helm.sh/release-name': 'shop',
  'meta.helm.sh/release-namespace': 'default',
};
const SUBJECTS = {
  'sts/one': ['one-0', 'one-1', 'one-2', 'one-3'],
  'release/shop': ['first-0', 'first-1', 'second-0', 'second-1'],
};

await withServer((from) => withServer((to) => measure({ from, to })));
rmSync(notes, { recursive: true });
process.exit();

async function measure(servers) {
  const { client } = servers.from;
  await createNotingSet(client, 'one', { ...data, replicas: 4 });
  for (const name of ['first', 'second'])
    await createNotingSet(client, name, { ...data, replicas: 2, annotations });
  for (const pod of Object.values(SUBJECTS).flat()) await noted(notes, pod, 1);
  const times = { 'sts/one': [], 'release/shop': [] };
  for (let round = 0; round < ROUNDS; round++) {
    for (const [subject, members] of Object.entries(SUBJECTS)) {
      const args = [...moveWords(subject, servers), '--at-once', ...(round % 2 ? ['--back'] : [])];
      const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
      if (status !== 0) throw new Error(`ordinal move: ${stderr}`);
      const moments = await Promise.all(members.map((pod) => noted(notes, pod, 2 * round + 3)));
      const [stops, starts] = [-2, -1].map((at) => moments.map((all) => all.at(at)));
      times[subject].push(Math.max(...starts) - Math.min(...stops));
    }
  }
  const [one, release] = Object.values(times).map((all) => median(all) / 1000);
  row('one set of 4 members down in a move', `${one.toFixed(2)} s`);
  row(
    'a release of 2 sets of 2',
    `${release.toFixed(2)} s, ${(release / one).toFixed(2)} times that`,
  );
  if (release / one > RATIO_MAX) process.exitCode = 1;
}
