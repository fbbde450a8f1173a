import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  helmRelease,
  kustomization,
  newFindings,
  verdicts,
  withFiles,
} from '../applications.fixture.ts';
import { claim, object, secretAs, set } from '../manifests.fixture.ts';

const unknown = ['one', 'two'].map((name) => ({
  name: `the variable ${name}`,
  placeholder: `unknown-${name}`,
}));
const version = (...objects: KubernetesObject[]) => [{ ...kustomization('db', objects), unknown }];
const sized = (storage: string, storageClassName = 'slow') =>
  claim('data', { storageClassName, resources: { requests: { storage } } });

test.for([
  [sized('5Gi'), sized('unknown-one'), ['warning']],
  [sized('5Gi'), sized('5Gi', 'unknown-one'), ['warning']],
  [sized('5Gi', 'unknown-one'), sized('5Gi', 'unknown-two'), ['warning']],
  [sized('unknown-one'), sized('unknown-one'), []],
  [sized('unknown-one'), sized('unknown-one', 'fast'), ['error']],
  [sized('5Gi', 'unknown-one'), sized('2Gi', 'unknown-one'), ['error']],
] as const)(
  'a rejected change is an error only if it does not depend on an unknown value (%#)',
  ([old, next, expected]) => {
    expect(newFindings(version(old), version(next)).map(({ severity }) => severity)).toEqual(
      expected,
    );
  },
);

test('a removed PVC with an unresolved name is a warning if a new PVC may be the same, else an error', () => {
  expect(newFindings(version(claim('unknown-one')), version(claim('data')))).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(/depends on the variable one/) },
  ]);
  expect(verdicts(version(claim('unknown-one')), version())).toEqual([
    'error pvc-deleted persistentvolumeclaim/unknown-one',
  ]);
});

test('a re-encrypted password gives only a warning, because its value may be unchanged', () => {
  const db = set('db', { container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') } });
  const auth = (value: string) => object('v1 Secret', 'auth', { data: { value: btoa(value) } });
  expect(verdicts(version(db, auth('unknown-one')), version(db, auth('unknown-two')))).toEqual([
    'warning secret-regenerated secret/auth',
  ]);
});

test('unreadable values downgrade an error from a chart default to a warning, but not one from a set value', () => {
  const release = (size: string, text: string) => [
    withFiles(
      { ...helmRelease('db', [sized(size)]), unknown: [{ name: 'the values in secret/db' }] },
      { 'db.yaml': text },
    ),
  ];
  expect(
    newFindings(release('5Gi', 'version: 1.0.0'), release('2Gi', 'version: 2.0.0')),
  ).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(/depends on the values in secret\/db/) },
  ]);
  expect(newFindings(release('5Gi', 'size: 5Gi'), release('2Gi', 'size: 2Gi'))).toMatchObject([
    { severity: 'error' },
  ]);
});
