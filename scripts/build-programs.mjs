// Builds programs.cjs, the code of the command and of the server. It consists of chunks that
// src/cluster/host/program-chunks.ts reads and compiles one by one, so a program pays only for what
// it uses. Node.js 20 can cache the compiled code of a script but not of an ES module, so each
// chunk is rewritten from a module to a function.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Script } from 'node:vm';
import { init, parse } from 'es-module-lexer';
import { build } from './bundled-packages.mjs';

const ENTRY = 'programs.js';
/** A line of its own, so that the columns of the source map stay right. */
const HEAD = `(function (require, __url, $load, $later) { 'use strict';\n`;
const TAIL = '\n});\n';

/** Returns a text that differs between builds. */
export async function buildPrograms(options, folder) {
  const [{ outputFiles }] = await Promise.all([
    build({
      ...options,
      entryPoints: ['src/cmd/programs.ts'],
      format: 'esm',
      splitting: true,
      sourcemap: 'external',
      legalComments: 'external',
      define: { ...options.define, 'import.meta.url': '__url' },
      write: false,
    }),
    init,
  ]);
  const texts = new Map(outputFiles.map(({ path, text }) => [basename(path), text]));
  const names = [
    ENTRY,
    ...[...texts.keys()].filter((name) => name.endsWith('.js') && name !== ENTRY),
  ];
  const numbers = new Map(names.map((name, number) => [`./${name}`, number]));
  const places = [];
  const sections = [];
  let code = '';
  let offset = 0;
  let line = 0;
  for (const name of names) {
    const text = HEAD + asFunctionBody(texts.get(name), numbers) + TAIL;
    // Throws for a form of import or export that was not rewritten.
    new Script(text, { filename: name });
    places.push([offset, Buffer.byteLength(text), line]);
    sections.push({
      offset: { line: line + 1, column: 0 },
      map: JSON.parse(texts.get(`${name}.map`)),
    });
    code += text;
    offset += Buffer.byteLength(text);
    line += text.split('\n').length - 1;
  }
  const notices = names.map((name) => texts.get(`${name}.LEGAL.txt`)).filter(Boolean);
  const write = (name, text) => writeFileSync(join(folder, name), text);
  write('programs.cjs', code);
  write('programs.json', JSON.stringify(places));
  write('programs.cjs.map', JSON.stringify({ version: 3, sections }));
  write('programs.cjs.LEGAL.txt', notices.join('\n'));
  return createHash('sha256').update(code).digest('hex').slice(0, 16);
}

/**
 * esbuild's chunks have no cycles, and export in one statement at their end. Bindings are copied,
 * so a variable that is exported must not be assigned again.
 */
function asFunctionBody(source, numbers) {
  // esbuild assigns the variables of such a module later, when it is first required.
  if (/\b__esm\(/.test(source)) throw new Error('an ES module must not be loaded with require()');
  let body = '';
  let end = 0;
  for (const { n: path, ss: start, se: next, d: dynamic } of parse(source)[0]) {
    if (path === undefined) throw new Error(`cannot bundle ${source.slice(start, next)}`);
    const statement = source.slice(start, next);
    const target = numbers.get(path) ?? JSON.stringify(path);
    const replacement = dynamic >= 0 ? `$later(${target})` : declarations(statement, target);
    body += source.slice(end, start) + sameLines(replacement, statement);
    end = next;
  }
  const exports = /\bexport\{([\w$,\s]*)\};\s*$/;
  const asReturn = (_all, list) =>
    `return{${list.replaceAll(/([\w$]+)\s+as\s+([\w$]+)/g, '$2:$1')}}`;
  return (body + source.slice(end)).replace(exports, asReturn);
}

function declarations(statement, target) {
  const clause = /^import([^"]*?)(from)?\s*"/.exec(statement)[1].replaceAll(/\s+/g, ' ');
  const [, whole, named] = /^ ?(?:\* ?as )?([\w$]+)?[, ]*(\{.*\})? ?$/.exec(clause);
  const patterns = [whole, named?.replaceAll(' as ', ':')].filter(Boolean);
  if (patterns.length === 0) return `$load(${target})`;
  return `const ${patterns.map((pattern) => `${pattern}=$load(${target})`).join(',')}`;
}

/** Pads a replacement, so that the code after it keeps its position. */
function sameLines(replacement, original) {
  const lines = original.split('\n');
  if (lines.length === 1) return replacement.padEnd(original.length);
  return replacement + '\n'.repeat(lines.length - 1) + ' '.repeat(lines.at(-1).length);
}
