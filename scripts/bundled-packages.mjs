// Records the packages whose code the bundles contain, because their licences must go with them.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build as bundle } from 'esbuild';

const PACKAGE_FOLDER = /^.*node_modules\/(@[^/]+\/)?[^/]+/;
/** Its CommonJS build would bring all of @smithy/core with it. */
const AS_MODULES = { '@smithy/signature-v4': '@smithy/signature-v4/dist-es/index.js' };
const folders = new Set();

/** The `build` of esbuild. Every bundle that is distributed must be made with this one. */
export async function build(options) {
  const result = await bundle({
    ...options,
    alias: { ...AS_MODULES, ...options.alias },
    metafile: true,
  });
  for (const { inputs } of Object.values(result.metafile.outputs)) {
    for (const [path, { bytesInOutput }] of Object.entries(inputs)) {
      const folder = PACKAGE_FOLDER.exec(path)?.[0];
      if (folder && bytesInOutput > 0) folders.add(join(options.absWorkingDir, folder));
    }
  }
  return result;
}

/** The text of LICENSES.txt, for all bundles so far. Throws for a package that has no licence. */
export function licences() {
  const sections = [...new Set([...folders].map(sectionOf))];
  return sections.toSorted((a, b) => (a < b ? -1 : 1)).join(`\n${'-'.repeat(80)}\n\n`);
}

function sectionOf(folder) {
  const read = (name) => readFileSync(join(folder, name), 'utf8').trim();
  const textsOf = (pattern) =>
    readdirSync(folder)
      .filter((name) => pattern.test(name))
      .map(read);
  const { name, version, license, author } = JSON.parse(read('package.json'));
  const texts = textsOf(/^(licen[cs]e|copying)/i);
  // Some packages have their licence at the end of their README.
  if (texts.length === 0)
    texts.push(...textsOf(/^readme/i).filter((text) => /Permission is hereby granted/.test(text)));
  // This licence names no copyright holder, so our own copy of it serves.
  if (texts.length === 0 && license === 'Apache-2.0' && author)
    texts.push(`By ${author.name ?? author}, under the Apache License, Version 2.0 (see LICENSE).`);
  if (texts.length === 0) throw new Error(`${folder} has no licence to pass on`);
  return `${[`Package: ${name}@${version}`, ...texts, ...textsOf(/^notice/i)].join('\n\n')}\n`;
}
