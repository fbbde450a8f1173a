// Runs in Stryker's copy of the checkout, and bundles the named tests with the mutated code. They
// are loaded anew for each mutation, which would take seconds for hundreds of single modules.
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const SETUP = 'test/support/seed-properties';

/** A module finds its neighbours, such as a test's data, from its place among the sources. */
const ownPlace = {
  name: 'own-place',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8')
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href))
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path))),
    }));
  },
};

await build({
  entryPoints: [`${SETUP}.ts`, ...process.argv.slice(2)],
  outdir: 'bundled-tests',
  outbase: '.',
  bundle: true,
  splitting: true,
  packages: 'external',
  format: 'esm',
  platform: 'node',
  target: 'node20',
  logLevel: 'error',
  plugins: [ownPlace],
});

const test = {
  include: ['bundled-tests/**/*.test.js'],
  setupFiles: [`bundled-tests/${SETUP}.js`],
  testTimeout: 120_000,
  isolate: false,
  cache: false,
  experimental: { viteModuleRunner: false, nodeLoader: false },
};
writeFileSync('bundled-tests/vitest.config.mjs', `export default ${JSON.stringify({ test })};\n`);
