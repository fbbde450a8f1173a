// `ordinal operator new`: a project to start from, made of examples/new-operator.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import manifest from '../../../package.json' with { type: 'json' };
import { archiveOf, filesOf } from '../../cluster/host/image/file-archive.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { writeNewFolder } from './new-folder.ts';

export interface NewOperatorOptions {
  readonly group: string;
  readonly dir?: string;
}

/** The root of the package, which is the parent of the bundle's folder. */
const PACKAGE = fileURLToPath(new URL('..', import.meta.url));
const TEMPLATE = join(PACKAGE, 'examples/new-operator');
const ARCHIVE = `vendor/${manifest.name}-${manifest.version}.tgz`;
const code = 'ORD_OPERATOR';

const json = (value: object) => `${JSON.stringify(value, undefined, 2)}\n`;

/** The result lists the next steps. Throws OrdinalError `ORD_OPERATOR`. */
export function newOperator(given: string, { group, dir }: NewOperatorOptions): string {
  const names = namesOf(given);
  if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)+$/.test(group)) {
    throw new OrdinalError(code, `${group} is not a valid API group`, {
      action: 'use a domain that you own',
    });
  }
  const words = { ...names, 'example.com': group };
  const renamed = (text: string) =>
    text.replaceAll(new RegExp(Object.keys(words).join('|'), 'g'), (found) =>
      String(words[found as keyof typeof words]),
    );
  const sources = readdirSync(join(TEMPLATE, 'src')).map((file) => `src/${file}`);
  const copies = [...sources, 'README.md', 'Dockerfile', 'sample.yaml'].map(
    (path) => [path, renamed(readFileSync(join(TEMPLATE, path), 'utf8'))] as const,
  );
  const folder = dir ?? names['sample-operator'];
  const files = { ...Object.fromEntries(copies), ...settings(names['sample-operator']) };
  writeNewFolder(folder, files, { code, action: 'specify another directory with --dir' });
  mkdirSync(join(folder, 'vendor'));
  writeFileSync(join(folder, ARCHIVE), packed());
  return `cd ${quoteForUserShell(folder)} && npm install && npm test\n`;
}

/** Packs this package, so that the project uses exactly this version even if no registry has it. */
function packed(): Buffer {
  // Drop `bundleDependencies`, because the archive has no node_modules and npm would not install
  // dependencies that are declared as bundled.
  const { scripts: _, devDependencies: __, bundleDependencies: ___, ...built } = manifest;
  const parts = ['bin', 'container', 'dist', 'examples', 'LICENSE', 'NOTICE'];
  const files = parts.flatMap((part) => filesOf(`package/${part}`, join(PACKAGE, part)));
  const own = { name: 'package/package.json', mode: 0o644, content: Buffer.from(json(built)) };
  return gzipSync(
    archiveOf([own, ...files.filter(({ name }) => !/\.map$|node_modules/.test(name))]),
  );
}

/** Maps the names in the template to those of the new operator, the longest first. */
function namesOf(given: string) {
  const dashed = given.replaceAll(/(?<=[a-z0-9])(?=[A-Z])/g, '-').toLowerCase();
  const base = dashed.replace(/-operator$/, '');
  if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(base) || base.length > 40) {
    throw new OrdinalError(code, `${JSON.stringify(given)} is not a valid name for a kind`, {
      action: 'use up to 40 letters, digits and dashes, such as message-queue',
    });
  }
  const capital = base.replaceAll(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase());
  const singular = capital.toLowerCase();
  const plural = singular.replace(/(?<=[^aeiou])y$/, 'ie').replace(/(?<=[sxz]|[cs]h)$/, 'e');
  return { 'sample-operator': `${base}-operator`, samples: `${plural}s`, SampleKind: capital };
}

/**
 * Generates the project's configuration files, such as package.json. They are not in the template
 * folder, because there they would affect Ordinal's own package.
 */
function settings(name: string): Record<string, string> {
  const { typescript, '@types/node': types } = manifest.devDependencies;
  return {
    'package.json': json({
      name,
      version: '0.1.0',
      private: true,
      type: 'module',
      scripts: {
        build: 'tsc',
        start: 'tsc && node dist/main.js',
        test: 'tsc && node --test dist/operator.test.js',
      },
      dependencies: { [manifest.name]: `file:${ARCHIVE}` },
      devDependencies: { '@types/node': types, typescript },
    }),
    'tsconfig.json': json({
      compilerOptions: {
        target: 'es2023',
        module: 'nodenext',
        types: ['node'],
        strict: true,
        rewriteRelativeImportExtensions: true,
        rootDir: 'src',
        outDir: 'dist',
      },
      include: ['src'],
    }),
    '.gitignore': 'node_modules\ndist\nimage.tar\n',
    '.dockerignore': 'node_modules\ndist\nimage.tar\n',
  };
}
