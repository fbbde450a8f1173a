import { expect, test } from 'vitest';
import {
  argo,
  parentWithChildren,
  helmRelease,
  kustomization,
  newFindings,
  withFiles,
} from '../applications.fixture.ts';
import { lintApplications } from '../lint-applications.ts';
import { claim, set } from '../manifests.fixture.ts';
import type { RenderedApplication } from '../plan/repository/rendered-application.ts';
import { lintMarkdown } from '../report/markdown.ts';
import { exitCodeOf, summaryOf } from '../report/report.ts';
import { lintSarif } from '../report/sarif.ts';
import { lintText } from '../report/text.ts';

const data = claim('data');
const failed = (application: RenderedApplication) => ({
  ...application,
  objects: [],
  failure: 'No chart.',
});
const manifest = (name: string, size: string) =>
  `kind: PersistentVolumeClaim\nmetadata:\n  name: ${name}\nspec:\n  storage: ${size}\n`;
const sized = (name: string, storage: string) =>
  claim(name, { resources: { requests: { storage } } });

test('the fix for a PVC deletion is to protect the PVC in a separate commit before the change', () => {
  const report = lintApplications({
    previous: [
      withFiles(kustomization('db', [data]), {
        'k.yaml': 'resources:\n- a.yaml\n- data.yaml\n- z.yaml\n',
        'data.yaml': `---\n${manifest('data', '1Gi')}`,
      }),
    ],
    current: [withFiles(kustomization('db', []), { 'k.yaml': 'resources:\n- a.yaml\n- z.yaml\n' })],
  });
  expect(lintText(report).split('\n')).toEqual([
    'error: persistentvolumeclaim/data [pvc-deleted] in db, data.yaml:2',
    '  This PVC leaves the Kustomization db, so Flux deletes it, and with most storage classes also its data.',
    '  → data.yaml:2: First merge a commit that only gives persistentvolumeclaim/data the annotation kustomize.toolkit.fluxcd.io/prune: disabled, and wait until it is applied.',
    '  → data.yaml:2: Then merge this change. The PVC then stays in the cluster. If it is no longer needed, accept this finding instead.',
    '',
    'Found 1 error and no warnings, and examined 1 of 1 changed application, with no workloads and 1 PVC.',
    '',
  ]);
  expect(exitCodeOf(report)).toBe(1);
});

test.for([
  ['commonAnnotations:\n  a: b\n  KEY: Delete=false\nnamespace: db\n', 'k.yaml:3', true],
  ['commonAnnotations: { KEY: Delete=false }\n', 'k.yaml:1', true],
  ['commonAnnotations:\n  # KEY: Delete=false\npatches:\n- KEY\n', 'data.yaml:1', false],
] as const)(
  'the advice adds the protecting annotation in the file where it takes effect, for the kustomization %j',
  ([text, place, isCommon]) => {
    const key = 'argocd.argoproj.io/sync-options';
    const annotations = { [key]: 'Delete=false' };
    const marked = { ...data, metadata: { ...data.metadata, annotations } };
    const common = { 'k.yaml': text.replace('KEY', key) };
    const report = lintApplications({
      previous: [
        withFiles(argo('db', [marked]), { ...common, 'data.yaml': manifest('data', '1') }),
      ],
      current: [withFiles(argo('db', []), common)],
    });
    expect(lintText(report)).toContain(`→ ${place}: First merge a commit`);
    expect(lintText(report).includes('in commonAnnotations')).toBe(isCommon);
  },
);

test.for(['\n', '\r\n'])('a finding points at the changed line of its own object', (end) => {
  const version = (a: string, b: string) => [
    withFiles(argo('db', [sized('a', a), sized('b', b)]), {
      'pvcs.yaml': `${manifest('a', a)}---\n${manifest('b', b)}`.replaceAll('\n', end),
    }),
  ];
  expect(newFindings(version('1Gi', '5Gi'), version('2Gi', '2Gi'))).toMatchObject([
    { object: 'persistentvolumeclaim/b', file: 'pvcs.yaml', line: 11 },
    { object: 'persistentvolumeclaim/a', file: 'pvcs.yaml', line: 5, severity: 'warning' },
  ]);
});

test('a major-version finding points at the line with the image tag', () => {
  const env = [{ name: 'PGDATA', value: '/data' }];
  const version = (other: string, tag: string) => [
    withFiles(helmRelease('db', [set('db', { container: { image: `postgres:${tag}`, env } })]), {
      'release.yaml': `interval: ${other}\nvalues:\n  image:\n    tag: "${tag}"\n`,
    }),
  ];
  expect(newFindings(version('1h', '17.6'), version('2h', '18.1'))).toMatchObject([
    { rule: 'major-version', line: 4 },
  ]);
});

test.for([argo, kustomization, helmRelease])(
  'fixes for a GitOps repository contain no helm or kubectl commands (%#)',
  (declare) => {
    const version = (name: string, serviceName: string) => [
      declare('db', [claim(name), set('db', { spec: { serviceName } }), set(name)]),
    ];
    const found = newFindings(version('a', 'a'), version('b', 'b'));
    expect(found.map(({ rule }) => rule)).toEqual([
      'pvc-deleted',
      'data-left-behind',
      'upgrade-rejected',
    ]);
    for (const { fix, steps } of found) {
      expect(fix).toMatch(/^(?![^]*(helm upgrade|kubectl))[^]+\.$/);
      expect(steps.flatMap(({ commands }) => commands)).toEqual([]);
    }
  },
);

test('an application that was not rendered is named in each format, and does not pass', () => {
  const db = helmRelease('db', [data]);
  const web = argo('web', []);
  const revisions = { previous: [db, web], current: [failed(db), web] };
  const report = lintApplications(revisions);
  expect(report.findings).toEqual([]);
  expect(report.applications).toEqual([
    { name: 'db', deployer: 'flux', examined: false, reason: 'No chart.' },
    { name: 'web', deployer: 'argocd', examined: true },
  ]);
  for (const text of [lintText(report), lintMarkdown(report, {}), lintSarif(report)]) {
    expect(text).toMatch(/db[^]*No chart[^]*examined 1 of 2 changed applications/);
    expect(text).not.toContain('no errors');
  }
  expect(exitCodeOf(report)).toBe(2);
  const accepting = (application: string) =>
    exitCodeOf(
      lintApplications(revisions, { acceptedUnexamined: [{ application, reason: 'Private.' }] }),
    );
  expect([accepting('db'), accepting('web')]).toEqual([0, 2]);
});

test('a partly rendered application gets findings for its rendered objects, but counts as not examined', () => {
  const version = (...objects: (typeof data)[]) => [{ ...argo('db', objects), gap: 'No chart.' }];
  expect(lintApplications({ previous: version(data), current: version() })).toMatchObject({
    findings: [{ severity: 'error' }],
    applications: [{ examined: false, reason: 'No chart.' }],
  });
});

test('the children of a parent that was not rendered are not treated as removed', () => {
  const root = kustomization('root', []);
  const report = lintApplications({
    previous: parentWithChildren(root, kustomization('db', [data])),
    current: [failed(root)],
  });
  expect(report).toMatchObject({
    findings: [],
    applications: [{ examined: false }, { reason: expect.stringMatching(/belongs to root/) }],
  });
});

test('an invalid object keeps only its own application from being examined', () => {
  const current = [argo('db', [sized('data', 'big')]), argo('web', [])];
  const { applications } = lintApplications({ previous: [], current });
  expect(applications).toMatchObject([
    { reason: expect.stringMatching(/persistentvolumeclaim\/data is not valid/) },
    { examined: true },
  ]);
});

test('an unchanged invalid object does not prevent any application from being examined', () => {
  const version = (...objects: (typeof data)[]) => [
    argo('db', [sized('other', 'big'), ...objects]),
  ];
  expect(newFindings(version(data), version())).toMatchObject([{ rule: 'pvc-deleted' }]);
});

test('a finding is accepted only for the named application', () => {
  const open = (application: string) => {
    const accepted = [{ rule: 'pvc-deleted', application, reason: 'A cache.' } as const];
    return lintApplications({ previous: [kustomization('db', [data])], current: [] }, { accepted })
      .findings.length;
  };
  expect([open('db'), open('web')]).toEqual([0, 1]);
});

test('without a base revision, all applications are checked for risks that need no upgrade', () => {
  const current = [kustomization('db', [data]), argo('web', [claim('files')])];
  const report = lintApplications({ current });
  expect(report.findings).toMatchObject([
    {
      rule: 'pvc-deleted-on-uninstall',
      application: 'db',
      fix: expect.stringMatching(/prune: disabled/),
    },
  ]);
  expect(summaryOf(report, {})).toContain('examined 2 of 2 applications');
  expect(lintApplications({ previous: current, current }).findings).toMatchObject([
    { unchanged: true },
  ]);
});

test('a finding points at the files of its own object, even if other changed files come before them', () => {
  const version = (suffix: string) => {
    const names = ['blog', 'wiki'];
    const objects = names.map((name) => ({
      ...data,
      metadata: { ...data.metadata, namespace: name + suffix },
    }));
    const files = names.flatMap((name) => [
      [`base/${name}/data.yaml`, manifest('data', '1Gi')],
      [`prod/${name}/kustomization.yaml`, `namespace: ${name}${suffix}\n`],
    ]);
    return [withFiles(kustomization('apps', objects), Object.fromEntries(files))];
  };
  const { findings } = lintApplications({ previous: version(''), current: version('-prod') });
  const deleted = findings.filter(({ rule }) => rule === 'pvc-deleted');
  expect(deleted.map(({ namespace, file, steps }) => [namespace, file, steps[0]?.file])).toEqual([
    ['blog', 'prod/blog/kustomization.yaml', 'base/blog/data.yaml'],
    ['wiki', 'prod/wiki/kustomization.yaml', 'base/wiki/data.yaml'],
  ]);
});

test('the text has one finding for all PVCs that an uninstall deletes, and SARIF one for each', () => {
  const current = ['a', 'b', 'c'].map((name) => kustomization(name, [claim(name)]));
  const report = lintApplications({ current });
  for (const text of [lintText(report), lintMarkdown(report, {})]) {
    expect(text.match(/pvc-deleted-on-uninstall/g)).toHaveLength(1);
    expect(text.match(/persistentvolumeclaim\/[abc]/g)).toHaveLength(3);
    expect(text).toContain('no errors and 1 warning,');
  }
  expect(JSON.parse(lintSarif(report)).runs[0].results).toHaveLength(3);
});

test.for([
  [{ rule: 'pvc-deleted', application: 'db' }, true],
  [{ rule: 'pvc-deleted', application: 'unchanged' }, true],
  [{ rule: 'no-readiness-probe', application: 'db' }, true],
  [{ rule: 'no-readiness-probe', application: 'unchanged' }, false],
  [{ rule: 'no-readiness-probe' }, false],
  [{ rule: 'pvc-deleted-on-uninstall', application: 'db' }, false],
  [{ rule: 'pvc-deleted', application: 'private' }, false],
] as const)(
  'the accept entry %j is reported as unused only if lint can tell that it matches nothing: %s',
  ([entry, isUnused]) => {
    const all = [kustomization('db', [data]), failed(kustomization('private', []))];
    const accepted = [{ ...entry, reason: 'It is meant.' }];
    const { unusedEntries = [] } = lintApplications({ previous: all, current: all }, { accepted });
    expect(unusedEntries).toHaveLength(Number(isUnused));
  },
);
