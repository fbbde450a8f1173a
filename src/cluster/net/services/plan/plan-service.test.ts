import { describe, expect, it } from 'vitest';
import type { Endpoint, EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { planService } from './plan-service.ts';
import type { PortTraffic } from './traffic.ts';

const nodes = [0, 1].map((index) => ({
  name: `node-${index}`,
  address: `10.244.${index}.1`,
  network: `10.244.${index}.0/24`,
}));
const surroundings = { nodes, served: new Set(['10.96.0.1']) };

const service = (spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'shop' },
  spec: { clusterIP: '10.96.5.5', ports: [{ name: 'http', port: 80 }], ...spec },
});

const slice = (endpoints: Endpoint[], port = 8080, name = 'http'): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: `web-${port}`, namespace: 'shop' },
  addressType: 'IPv4',
  ports: [{ name, port }],
  endpoints,
});

const ready = (address: string, nodeName = 'node-0'): Endpoint => ({
  addresses: [address],
  nodeName,
  conditions: { ready: true, serving: true, terminating: false },
});
const ending = (address: string, nodeName = 'node-0'): Endpoint => ({
  addresses: [address],
  nodeName,
  conditions: { ready: false, serving: true, terminating: true },
});
const absent = (address: string): Endpoint => ({
  addresses: [address],
  conditions: { ready: false },
});

const text = (list: readonly { address: string; port: number }[] = []) =>
  [...new Set(list.map(({ address, port }) => `${address}:${port}`))].join(' ');

/** `where it is asked for → who answers` of each port. */
const plan = (spec: Service['spec'], ...slices: EndpointSlice[]) =>
  planService(service(spec), slices, surroundings).ports.map(
    (port: PortTraffic) => `${text([...port.inside, ...port.outside])} → ${text(port.targets)}`,
  );

describe('a cluster IP', () => {
  it('forwards to all ready endpoints, each at its own port', () => {
    const slices = [
      slice([ready('10.244.0.2'), absent('10.244.0.3')]),
      slice([ready('10.244.0.4')], 9090),
    ];
    expect(plan({}, ...slices)).toEqual(['10.96.5.5:80 → 10.244.0.2:8080 10.244.0.4:9090']);
  });

  it('matches endpoints by the name and the protocol of the port', () => {
    const ports = [
      { name: 'http', port: 80 },
      { name: 'dns', port: 53, protocol: 'UDP' },
    ];
    const slices = [slice([ready('10.244.0.2')]), slice([ready('10.244.0.2')], 5353, 'dns')];
    const { ports: planned } = planService(service({ ports }), slices, surroundings);
    expect(planned.map(({ protocol, targets }) => `${protocol} ${text(targets)}`)).toEqual([
      'tcp 10.244.0.2:8080',
      'udp 10.244.0.2:5353',
    ]);
  });

  it('forwards to terminating endpoints only if there are no ready ones', () => {
    expect(plan({}, slice([ready('10.244.0.2'), ending('10.244.0.3')]))).toEqual([
      '10.96.5.5:80 → 10.244.0.2:8080',
    ]);
    expect(plan({}, slice([absent('10.244.0.2'), ending('10.244.0.3')]))).toEqual([
      '10.96.5.5:80 → 10.244.0.3:8080',
    ]);
  });

  it('stays in the plan when the Service has no endpoints, so that connections are refused', () => {
    const { virtual, ports } = planService(service({}), [], surroundings);
    expect(virtual).toEqual(['10.96.5.5']);
    expect(ports).toMatchObject([{ targets: [] }]);
  });

  it.each([{ clusterIP: 'None' }, { type: 'ExternalName', clusterIP: '' }])(
    'is not planned for a Service with %j',
    (spec) => expect(plan(spec, slice([ready('10.244.0.2')]))).toEqual([]),
  );

  it('is not planned for the Service of the API server', () => {
    const { virtual, ports } = planService(service({ clusterIP: '10.96.0.1' }), [], surroundings);
    expect([virtual, ports]).toEqual([[], []]);
  });
});

it("with internalTrafficPolicy: Local, traffic goes to the endpoints on the client's node, even terminating ones", () => {
  const endpoints = [ready('10.244.0.2'), ending('10.244.1.2', 'node-1')];
  const spec = { internalTrafficPolicy: 'Local' };
  const { ports } = planService(service(spec), [slice(endpoints)], surroundings);
  expect(ports[0]?.near?.map(({ from, targets }) => `${from} ${text(targets)}`)).toEqual([
    '10.244.0.0/24 10.244.0.2:8080',
    '10.244.1.0/24 10.244.1.2:8080',
  ]);
});

it('a Service with the service-proxy-name label and EndpointSlices with the headless label are not proxied', () => {
  const slices = [slice([ready('10.244.0.2')])];
  const labelled = (key: string) => ({ namespace: 'shop', name: 'web', labels: { [key]: '' } });
  const other = labelled('service.kubernetes.io/service-proxy-name');
  const foreign = { ...service({}), metadata: other };
  expect(planService(foreign, slices, surroundings)).toEqual({ virtual: ['10.96.5.5'], ports: [] });
  const headless = labelled('service.kubernetes.io/headless');
  expect(plan({}, ...slices.map((own) => ({ ...own, metadata: headless })))).toEqual([
    '10.96.5.5:80 → ',
  ]);
});

it('a planned Service port has the session affinity timeout of its Service', () => {
  const seconds = (spec: Service['spec']) =>
    planService(service(spec), [], surroundings).ports[0]?.affinitySeconds;
  expect(seconds({})).toBe(undefined);
  expect(seconds({ sessionAffinity: 'ClientIP' })).toBe(10_800);
  const sessionAffinityConfig = { clientIP: { timeoutSeconds: 60 } };
  expect(seconds({ sessionAffinity: 'ClientIP', sessionAffinityConfig })).toBe(60);
});

describe('other frontends', () => {
  const nodePort = { name: 'http', port: 80, nodePort: 30_080 };

  it("a node port is opened on every node and on the machine's loopback, and forwards to all endpoints", () => {
    const spec = { type: 'NodePort', ports: [nodePort] };
    expect(plan(spec, slice([ready('10.244.1.2', 'node-1')]))).toEqual([
      '10.96.5.5:80 → 10.244.1.2:8080',
      '127.0.0.1:30080 → 10.244.1.2:8080',
      '10.244.0.1:30080 10.244.1.1:30080 → 10.244.1.2:8080',
    ]);
  });

  it("with externalTrafficPolicy: Local, a connection to another node's node port goes to that node's pods", () => {
    const spec = { type: 'NodePort', ports: [nodePort], externalTrafficPolicy: 'Local' };
    const slices = [slice([ready('10.244.1.2', 'node-1')])];
    const { ports } = planService(service(spec), slices, surroundings);
    const near = ports.map((port) =>
      port.near?.map(({ from, targets }) => `${text(port.inside)} for ${from} → ${text(targets)}`),
    );
    expect(near).toEqual([
      undefined,
      undefined,
      ['10.244.0.1:30080 for 10.244.0.0/24 → 10.244.1.2:8080', '10.244.0.1:30080 for 0.0.0.0/0 → '],
      [
        '10.244.1.1:30080 for 10.244.1.0/24 → 10.244.1.2:8080',
        '10.244.1.1:30080 for 0.0.0.0/0 → 10.244.1.2:8080',
      ],
    ]);
  });

  it('a LoadBalancer gets its own address on the machine, unless it has a third-party loadBalancerClass', () => {
    const spec = { type: 'LoadBalancer', ports: [{ name: 'http', port: 80 }] };
    expect(plan(spec)).toEqual(['10.96.5.5:80 → ', '127.96.5.5:80 → ']);
    expect(plan({ ...spec, loadBalancerClass: 'example.com/lb' })).toEqual(['10.96.5.5:80 → ']);
  });

  it('externalIPs forward to the same endpoints as the cluster IP', () => {
    expect(plan({ externalIPs: ['192.0.2.7'] })).toEqual(['10.96.5.5:80 → ', '192.0.2.7:80 → ']);
  });
});
