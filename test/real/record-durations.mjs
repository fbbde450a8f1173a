// Updates the durations that balance the shards: node test/real/record-durations.mjs LOG...
// A log is the output of `npm run test:real`, or of a stage of .ci/run, on the real cluster.
import { readFileSync, writeFileSync } from 'node:fs';

const FILE = new URL('../scenarios/durations.json', import.meta.url);
const PASSED = /✓ .* > ([\w-]+) \(\w+\) (\d+)ms/g;

const logs = process.argv.slice(2).map((path) => readFileSync(path, 'utf8'));
const measured = Array.from(logs.join('\n').matchAll(PASSED), ([, name, ms]) => [
  name,
  Math.ceil(Number(ms) / 1000),
]);
if (measured.length === 0) {
  console.error('Name at least one log in which a scenario has passed.');
  process.exit(2);
}
const durations = { ...JSON.parse(readFileSync(FILE, 'utf8')), ...Object.fromEntries(measured) };
writeFileSync(FILE, `${JSON.stringify(durations, Object.keys(durations).sort(), 2)}\n`);
console.log(`Recorded ${measured.length} durations.`);
