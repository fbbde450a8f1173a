// Writes the two programs of the real cluster's storage into its directory: bundle.mjs DIR.
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { bundleProgram } from '../../../scripts/bundle-program.mjs';

for (const program of ['storage-controller.ts', 'csi-node-plugin.ts']) {
  const bundle = await bundleProgram(`test/real/storage/${program}`);
  copyFileSync(bundle, join(process.argv[2], program.replace(/ts$/, 'mjs')));
  rmSync(bundle);
}
