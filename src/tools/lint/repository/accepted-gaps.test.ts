// Accepting that an application is not examined does not accept the loss of its data.
import { expect, test } from 'vitest';
import { lintApplications } from '../lint-applications.ts';
import {
  argo,
  chartAt,
  fluxFolder,
  helmRelease,
  OWN_URL,
  pvc,
  createRepositoryFixture,
  type Contents,
} from './repositories.fixture.ts';

const PRIVATE = 'https://charts.example.invalid';

const release = (spec = {}, chart = 'postgresql') => ({
  'db/release.yaml': helmRelease('db', {
    chart: { spec: { chart, sourceRef: { kind: 'HelmRepository', name: 'private' } } },
    ...spec,
  }),
});
const parent = (name: string, spec = {}) => ({
  'cluster/apps.yaml': fluxFolder(name, './db', spec),
});
const FLUX = {
  'cluster/root.yaml': fluxFolder('flux-system', './cluster'),
  ...parent('apps'),
  ...release(),
};
const ORPHAN = { deletionPolicy: 'Orphan' };

const chart = (fields = {}) => ({
  repoURL: PRIVATE,
  chart: 'db',
  targetRevision: '1.0.0',
  ...fields,
});
const sources = (...list: object[]) => ({
  'db.yaml': argo('db', { sources: [...list, { repoURL: OWN_URL, ref: 'own' }] }),
});

const inflating = (resources: string[], releaseName = 'db', version = '1.0.0') => ({
  'db/kustomization.yaml': {
    resources,
    helmCharts: [{ name: 'db', repo: PRIVATE, version, releaseName }],
  },
});
const BESIDE = { ...inflating(['pvc.yaml']), 'db/pvc.yaml': pvc('data') };

const UMBRELLA = {
  ...chartAt('db', { dependencies: [{ name: 'db', version: '1.0.0', repository: PRIVATE }] }),
  'other/pvc.yaml': pvc('other'),
};
const folder = (path: string) => ({ repoURL: OWN_URL, path });
const SET = {
  'db.yaml': {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'ApplicationSet',
    metadata: { name: 'db' },
    spec: { generators: [{ plugin: {} }], template: argo('{{name}}', { source: chart() }) },
  },
};

const helmfile = (fields = {}) => ({
  'helmfile.yaml': `repositories: [{ name: private, url: '${PRIVATE}' }]
releases: [${JSON.stringify({ name: 'db', chart: 'private/db', version: '1.0.0', ...fields })}]`,
});

const CASES: [string, before: Contents, change: Contents, isAtRisk: boolean][] = [
  ['other values', FLUX, release({ values: { size: '6Gi' } }), false],
  ['the present release name', FLUX, release({ releaseName: 'db' }), false],
  ['another release name', FLUX, release({ releaseName: 'other' }), true],
  ['another target namespace', FLUX, release({ targetNamespace: 'other' }), true],
  ['another chart', FLUX, release({}, 'postgres'), true],
  ['a renamed parent', FLUX, parent('renamed'), true],
  ['a renamed parent that orphans', { ...FLUX, ...parent('apps', ORPHAN) }, parent('new'), false],
  [
    'another version of a source',
    sources(chart()),
    sources(chart({ targetRevision: '1.0.1' })),
    false,
  ],
  ['a renamed source', sources(chart()), sources(chart({ helm: { releaseName: 'pg' } })), true],
  [
    'a removed source',
    sources(chart(), chart({ chart: 'web' })),
    sources(chart({ chart: 'web' })),
    true,
  ],
  ['another version in helmCharts', BESIDE, inflating(['pvc.yaml'], 'db', '1.0.1'), false],
  ['a renamed entry of helmCharts', BESIDE, inflating(['pvc.yaml'], 'other'), true],
  ['a broken kustomization', BESIDE, { 'db/pvc.yaml': null }, true],
  ['a repaired kustomization', inflating(['pvc.yaml']), inflating([]), true],
  ['a removed dependency', UMBRELLA, chartAt('db'), true],
  [
    'one of two folders removed',
    { ...UMBRELLA, ...sources(folder('db'), folder('other')) },
    sources(folder('db')),
    true,
  ],
  ['another chart in a helmfile', helmfile(), helmfile({ chart: 'private/other' }), true],
  ['a removed chart', UMBRELLA, { db: null }, true],
  ['another version in a helmfile', helmfile(), helmfile({ version: '1.0.1' }), false],
  ['a release that is no longer installed', helmfile(), helmfile({ installed: false }), true],
  ['a removed generator', SET, { 'db.yaml': null }, true],
];

test.for(CASES)(
  'accepting an unexamined application requires a pvc-deleted entry only if data is at risk: %s',
  async ([, before, change, isAtRisk], context) => {
    const { edit, lint } = createRepositoryFixture(context, before, ['kustomize', 'helmfile']);
    edit(change);
    const { revisions } = await lint({ offline: true });
    const entry = {
      application: 'helmfile.yaml' in before ? 'default/db' : 'db',
      reason: 'It is meant.',
    };
    const open = (options: Parameters<typeof lintApplications>[1]) =>
      lintApplications(revisions, options).applications?.filter(
        ({ examined, accepted }) => !examined && accepted === undefined,
      );
    expect(open({})).toHaveLength(1);
    expect(open({ acceptedUnexamined: [entry] })).toHaveLength(isAtRisk ? 1 : 0);
    expect(open({ accepted: [{ rule: 'pvc-deleted', ...entry }] })).toHaveLength(isAtRisk ? 0 : 1);
  },
);

test('if the base kustomization lacks a file, that is the reported reason, and not its uncached chart', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, inflating(['pvc.yaml']));
  edit(inflating([]));
  const { reasons } = await lint({ offline: true });
  expect(reasons).toEqual([expect.stringContaining('db/pvc.yaml does not exist')]);
});
