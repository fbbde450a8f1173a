import { expect, test } from 'vitest';
import { annotated, claim, linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('pvc-deleted-on-uninstall');

test('Helm deletes the PVCs of a release, unless they are kept', () => {
  expect(found({ current: [claim('db')] })).toMatch(/^warning: /);
  expect(
    found({ current: [annotated(claim('db'), { 'helm.sh/resource-policy': 'keep' }), set('db')] }),
  ).toBe('');
  expect(found({ current: [claim('db')], release: undefined })).toBe('');
});
