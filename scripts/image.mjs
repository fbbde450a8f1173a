// `npm run image`: the container image of the command, without a container engine.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { writeProgramImage } from 'ordinalset';

const project = join(dirname(fileURLToPath(import.meta.url)), '..');
const { version } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'));
const { values } = parseArgs({
  options: {
    output: { type: 'string', default: 'ordinal-image.tar' },
    tag: { type: 'string', default: `ordinal:${version}` },
  },
});

const HOME = '/usr/lib/ordinal';
const bundles = readdirSync(join(project, 'dist')).filter((file) => /\.(cjs|txt|json)$/.test(file));
const paths = [
  'bin/ordinal.js',
  'bin/package.json',
  'package.json',
  'LICENSE',
  'NOTICE',
  'node_modules/undici',
  ...bundles.map((file) => `dist/${file}`),
];
const files = Object.fromEntries(paths.map((path) => [`${HOME}/${path}`, join(project, path)]));
const bytes = writeProgramImage({ ...values, files, main: `${HOME}/bin/ordinal.js`, version });
console.log(`${values.output}: ${values.tag}, ${(bytes / 1e6).toFixed(0)} MB`);
