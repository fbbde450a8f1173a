import { expect, test } from 'vitest';
import { annotated, linesOf, unplaced } from '../manifests.fixture.ts';

const found = linesOf('crd-deleted');
const crd = unplaced('apiextensions.k8s.io/v1 CustomResourceDefinition', 'stores.example.com');

test('a CRD is deleted when it leaves the templates, also for crds/', () => {
  expect(found({ previous: [crd], current: [] })).toMatch(/^error: .*annotate .*policy=keep/);
  expect(found({ previous: [crd], current: [], crds: [crd] })).toMatch(/^error: .*moves to crds/);
});

test('Helm leaves a CRD of crds/, and one that is kept', () => {
  expect(found({ previous: [], previousCrds: [crd], current: [] })).toBe('');
  const kept = annotated(crd, { 'helm.sh/resource-policy': 'keep' });
  expect(found({ previous: [kept], current: [] })).toBe('');
});
