// Prints the lock file of the packages that users get, for the scanner that writes the SBOM. It
// would leave out those in the bundles, because they are development dependencies.
import { readFileSync } from 'node:fs';

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
const lock = JSON.parse(read('package-lock.json'));
const bundled = new Set(read('dist/LICENSES.txt').match(/(?<=^Package: ).+/gm));

const shipped = Object.entries(lock.packages).flatMap(([place, { dev, ...entry }]) => {
  const name = place.split('node_modules/').at(-1);
  return !dev || bundled.has(`${name}@${entry.version}`) ? [[place, entry]] : [];
});
const packages = Object.fromEntries(shipped);
process.stdout.write(`${JSON.stringify({ ...lock, packages }, null, 2)}\n`);
