import { expect, test } from 'vitest';
import {
  argo,
  helmRelease,
  kustomization,
  newFindings,
  verdicts,
} from '../applications.fixture.ts';
import { lintApplications } from '../lint-applications.ts';
import { claim, object, secret, secretAs, set } from '../manifests.fixture.ts';

test.for([
  ['argocd', undefined, 'https://b', ['error']],
  ['argocd', 'a', 'b', ['error']],
  ['argocd', 'https://a', 'a', ['warning']],
  ['argocd', 'https://a', 'https://a:443/', []],
  ['flux', undefined, 'b', ['error']],
  ['flux', 'a', 'b', ['warning']],
  ['helmfile', 'a', 'b', ['error']],
  ['helmfile', undefined, 'b', ['warning']],
] as const)(
  'changing %s is reported as moving an application from %s to %s',
  ([deployer, from, to, expected]) => {
    const at = (destination?: string, objects = [set('db')]) => [
      { ...argo('db', objects), deployer, destination },
    ];
    expect(verdicts(at(from), at(to))).toEqual(
      expected.map((one) => `${one} data-left-behind statefulset/db`),
    );
    const stateless = [object('v1 ConfigMap', 'db')];
    expect(verdicts(at(from, stateless), at(to, stateless))).toEqual([]);
  },
);

test('when pruning is switched on, only Argo CD deletes objects that were removed earlier', () => {
  const manual = [argo('db', [], { syncPolicy: {} })];
  const pruning = [argo('db', [])];
  expect(verdicts(manual, pruning)).toEqual(['warning pvc-deleted application/db']);
  expect(verdicts(pruning, manual)).toEqual([]);
  expect(verdicts([kustomization('db', [], { prune: false })], [kustomization('db', [])])).toEqual(
    [],
  );
});

test('Force=true is not suggested for a rejected upgrade while the set would lose its data', () => {
  const pod = { volumes: [{ name: 'data', emptyDir: {} }] };
  const without = set('db', { spec: { volumeClaimTemplates: [] }, pod });
  const { fix } =
    newFindings([argo('db', [set('db')])], [argo('db', [without])]).find(
      ({ rule }) => rule === 'upgrade-rejected',
    ) ?? {};
  expect(fix).toContain('Resolve data-left-behind');
  expect(fix).not.toContain('Force=true');
});

test('the advice to protect a PVC in a Flux chart also says to raise the chart version', () => {
  const versioned = { file: 'chart/Chart.yaml', version: '1.0.0', content: '' };
  const [finding] = newFindings([helmRelease('db', [claim('data')], {}, { versioned })], []);
  expect(finding?.fix).toContain('raise the version in chart/Chart.yaml');
});

test('the finding for a changed namespace names the old and the new namespace', () => {
  const moved = { ...set('db'), metadata: { name: 'db', namespace: 'docs' } };
  expect(newFindings([argo('db', [set('db')])], [argo('db', [moved])])[0]?.message).toMatch(
    /data-db-0 in the namespace docs\. The data is in data-db-0 in the namespace shop/,
  );
});

test('an application that fails to build in the base revision gets advice to fetch the git history', () => {
  const previous = [{ ...argo('db', []), failure: 'db does not exist' }];
  const { applications } = lintApplications({ previous, current: [argo('db', [])] });
  expect(applications?.[0]?.reason).toContain('fetch its history');
});

test('a base revision that fails only for an uncached download gets no advice to fetch the git history', () => {
  const previous = [{ ...argo('db', []), failure: 'db is not in the cache', cannotBeBuilt: false }];
  const { applications } = lintApplications({ previous, current: [argo('db', [])] });
  expect(applications?.[0]?.reason).toBe('In the base revision: db is not in the cache');
});

test('the fix for a Secret that moves to another application and changes is to keep its old value', () => {
  const db = set('db', { container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') } });
  const [finding] = newFindings(
    [kustomization('db', [db, secret('old')])],
    [
      kustomization('db', [db]),
      { ...kustomization('secrets', [secret('new')]), repeated: [secret('new')] },
    ],
  );
  expect(finding?.fix).toMatch(/^Keep the present value/);
});

test('an accepted finding may name its application without the namespace', () => {
  const previous = [{ ...argo('db', [claim('data')]), name: 'argocd/db' }];
  const current = [{ ...argo('db', []), name: 'argocd/db' }];
  const open = (application: string) =>
    lintApplications(
      { previous, current },
      { accepted: [{ rule: 'pvc-deleted', application, reason: 'It is a cache.' }] },
    ).findings.length;
  expect([open('db'), open('other')]).toEqual([0, 1]);
});
