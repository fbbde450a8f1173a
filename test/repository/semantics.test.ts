// The rules of docs/semantics and the tests that prove them, held together by rule ids in titles.
// `npm run proofs` runs this file, which then also writes an index of the proofs that Git ignores.
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { at, projectFiles, sourceFiles } from '../support/source-files.ts';

const FOLDER = 'docs/semantics/';
const INDEX = 'proofs.md';

interface Rule {
  /** `SS-332`. */
  readonly id: string;
  /** Says what is missing: `Open: …`. */
  readonly open: boolean;
}

interface RuleDocument {
  readonly path: string;
  /** `SS`: what its ids begin with. */
  readonly prefix: string;
  readonly rules: readonly Rule[];
}

/** A bullet `- **SS-101** text`, then a line `Open: …` where nobody proves it yet. */
const BULLET = /^- \*\*([A-Z]+-\d+)\*\*/;

function readRules(path: string): RuleDocument {
  const blocks = readFileSync(at(path), 'utf8').split(/\n(?=- \*\*|#)/);
  const rules = blocks.flatMap((block): Rule[] => {
    const id = BULLET.exec(block)?.[1];
    if (id === undefined) return [];
    return [{ id, open: /^ {2}Open: .+/m.test(block) }];
  });
  return { path, prefix: rules[0]?.id.split('-')[0] ?? '', rules };
}

/** At the start of a string literal: one id, a list of ids, or a range (first … last). */
const CITATION = /(?<=['"`])[A-Z]+-\d+(?:(?:, | … )[A-Z]+-\d+)*(?=[:'"`])/g;

interface Citation {
  readonly path: string;
  /** Ids, a list of ids, or a range as the title has it. */
  readonly text: string;
}

const citations: readonly Citation[] = sourceFiles()
  .filter(({ path }) => path.endsWith('.test.ts'))
  .flatMap(({ path, lines }) =>
    lines
      .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
      .flatMap((line) => Array.from(line.matchAll(CITATION), ([text]) => ({ path, text }))),
  );

/** The ids of a citation. A range stands for the ids of the document between its ends. */
function expand(text: string, known: readonly string[]): string[] {
  return text.split(', ').flatMap((part) => {
    const [first = '', last] = part.split(' … ');
    if (last === undefined) return [first];
    const between = known.slice(known.indexOf(first), known.indexOf(last) + 1);
    return known.includes(first) && between.length > 0 ? between : [first, last];
  });
}

const documents = projectFiles()
  .filter((path) => path.startsWith(FOLDER) && path.endsWith('.md'))
  .map(readRules);
const prefixes = documents.map(({ prefix }) => prefix);
const known = documents.flatMap(({ rules }) => rules.map(({ id }) => id));

/** The tests that cite a rule, in the order of their paths. */
const proofs = new Map(known.map((id) => [id, new Set<string>()]));
for (const { path, text } of citations.toSorted((a, b) => (a.path < b.path ? -1 : 1))) {
  for (const id of expand(text, known)) proofs.get(id)?.add(path);
}

describe.each(documents)('$path', ({ prefix, rules }) => {
  test('all rule IDs have the same prefix, and are unique and in ascending order', () => {
    const numbers = rules.map(({ id }) => Number(id.slice(prefix.length + 1)));
    expect(rules.length).toBeGreaterThan(10);
    expect(rules.filter(({ id }) => !id.startsWith(`${prefix}-`))).toEqual([]);
    expect(numbers.filter((number, index) => number <= (numbers[index - 1] ?? 0))).toEqual([]);
  });

  test('every rule is cited in a test title, or is marked as open', () => {
    const unproven = rules.filter(({ id, open }) => !open && proofs.get(id)?.size === 0);
    expect(unproven.map(({ id }) => id)).toEqual([]);
  });
});

function indexText(): string {
  const parts = documents.map(({ path, rules }) => {
    const name = path.slice(FOLDER.length);
    const lines = rules.map(({ id }) => `- ${id}: ${linksOf(id)}`);
    return [`## [${name}](${path})`, '', ...lines].join('\n');
  });
  return `# Rules and the tests that prove them\n\n${INTRODUCTION}\n\n${parts.join('\n\n')}\n`;
}

const INTRODUCTION =
  '`npm run proofs` generates this page from the titles of the tests, which begin with the IDs ' +
  'of the rules that they prove.';

function linksOf(id: string): string {
  const links = Array.from(proofs.get(id) ?? [], (path) => {
    const name = path.replace(/^(src|test)\//, '').replace(/\.test\.ts$/, '');
    return `[${name}](${path})`;
  });
  return links.length > 0 ? links.join(', ') : 'open';
}

if (process.env['npm_lifecycle_event'] === 'proofs') writeFileSync(at(INDEX), indexText());

test('titles cite only rules that are written down', () => {
  const unknown = citations.flatMap(({ path, text }) =>
    expand(text, known)
      .filter((id) => prefixes.includes(id.split('-')[0] ?? '') && !known.includes(id))
      .map((id) => `${path}: ${id}`),
  );
  expect(unknown).toEqual([]);
});
