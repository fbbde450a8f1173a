import { expect, test } from 'vitest';
import { parseYaml } from '../core/api/meta/parse-yaml.ts';
import { lintObjects } from '../tools/lint/lint-objects.ts';
import { set } from '../tools/lint/manifests.fixture.ts';
import { writeFindings } from '../tools/lint/render/write-findings.ts';
import { withAcceptEntries } from '../tools/lint/report/entries.ts';
import { acceptancesOf } from './acceptances.ts';

const read = (entry = '[]') => acceptancesOf(parseYaml(entry).value, '.ordinal.yaml').accepted;

/** The entry that the report prints for the open finding of major-version. */
function printedEntry(images: readonly string[], entry?: string) {
  const [previous, current = []] = images.map((image) => [set('db', { container: { image } })]);
  const result = lintObjects({ previous, current }, read(entry));
  const { findings } = withAcceptEntries(writeFindings(result, {}), '.ordinal.yaml');
  return findings.find(({ rule }) => rule === 'major-version')?.accept;
}

test.each([
  ['a later change of the version', ['mongo:6.0', 'mongo:7.0'], ['mongo:7.0', 'mongo:4.4']],
  ['an error after a warning', ['mysql:8.0.33', 'mysql:8.0.30'], ['mysql:8.0.33', 'mysql:5.7']],
])('the printed accept entry suppresses its own finding, but not %s', (_, images, others) => {
  const entry = printedEntry(images);
  expect(entry).toContain(`from: "${images[0]}"`);
  expect(printedEntry(images, entry)).toBeUndefined();
  expect(printedEntry(others, entry)).toBeDefined();
});

test.each([
  ['{ rule: no-backup, severity: low, reason: r }', 'a severity other than warning'],
  ['{ rule: pvc-deleted, from: a, reason: r }', 'only for not-examined and major-version'],
])('the invalid accept entry %s is refused', (entry, message) => {
  expect(() => read(entry)).toThrow(message);
});
