import { expect, it } from 'vitest';
import { createTestApi } from '../testing/test-api.ts';

const POLICIES = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies';
const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses';
const policy = (name: string) => ({ metadata: { name }, spec: { podSelector: {} } });
const door = (name: string) => ({
  metadata: { name },
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
});

it('creating a resource that has no controller returns a warning, if the cluster runs pods', async () => {
  const api = await createTestApi({ components: new Set(['scheduler'] as const) });
  const warningsOf = async (path: string, body: object) =>
    (await api.call(`POST ${path}`, { body })).warnings;
  expect(await warningsOf(POLICIES, policy('one'))).toEqual([
    'NetworkPolicies are not enforced in this cluster: all traffic between pods is still allowed',
  ]);
  expect(await warningsOf(INGRESSES, door('one'))).toEqual([
    expect.stringContaining('there is no Ingress controller'),
  ]);
  await api.ok('POST /apis/networking.k8s.io/v1/ingressclasses', {
    metadata: { name: 'nginx' },
    spec: { controller: 'example.com/nginx' },
  });
  expect(await warningsOf(INGRESSES, door('two'))).toEqual([]);
  const { metadata, spec } = door('three');
  const ofOther = { metadata, spec: { ...spec, ingressClassName: 'traefik' } };
  expect(await warningsOf(INGRESSES, ofOther)).toEqual([
    expect.stringMatching(/^there is no IngressClass traefik, .* \(nginx\)$/),
  ]);
});

it('a new NetworkPolicy gets a warning with the reason only if it is not enforced', async () => {
  const policies = { obstacle: (): string | undefined => undefined };
  const api = await createTestApi({ components: new Set(['scheduler'] as const), policies });
  expect((await api.call(`POST ${POLICIES}`, { body: policy('one') })).warnings).toEqual([]);
  policies.obstacle = () => 'there is no nft';
  expect((await api.call(`POST ${POLICIES}`, { body: policy('two') })).warnings).toEqual([
    'NetworkPolicies are not enforced in this cluster: there is no nft',
  ]);
});

it('a cluster with only an API server gives no warning about missing controllers', async () => {
  const api = await createTestApi();
  const { warnings } = await api.call(`POST ${POLICIES}`, { body: policy('one') });
  expect(warnings).toEqual([]);
});
