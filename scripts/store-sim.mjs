// `npm run sim:store`: a random writer on a model of a disk that is full, fails or loses power
// (src/cluster/storage/testing/random-writer.ts).
//   npm run sim:store -- SEED
//   npm run sim:store -- --seeds N [--from SEED] [--system linux|darwin|win32]
import { rmSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { bundleProgram } from './bundle-program.mjs';

const modelFiles = fileURLToPath(
  new URL('../src/cluster/storage/testing/model-files.ts', import.meta.url),
);
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    from: { type: 'string', default: '1' },
    system: { type: 'string', default: 'linux' },
  },
});

if (!['linux', 'darwin', 'win32'].includes(options.system)) {
  throw new Error('--system must be linux, darwin or win32');
}

/** The store as it is, but for its disk; nobody else wants its directory. */
const onModelDisk = {
  name: 'model-disk',
  setup(bundler) {
    bundler.initialOptions.define = { 'process.platform': JSON.stringify(options.system) };
    bundler.onResolve({ filter: /^node:fs(\/promises)?$/ }, () => ({
      path: modelFiles,
    }));
    bundler.onResolve({ filter: /directory-lock\.ts$/ }, () => ({
      path: 'lock',
      namespace: 'model',
    }));
    bundler.onLoad({ filter: /.*/, namespace: 'model' }, () => ({
      contents: 'export const lockDirectory = () => ({ release() {} });',
    }));
  },
};

const file = await bundleProgram('src/cluster/storage/testing/random-writer.ts', [onModelDisk]);
try {
  const { simulateWithSeed } = await import(pathToFileURL(file).href);
  const first = Number(positionals[0] ?? options.from);
  const count = Number(options.seeds ?? 1);
  let failed = 0;
  for (let seed = first; seed < first + count; seed++) {
    const violation = await simulateWithSeed(seed);
    if (violation === undefined) continue;
    failed++;
    process.stdout.write(`seed ${seed} FAILED: ${violation}\n`);
  }
  process.stdout.write(`${count} seeds from ${first}: ${failed} failed\n`);
  process.exitCode = failed > 0 ? 1 : 0;
} finally {
  rmSync(file, { force: true });
}
