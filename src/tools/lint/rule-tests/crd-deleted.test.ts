import { expect, test } from 'vitest';
import { annotated, linesOf, clusterScopedObject } from '../manifests.fixture.ts';

const found = linesOf('crd-deleted');
const crd = clusterScopedObject(
  'apiextensions.k8s.io/v1 CustomResourceDefinition',
  'stores.example.com',
);

test('a CRD that is removed from the templates is an error, even if it moves to crds/', () => {
  expect(found({ previous: [crd], current: [] })).toMatch(/^error: .*annotate .*policy=keep/);
  expect(found({ previous: [crd], current: [], crds: [crd] })).toMatch(/^error: .*moves to crds/);
});

test('removing a CRD of crds/, or one with the keep annotation, gives no finding', () => {
  expect(found({ previous: [], previousCrds: [crd], current: [] })).toBe('');
  const kept = annotated(crd, { 'helm.sh/resource-policy': 'keep' });
  expect(found({ previous: [kept], current: [] })).toBe('');
});
