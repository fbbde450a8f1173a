// Bundles the page of `ordinal ui`. What few pages need (terminal, editor, charts) is in files of
// its own. All is kept compressed, as it is sent, with the licences of what is in it.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

export async function buildPage(root, folder) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: {
      main: 'src/dashboard/page/main.tsx',
      style: 'src/dashboard/page/style/style.css',
    },
    outdir: folder,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: ['chrome111', 'firefox115', 'safari16.4'],
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
    write: false,
  });
  mkdirSync(folder, { recursive: true });
  const keep = (name, bytes) => writeFileSync(join(folder, `${name}.gz`), gzipSync(bytes));
  for (const { path, contents } of outputFiles) keep(basename(path), contents);
  for (const name of ['index.html', 'icon.svg']) {
    keep(name, readFileSync(join(root, 'src/dashboard/page', name)));
  }
  writeFileSync(join(folder, 'LICENSES.txt'), licences(root, Object.keys(metafile.inputs)));
}

/** Throws for a package that has none. */
export function licences(root, inputs) {
  const folders = inputs.flatMap(
    (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
  );
  const texts = [...new Set(folders)]
    .toSorted((a, b) => a.localeCompare(b))
    .map((folder) => {
      const names = readdirSync(join(root, folder));
      // Some packages have their licence at the end of their README.
      const hasLicence = (name) =>
        /Permission is hereby granted/.test(readFileSync(join(root, folder, name), 'utf8'));
      const file =
        names.find((name) => /^licen[cs]e/i.test(name)) ??
        names.find((name) => /^readme/i.test(name) && hasLicence(name));
      if (!file) throw new Error(`${folder} has no licence to pass on`);
      const name = folder.split('node_modules/').at(-1);
      return `${name}\n\n${readFileSync(join(root, folder, file), 'utf8').trim()}\n`;
    });
  return texts.join(`\n${'-'.repeat(80)}\n\n`);
}
