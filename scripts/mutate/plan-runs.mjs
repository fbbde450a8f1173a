// Turns the arguments of `npm run mutate` into runs of Stryker, one for each list of tests.
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

const isTest = (path) => path.endsWith('.test.ts');
const ownTestOf = (file) => file.replace(/ts$/, 'test.ts');

/** The paths of the result are relative to `root`. */
export function planRuns(args, { root, cwd }) {
  if (args.length === 0)
    throw new Error('name a file, as in `npm run mutate -- FILE[:FROM-TO]...`');
  const runs = new Map();
  for (const argument of args) {
    const [, name, lines = ''] = /^(.*?)(:\d+-\d+)?$/s.exec(argument);
    const file = relative(root, resolve(cwd, name));
    if (!statSync(join(root, file), { throwIfNoEntry: false })?.isFile())
      throw new Error(`there is no file ${name}`);
    if (!/^(src|operators)\/.*\.ts$/.test(file) || isTest(file))
      throw new Error(`${name} is not product code; name a .ts file in src/ or operators/`);
    const tests = testsBeside(file, root);
    if (tests.length === 0)
      throw new Error(`${name} has no tests beside it; write ${ownTestOf(file)}`);
    const { targets = [] } = runs.get(tests.join()) ?? {};
    runs.set(tests.join(), { targets: [...targets, file + lines], tests });
  }
  return [...runs.values()];
}

/** The file's own test or, if it has none, the tests in its folder and below it. */
function testsBeside(file, root) {
  const folder = dirname(file);
  const all = readdirSync(join(root, folder), { recursive: true })
    .filter(isTest)
    .map((test) => join(folder, test));
  return all.includes(ownTestOf(file)) ? [ownTestOf(file)] : all.toSorted();
}
