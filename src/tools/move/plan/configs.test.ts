import { expect, test } from 'vitest';
import { nameOf } from '../../../core/api/meta/object.ts';
import { configDifferenceOf, configsOfPods, differenceRecordOf } from './configs.ts';

const config = (kind: string, name: string, value: string, metadata = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name, ...metadata },
  data: { key: value },
});

test('only the Secrets and ConfigMaps that the pods use are compared', () => {
  const spec = { containers: [{ name: 'db', envFrom: [{ secretRef: { name: 'db' } }] }] };
  const objects = [
    config('Secret', 'db', ''),
    config('ConfigMap', 'db', ''),
    config('Secret', 'x', ''),
  ];
  expect(configsOfPods([spec], objects).map((object) => object.kind + nameOf(object))).toEqual([
    'Secretdb',
  ]);
});

test('a difference has only names and versions, and metadata makes none', () => {
  const secret = config('Secret', 'db', 'Zmlyc3Q=', { uid: 'b', resourceVersion: '2' });
  expect(
    configDifferenceOf(
      secret,
      config('Secret', 'db', 'c2Vjb25k', { uid: 'a', resourceVersion: '1' }),
    ),
  ).toEqual({
    kind: 'Secret',
    namespace: 'shop',
    name: 'db',
    fields: ['data'],
    versions: 'a@1 b@2',
    isImmutable: false,
  });
  const labelled = config('Secret', 'db', 'Zmlyc3Q=', { labels: { a: 'b' } });
  expect(configDifferenceOf(secret, labelled)).toBeUndefined();
});

test.each([
  ['ConfigMap', 'kube-root-ca.crt', {}],
  ['ConfigMap', 'istio-ca-root-cert', {}],
  ['Secret', 'token', { annotations: { 'kubernetes.io/service-account.name': 'db' } }],
  ['Secret', 'tls', { annotations: { 'cert-manager.io/certificate-name': 'db' } }],
])('each cluster has its own %s %s', (kind, name, metadata) => {
  expect(
    configDifferenceOf(config(kind, name, 'a'), config(kind, name, 'b', metadata)),
  ).toBeUndefined();
});

test('a return keeps the record of the first move, and adds nothing to it', () => {
  const differences = [{ versions: 'a@1 b@1', isKnown: true }, { versions: 'c@1 d@2' }] as never;
  expect(differenceRecordOf(differences, false)).toBe('a@1 b@1,c@1 d@2');
  expect(differenceRecordOf(differences, true)).toBe('a@1 b@1');
});
