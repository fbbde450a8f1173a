import { expect, test } from 'vitest';
import { CLAIM, linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('version-in-immutable-field');

test('a chart version in the labels of a claim template gets a warning', () => {
  const labelled = (labels: object) => [
    set('db', {
      spec: { volumeClaimTemplates: [{ metadata: { name: 'data', labels }, spec: CLAIM }] },
    }),
  ];
  expect(found({ current: labelled({ 'helm.sh/chart': 'db-1.2.0' }) })).toMatch(/^warning: /);
  expect(found({ current: labelled({ chart: 'db' }) })).toBe('');
});
