// The store alone, without an API server: `node store-writes.mjs DIRECTORY` prints how many values
// as large as a stored pod it writes in a second, from so many writers as there are clients.
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const WRITERS = 32;
const COUNT = 20_000;
const VALUE = Buffer.alloc(3000, 'x');
const directory = process.argv[2];
const outfile = join(directory, 'disk-store.mjs');
const source = fileURLToPath(new URL('../../src/cluster/storage/disk-store.ts', import.meta.url));
await build({ entryPoints: [source], outfile, bundle: true, platform: 'node', format: 'esm' });
const { createDiskStore } = await import(pathToFileURL(outfile).href);
const store = createDiskStore({ directory: join(directory, 'store') });
await store.start();
const startMs = performance.now();
let next = 0;
const write = async () => {
  while (next < COUNT) await store.put(`pods/default/pod-${next++}`, () => Buffer.from(VALUE));
};
await Promise.all(Array.from({ length: WRITERS }, write));
process.stdout.write(`${(COUNT * 1000) / (performance.now() - startMs)}\n`);
await store.stop();
