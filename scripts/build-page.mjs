// Bundles the page of `ordinal ui`. What few pages need (terminal, editor, charts) is in files of
// its own. All is kept compressed, as it is sent.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from './bundled-packages.mjs';

export async function buildPage(root, folder) {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: {
      main: 'src/tools/dashboard/page/main.tsx',
      style: 'src/tools/dashboard/page/style/style.css',
    },
    outdir: folder,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: ['chrome111', 'firefox115', 'safari16.4'],
    legalComments: 'none',
    logLevel: 'warning',
    write: false,
  });
  mkdirSync(folder, { recursive: true });
  const keep = (name, bytes) => writeFileSync(join(folder, `${name}.gz`), gzipSync(bytes));
  for (const { path, contents } of outputFiles) keep(basename(path), contents);
  for (const name of ['index.html', 'icon.svg']) {
    keep(name, readFileSync(join(root, 'src/tools/dashboard/page', name)));
  }
}
