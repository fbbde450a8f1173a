// Rules of Argo CD that need no program. test/third-party/argo-cd/rendering.test.ts checks them
// against it.
import { expect, test } from 'vitest';
import { nameOf, type JsonObject } from '../../../../core/api/meta/object.ts';
import { argo } from '../repositories.fixture.ts';
import { withEnvironment } from './argo-environment.ts';
import { generatedApplication, mergedTemplate } from './argo-generated-application.ts';
import { manifestsInFile } from './argo-manifests.ts';
import type { ArgoSource } from './argo-source.ts';
import { namedTool, withoutEmptyOptions } from './argo-tool-options.ts';

const sourceWith = (fields: JsonObject) =>
  ({ fields, application: argo('db', {}) }) as unknown as ArgoSource;

test('unknown environment variables expand to nothing, and ARGOCD_APP_REVISION is left unexpanded', () => {
  const text = '${ARGOCD_APP_NAMESPACE}/$HOME/$$HOME/$1a/$ARGOCD_APP_REVISION';
  expect(withEnvironment(text, sourceWith({}))).toBe('shop//$HOME/a/$ARGOCD_APP_REVISION');
});

test('empty options do not select a tool, and options for both helm and directory are refused', () => {
  const fields = { directory: { recurse: false }, helm: { releaseName: 'db' } };
  expect(namedTool(sourceWith(withoutEmptyOptions(fields)))).toBe('helm');
  expect(() => namedTool(sourceWith(fields))).toThrow('both helm and directory');
});

test('a file is ignored only if it is YAML that does not look like a manifest', () => {
  const manifest = '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}}';
  expect(manifestsInFile(`---\n${manifest}`, 'a.yaml').map(nameOf)).toEqual(['db']);
  expect(manifestsInFile('apiVersion: [', 'a.yaml')).toEqual([]);
  expect(() => manifestsInFile(`${manifest}\n---\na: b`, 'a.yaml')).toThrow('without a kind');
  expect(() => manifestsInFile('{"name": "db"}', 'package.json')).toThrow('without a kind');
});

test('empty fields in the template of a generator override nothing', () => {
  const ofSet = { project: 'shop', source: { path: 'db' }, automated: { prune: true } };
  const own = { project: '', source: { path: 'wiki' }, automated: { prune: false } };
  expect(mergedTemplate(own, ofSet)).toEqual({ ...ofSet, source: { path: 'wiki' } });
});

test('a templatePatch adds finalizers to the default one, and removes a field that is set to null', () => {
  const template = { metadata: { name: 'db' }, spec: { syncPolicy: { automated: {} } } };
  const patch = '---\nmetadata: {finalizers: [own]}\nspec: {syncPolicy: {automated: null}}';
  const set = { apiVersion: 'argoproj.io/v1alpha1', kind: 'ApplicationSet', metadata: {} };
  const application = generatedApplication({ template, patch }, set);
  expect(application.metadata.finalizers).toEqual([
    'own',
    'resources-finalizer.argocd.argoproj.io',
  ]);
  expect(application).toHaveProperty('spec', { syncPolicy: {} });
});
