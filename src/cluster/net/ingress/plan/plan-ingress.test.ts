import { expect, test } from 'vitest';
import type { Ingress } from '../../../../core/api/generated/types.ts';
import { routingLookupsWith, testObject, routedServiceOrStatus } from './http.fixture.ts';
import { mergePortRoutes } from './match-request.ts';
import { planIngress } from './plan-ingress.ts';
import { ingressStatus } from './plan-status.ts';

const backend = (name: string, port: object = { number: 80 }) => ({ service: { name, port } });
const rule = (host: string, ...paths: [pathType: string, path: string, service: string][]) => ({
  host,
  http: {
    paths: paths.map(([pathType, path, name]) => ({ pathType, path, backend: backend(name) })),
  },
});
const plan = (spec: object) =>
  planIngress(testObject<Ingress>('Ingress', 'web', { spec }), routingLookupsWith());

test.each([
  ['a.test/app', 'exact'],
  ['a.test/app/', 'prefix'],
  ['a.test/app/more/still', 'longer'],
  ['a.test/app/more', 'longer'],
  ['a.test/apple', 'usual'],
  ['a.test/start-of-it', 'start'],
  ['a.test/gone', 503],
  ['b.test/app', 'star'],
  ['c.b.test/app', 'usual'],
  ['other.example/any', 'anywhere'],
])('a request for %s is routed to %s', (url, service) => {
  const { site } = plan({
    defaultBackend: backend('usual'),
    rules: [
      rule('', ['Prefix', '/any', 'anywhere']),
      rule('*.test', ['Prefix', '/', 'star']),
      rule(
        'a.test',
        ['Prefix', '/app', 'prefix'],
        ['Prefix', '/app/more/', 'longer'],
        ['Exact', '/app', 'exact'],
      ),
      rule('a.test', ['ImplementationSpecific', '/start', 'start'], ['Prefix', '/gone', 'missing']),
    ],
  });
  expect(routedServiceOrStatus(mergePortRoutes([site]), url)).toBe(service);
});

test('a named backend port resolves to the target port of the ready pods', () => {
  const [only] = plan({ defaultBackend: backend('web', { name: 'http' }) }).site.rules;
  expect(only?.backends[0]?.to).toMatchObject({ targets: [{ address: '10.244.0.5', port: 8000 }] });
});

test('an unusable Secret is reported by its name, and in the status', () => {
  const tls = [{ secretName: 'missing', hosts: ['b.test'] }, { secretName: 'good' }];
  const planned = plan({ tls, rules: [rule('a.test', ['Prefix', '/', 'web'])] });
  expect(planned.site.certificates).toEqual([
    { hostname: 'a.test', certificate: 'good', key: 'good' },
  ]);
  expect(planned.problems).toEqual([
    { reason: 'SecretNotFound', message: expect.stringContaining('Secret missing') },
  ]);
  const opened = { ports: { http: 8080, https: 8443 }, whyClosed: () => undefined, now: '' };
  expect(ingressStatus(planned, opened)?.loadBalancer?.ingress?.[0]?.ports).toEqual([
    { port: 8080, protocol: 'TCP' },
    { port: 8443, protocol: 'TCP', error: 'ordinal.dev/SecretNotFound' },
  ]);
});
