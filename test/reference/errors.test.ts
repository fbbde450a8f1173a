// Checks the table of error codes against the source, and generates the error reference from it.
import { expect, test } from 'vitest';
import { ERRORS_BY_TOPIC } from '../../src/core/base/error-codes.ts';
import { OrdinalError as InternalError } from '../../src/core/base/errors.ts';
import { OrdinalError } from '../../src/core/base/public-error.ts';
import { sourceFiles } from '../support/source-files.ts';
import { code, escaped, expectPage, table } from './markdown.ts';

const INTRODUCTION = `When a command fails, it prints what failed, the next step in parentheses, and
an error code in brackets. In a terminal, the next step is on lines of its own, after \`hint:\`.
Codes are stable, so scripts can rely on them; the wording of messages
can change. The library throws an \`OrdinalError\` with the same \`code\`, and the next step in
\`action\`. A request that the API server rejects throws a \`StatusError\` instead, which has the HTTP
status and reason that Kubernetes uses.

To start from a symptom, see [Troubleshooting](../troubleshooting.md).`;

const listed = Object.values(ERRORS_BY_TOPIC).flatMap((errors) => Object.keys(errors));

const used = new Set(
  sourceFiles()
    .filter(({ path, isTest }) => /^(src|operators|bin)\//.test(path) && !isTest)
    .filter(({ path }) => path !== 'src/core/base/error-codes.ts')
    .flatMap(({ text }) => text.match(/(?<=')ORD_[A-Z0-9_]+(?=')/g) ?? []),
);

test('every error code in the source is in the table', () => {
  expect([...used].filter((name) => !listed.includes(name))).toEqual([]);
});

test('every error code in the table is used, and is listed once', () => {
  expect(listed.filter((name) => !used.has(name))).toEqual([]);
  expect(listed.filter((name, index) => listed.indexOf(name) !== index)).toEqual([]);
});

test('programs can subclass the exported OrdinalError with their own error codes', () => {
  class QuotaError extends OrdinalError {
    constructor() {
      super('MY_QUOTA', 'the quota is exceeded', { action: 'raise it' });
    }
  }
  const errors: unknown[] = [new QuotaError(), new InternalError('ORD_TIMEOUT', 'timed out')];
  const matches = errors.map((error) => error instanceof OrdinalError && error.code === 'MY_QUOTA');
  expect(matches).toEqual([true, false]);
  expect(errors[1]).toBeInstanceOf(OrdinalError);
});

test('the error reference is up to date', async () => {
  const sections = Object.entries(ERRORS_BY_TOPIC).flatMap(([topic, errors]) => {
    const rows = Object.entries<{ cause: string; remedy: string }>(errors).map(
      ([name, { cause, remedy }]) => [code(name), escaped(cause), escaped(remedy)],
    );
    return [`## ${topic}`, table(['Code', 'Cause', 'Remedy'], rows)];
  });
  await expectPage('docs/reference/errors.md', ['# Error codes', INTRODUCTION, ...sections]);
});
