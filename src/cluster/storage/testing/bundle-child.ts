// For tests: bundles the script of a child process, so that it starts without the delay of tsx.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

/** Bundles `testing/<name>.ts`; returns the path of a program for node. */
export async function bundleChild(name: string): Promise<string> {
  // Write the bundle below node_modules, where it can resolve packages and other tools ignore it.
  const outfile = new URL(`../../../../node_modules/.cache/ordinal/${name}.mjs`, import.meta.url);
  await build({
    entryPoints: [fileURLToPath(new URL(`${name}.ts`, import.meta.url))],
    outfile: fileURLToPath(outfile),
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  });
  return fileURLToPath(outfile);
}
