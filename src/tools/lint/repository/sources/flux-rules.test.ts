// Rules that were observed with the real controllers of Flux.
import { expect, test, type TestContext } from 'vitest';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { jsonValueAt } from '../fields.ts';
import {
  chartAt,
  fluxFolder,
  helmRelease,
  pvc,
  createRepositoryFixture,
  type Contents,
} from '../repositories.fixture.ts';
import { mergedImages } from './flux-patches.ts';

async function rendered(context: TestContext, files: Contents) {
  const { revisions } = await createRepositoryFixture(context, files).lint({ since: 'HEAD' });
  return (name: string) =>
    revisions.current.find((application) => application.name.endsWith(`/${name}`));
}

test('an images entry of a Kustomization overrides only the fields that it sets', () => {
  const own = [{ name: 'db', newName: 'mirror/db', digest: 'sha256:a' }];
  expect(mergedImages(own, [{ name: 'db', newTag: '2' }])).toEqual([
    { name: 'db', newName: 'mirror/db', newTag: '2' },
  ]);
  expect(mergedImages(own, [{ name: 'db', newName: 'b' }])).toEqual([{ ...own[0], newName: 'b' }]);
});

test('a folder is built, or refused, as by kustomize-controller', async (context) => {
  const variables = (substitute: object) => ({ postBuild: { substitute } });
  const rename = {
    patch: JSON.stringify(pvc('new')),
    target: {},
    options: { allowNameChange: true },
  };
  const find = await rendered(context, {
    'sync.yaml': [
      fluxFolder('always', 'app', { postBuild: { substituteStrategy: 'Always' } }),
      fluxFolder('twice', 'app', {
        ...variables({ A: 'a' }),
        components: ['x'],
        patches: [rename],
      }),
      fluxFolder('name', 'app', variables({ 'a-b': 'c' })),
      fluxFolder('number', 'app', variables({ A: 1 })),
      fluxFolder('nameless', 'nameless', variables({ A: '' })),
      fluxFolder('absolute', 'app', { components: ['/x'] }),
      fluxFolder('charts', 'charts'),
      fluxFolder('both', 'both'),
    ],
    'app/kustomization.yaml': { resources: ['pvc.yaml'], components: ['x'], unknown: 1 },
    'app/x/kustomization.yaml': { kind: 'Component', nameSuffix: '-x' },
    'app/pvc.yaml': pvc('${A:=db}'),
    'nameless/pvc.yaml': [pvc('${A}'), pvc('kept')],
    'charts/kustomization.yaml': { helmCharts: [{ name: 'db' }] },
    'both/kustomization.yaml': {},
    'both/kustomization.yml': {},
  });
  const names = ['always', 'twice', 'nameless'].map((one) => find(one)?.objects.map(nameOf));
  expect(names).toEqual([['db-x'], ['a-x-x'], ['kept']]);
  expect(find('name')?.failure).toContain('"a-b" as the name of a variable');
  expect(find('number')?.failure).toContain('must be a string');
  expect(find('absolute')?.failure).toContain('no relative path');
  expect(find('charts')?.failure).toContain('has helmCharts');
  expect(find('both')?.failure).toContain('kustomization.yml beside');
});

const controller = (version: string) => `image: ghcr.io/fluxcd/kustomize-controller:${version}\n`;
const instance = (version: string) => ({
  apiVersion: 'fluxcd.controlplane.io/v1',
  kind: 'FluxInstance',
  metadata: { name: 'flux' },
  spec: { distribution: { version } },
});

test.for([
  [controller('v1.10.0'), true],
  [controller('v1.8.5'), false],
  [`${controller('v1.9.0')}args: [--feature-gates=StrictPostBuildSubstitutions=false]`, false],
  [instance('2.x'), true],
] as const)(
  'whether an unset variable is an error depends on the installed Flux version and its feature gate: %#',
  async ([flux, isStrict], context) => {
    const find = await rendered(context, {
      'flux.yaml': flux,
      'sync.yaml': fluxFolder('app', 'app', { postBuild: { substitute: { A: 'a' } } }),
      'app/pvc.yaml': pvc('${A}${B}'),
    });
    expect(find('app')?.failure?.includes('B is not set') ?? false).toBe(isStrict);
    expect(find('app')?.objects.map(nameOf)).toEqual(isStrict ? [] : ['a']);
  },
);

test('a targetPath is read like --set, and later values replace it', async (context) => {
  const data = { quoted: '"1"', list: '{a,b}', text: 'set', 'values.yaml': 'later: layer' };
  const to = (targetPath: string, valuesKey = 'text', literal = false) => ({
    kind: 'ConfigMap',
    name: 'given',
    targetPath,
    valuesKey,
    literal,
  });
  const valuesFrom = [
    to('auth.first'),
    to('auth.second'),
    to('top'),
    to('later'),
    to('quoted', 'quoted'),
    to('list', 'list'),
    to('literal', 'list', true),
    { kind: 'ConfigMap', name: 'given' },
  ];
  const values = { top: 'inline', auth: { first: 'inline', second: 'inline' } };
  const find = await rendered(context, {
    ...chartAt('chart'),
    'chart/templates/pvc.yaml':
      'apiVersion: example.com/v1\nkind: Thing\nmetadata: { name: a }\nspec: {{ toJson .Values }}',
    'release.yaml': [
      helmRelease('db', { valuesFrom, values }),
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'given', namespace: 'shop' }, data },
    ],
  });
  expect(jsonValueAt(find('db')?.objects[0], 'spec')).toEqual({
    size: '5Gi',
    auth: { first: 'set', second: 'inline' },
    top: 'inline',
    later: 'layer',
    quoted: '1',
    list: ['a', 'b'],
    literal: '{a,b}',
  });
});

test('a post-renderer also patches hooks, and fails if a patch matches no object', async (context) => {
  const patching = (name: string, spec: object = {}) => ({
    postRenderers: [{ kustomize: { patches: [{ patch: JSON.stringify(pvc(name, '9Gi')) }] } }],
    ...spec,
  });
  const metadata = { name: 'hook', annotations: { 'helm.sh/hook': 'pre-install' } };
  const find = await rendered(context, {
    ...chartAt('chart'),
    'chart/templates/hook.yaml': { ...pvc('hook'), metadata },
    'release.yaml': [
      helmRelease('with', patching('hook')),
      helmRelease('without', patching('hook', { postRenderStrategy: 'nohooks' })),
      helmRelease('missing', patching('none')),
    ],
  });
  const size = (name: string) =>
    jsonValueAt(
      find(name)?.objects.find((object) => nameOf(object) === 'hook'),
      ...'spec.resources.requests.storage'.split('.'),
    );
  expect(size('with')).toBe('9Gi');
  expect(find('without')?.failure).toContain('no resource matches');
  expect(find('missing')?.failure).toContain('no resource matches');
});
