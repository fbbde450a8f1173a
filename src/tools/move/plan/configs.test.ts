import { expect, test } from 'vitest';
import { nameOf } from '../../../core/api/meta/object.ts';
import { configDifferenceOf, configsOfPods } from './configs.ts';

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

test('a difference has names only, and metadata makes none', () => {
  const secret = config('Secret', 'db', 'Zmlyc3Q=');
  expect(configDifferenceOf(secret, config('Secret', 'db', 'c2Vjb25k'))).toEqual({
    kind: 'Secret',
    namespace: 'shop',
    name: 'db',
    fields: ['data'],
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
