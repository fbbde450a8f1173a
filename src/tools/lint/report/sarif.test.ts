import { expect, test } from 'vitest';
import { lintObjects } from '../lint-objects.ts';
import type { WrittenFinding } from './report.ts';
import { lintSarif } from './sarif.ts';

const finding = (object: string): WrittenFinding => ({
  rule: 'pvc-deleted',
  severity: 'error',
  object,
  message: 'It is deleted.',
  fix: 'kubectl annotate',
  steps: [],
});

function resultsOf(names: string[], line: number) {
  const { examined } = lintObjects({ current: [] });
  const accepted = [{ ...finding('pvc/[x](y)'), reason: 'A cache.' }];
  const places = [...names, ''].map(() => ({ file: 'db.yaml', line }));
  return JSON.parse(lintSarif({ findings: names.map(finding), accepted, examined }, places)).runs[0]
    .results;
}

test('the fingerprint of a SARIF result depends on neither its line nor the other results', () => {
  const [first, second] = resultsOf(['pvc/a', 'pvc/b'], 1);
  const [moved] = resultsOf(['pvc/b'], 9);
  expect(first.partialFingerprints.primaryLocationLineHash).not.toBe(
    second.partialFingerprints.primaryLocationLineHash,
  );
  expect(moved.partialFingerprints).toEqual(second.partialFingerprints);
});

test('an accepted finding is a SARIF note without commands, and link syntax in names is escaped', () => {
  expect(resultsOf([], 1)).toMatchObject([
    { level: 'note', message: { text: 'pvc/\\[x\\](y): It is deleted.\nAccepted: A cache.' } },
  ]);
});
