import { expect, test } from 'vitest';
import { annotated, claim, linesOf, set, clusterScopedObject } from '../manifests.fixture.ts';

const namespace = clusterScopedObject('v1 Namespace', 'shop');

test.each(['db', undefined])(
  'deleting a Namespace also deletes PVCs with the keep annotation (release %s)',
  (release) => {
    const staying = [set('db'), annotated(claim('files'), { 'helm.sh/resource-policy': 'keep' })];
    const renders = { previous: [namespace, ...staying], current: staying, release };
    expect(linesOf('namespace-deleted')(renders)).toMatch(/^error: .*annotate namespace\/shop/);
    expect(
      linesOf('pvc-deleted')(renders).match(/^error: .*deletes namespace\/shop/gm),
    ).toHaveLength(2);
  },
);

test('a chart that drops its Namespace in each upgrade gets a warning when it is linted alone', () => {
  expect(linesOf('namespace-deleted')({ current: [namespace], upgraded: [] })).toMatch(
    /^warning: This happens in each upgrade.*not for an upgrade/,
  );
});
