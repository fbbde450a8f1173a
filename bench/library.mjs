// What a test waits for: that the library is loaded, the first control plane of a process, and each
// further one. Run by bench.mjs; alone: `node bench/library.mjs`.
import { spawnSync } from 'node:child_process';
import { median, row } from './support/measures.mjs';

const ROUNDS = 9;

/** In a process of its own, as each round of a test runner is. */
const program = `
  const times = [performance.now()];
  const { startControlPlane } = await import(${JSON.stringify(new URL('../dist/testing.js', import.meta.url))});
  times.push(performance.now());
  for (let count = 0; count < 2; count++) {
    const plane = await startControlPlane();
    times.push(performance.now());
    await plane.stop();
    if (count === 0) times.push(performance.now());
  }
  console.log(JSON.stringify([times[1] - times[0], times[2] - times[1], times[4] - times[3]]));
`;

const rounds = Array.from({ length: ROUNDS }, () => {
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
  });
  return JSON.parse(stdout);
});
for (const [index, name] of ['load the library', 'first plane', 'each further plane'].entries()) {
  row(
    `startControlPlane(): ${name}`,
    `${median(rounds.map((times) => times[index])).toFixed(0)} ms`,
  );
}
