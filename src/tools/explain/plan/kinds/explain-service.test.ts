// Services, with the policies before them and the Ingresses that lead to them.
import { describe, expect, test } from 'vitest';
import { NOT_ENFORCED_ANNOTATION } from '../../../../cluster/net/policy/plan/policy-meaning.ts';
import type {
  Deployment,
  Ingress,
  IngressClass,
  NetworkPolicy,
  Service,
} from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { PLACEHOLDER_FOR_ANNOTATION } from '../../../../core/api/ordinal/move-record.ts';
import { build, CRASHED, podNamed, textAbout, verdictOn } from '../objects.fixture.ts';

const labels = { app: 'api' };
const container = { ports: [{ containerPort: 8080, name: 'web' }] };
const pods = [
  podNamed('api-1', { labels, container }),
  podNamed('shop-1', { labels: { app: 'shop' } }),
];
const service = (spec: object = {}) =>
  build<Service>('Service', 'front', {
    spec: { selector: labels, ports: [{ port: 80, targetPort: 'web' }], ...spec },
  });

describe('a Service', () => {
  test('for the leader of a set is not advised to select other members during an election', () => {
    const template = { metadata: { labels: { app: 'api' } } };
    const leader = { selector: { matchLabels: { role: 'primary' } } };
    const metadata = { namespace: 'default', name: 'db' };
    const sets = [{ apiVersion: 'v1', kind: 'OrdinalSet', metadata, spec: { template, leader } }];
    const forLeader = service({ selector: { app: 'api', role: 'primary' } });
    const text = textAbout(forLeader, { pods, sets } as never);
    expect(text).toContain('ordinalset/db has no leader');
    expect(text).not.toContain('patch');
  });

  test.each([{ active: 'true' }, { 'example.com/instance-role': 'rw' }, { state: 'primary' }])(
    'that selects by the role label %j, which the members set, gets no advice to change its selector',
    (role) => {
      const text = textAbout(service({ selector: { ...labels, ...role } }), { pods });
      expect(text).toContain('no member has the label');
      expect(text).not.toContain('patch');
    },
  );

  test.each([
    { 'statefulset.kubernetes.io/pod-name': 'api-2' },
    { ...labels, 'apps.kubernetes.io/pod-index': '2' },
  ])('for the missing member %j gets no advice to change its selector', (selector) => {
    const sets = [build('StatefulSet', 'api', { spec: { template: { metadata: { labels } } } })];
    const text = textAbout(service({ selector }), { pods, sets } as never);
    expect(text).toContain('the member api-2 does not exist');
    expect(text).not.toContain('patch');
  });

  test('whose selector matches no pod names the pod with the most similar labels, if there is one', () => {
    const text = textAbout(service({ selector: { app: 'apii' } }), { pods });
    expect(text).toContain(
      'app=apii matches no pod; the closest match is api-1, which has app=api',
    );
    expect(text).toContain('{"spec":{"selector":{"app":"api"}}}');
    expect(textAbout(service({ selector: { app: 'db' } }), { pods })).not.toContain(
      'closest match',
    );
  });

  test('without pods names the workload that would create them', () => {
    const spec = { replicas: 0, template: { metadata: { labels } } };
    const deployments = [build<Deployment>('Deployment', 'api', { spec })];
    expect(textAbout(service(), { deployments })).toContain(
      'deployment/api, whose pods it would match, is scaled to 0',
    );
  });

  test('of a set that has moved does not advise scaling it up', () => {
    const spec = { replicas: 0, selector: {}, template: { metadata: { labels } } };
    const set = { ...build<AnySet>('StatefulSet', 'db', { spec }), apiVersion: 'apps/v1' };
    const annotations = { [PLACEHOLDER_FOR_ANNOTATION]: 'uid' };
    const sets = [{ ...set, metadata: { ...set.metadata, annotations } }];
    const text = textAbout(service(), { sets });
    expect(text).toContain('a move has taken its members to another cluster');
    expect(text).not.toContain('scale');
  });

  test.each([
    [{ port: 80, targetPort: 'web' }, 'well'],
    [{ port: 8080 }, 'well'],
    [{ port: 80 }, 'down: NoSuchPort'],
    [{ port: 80, targetPort: 'http' }, 'down: NoSuchPort'],
    [{ port: 8080, protocol: 'UDP' }, 'down: NoSuchPort'],
  ])('with the port %j gets the verdict "%s"', (port, verdict) => {
    expect(verdictOn(service({ ports: [port] }), { pods })).toBe(verdict);
  });

  test('is healthy if its pods declare no ports at all', () => {
    expect(
      verdictOn(service({ ports: [{ port: 80 }] }), { pods: [podNamed('a', { labels })] }),
    ).toBe('well');
  });

  test('without a ready pod is explained by the problems of its pods', () => {
    const crashed = podNamed('a', { labels, container, status: CRASHED });
    expect(verdictOn(service(), { pods: [crashed] })).toBe('down: NoPodReady, ContainerCrashes');
    expect(verdictOn(service(), { pods: [crashed, ...pods] })).toBe('well');
  });

  test('without a selector is healthy, and one of type LoadBalancer without a load balancer is degraded', () => {
    expect(verdictOn(service({ selector: {} }))).toBe('well');
    expect(verdictOn(service({ type: 'LoadBalancer' }), { pods })).toBe('degraded: NoLoadBalancer');
  });
});

describe('NetworkPolicies', () => {
  const policy = (spec: object) =>
    build<NetworkPolicy>('NetworkPolicy', 'wall', {
      spec: { podSelector: {}, policyTypes: ['Ingress'], ...spec },
    });
  const from = (app: string) => ({
    ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }],
  });

  test.each([
    [[{}], 'down: PolicyStops'],
    [[{}, { ingress: [{}] }], 'well'],
    [[{ podSelector: { matchLabels: { app: 'db' } } }], 'well'],
    [[{ ingress: [{ ports: [{ port: 80 }] }] }], 'down: PolicyStops'],
    [[{ ingress: [{ ports: [{ port: 'web' }] }] }], 'well'],
    [[{ ingress: [{ ports: [{ port: 8000, endPort: 9000 }] }] }], 'well'],
    [[from('shop')], 'well'],
    [[from('nobody')], 'down: PolicyStops'],
  ])('with the specs %j give a Service the verdict "%s"', (specs, verdict) => {
    expect(verdictOn(service(), { pods, networkPolicies: specs.map(policy) })).toBe(verdict);
  });

  test("that admit only some clients, or block a client's egress, are mentioned in a note", () => {
    const text = (spec: object) => textAbout(service(), { pods, networkPolicies: [policy(spec)] });
    expect(text(from('shop'))).toContain('except from pods with app=shop in this namespace');
    expect(text({ policyTypes: ['Egress'] })).toContain(
      'blocks connections from shop-1 to its port 80',
    );
    expect(text({ policyTypes: ['Egress'], egress: [{}] })).not.toContain('note');
  });

  test('are not reported as blocking on a cluster that does not enforce them', () => {
    const annotations = { [NOT_ENFORCED_ANNOTATION]: 'there is no nft' };
    const wall = policy({});
    const noted = { ...wall, metadata: { ...wall.metadata, annotations } };
    const facts = { pods, networkPolicies: [noted] };
    expect(verdictOn(service(), facts)).toBe('degraded: PolicyStops');
    expect(textAbout(service(), facts)).toMatch(
      /wall would block .*does not enforce NetworkPolicies/,
    );
  });
});

describe('an Ingress', () => {
  const address = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } };
  const ingress = (
    name: string,
    number: number,
    status: object = address,
    ingressClassName?: string,
  ) =>
    build<Ingress>('Ingress', 'shop', {
      spec: {
        ingressClassName,
        rules: [{ http: { paths: [{ backend: { service: { name, port: { number } } } }] } }],
      },
      status,
    });
  const facts = {
    pods,
    services: [service()],
    ingressClasses: [build<IngressClass>('IngressClass', 'nginx')],
  };
  const plain = ingress('front', 80);
  const secured = { ...plain, spec: { ...plain.spec, tls: [{ secretName: 'tls' }] } };
  const unfit = { reason: 'SecretNotFound', message: 'there is none' } as const;
  const unfitSecrets = new Map([[`${plain.metadata.namespace}/tls`, unfit]]);

  test.each([
    ['well', ingress('front', 80), facts],
    ['down: ServiceMissing', ingress('back', 80), facts],
    ['down: NoSuchPort', ingress('front', 81), facts],
    ['down: SelectorMatchesNothing', ingress('front', 80), { ...facts, pods: [] }],
    ['down: NoIngressController', ingress('front', 80, {}), { ...facts, ingressClasses: [] }],
    ['down: NoSuchClass', ingress('front', 80, {}, 'traefik'), facts],
    ['down: NoAddress', ingress('front', 80, {}, 'nginx'), facts],
    ['well', secured, facts],
    ['degraded: SecretNotFound', secured, { ...facts, unfitSecrets }],
  ])('gets the verdict "%s"', (verdict, object, parts) => {
    expect(verdictOn(object, parts)).toBe(verdict);
  });
});
