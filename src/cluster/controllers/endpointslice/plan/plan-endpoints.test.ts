import { expect, it } from 'vitest';
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { buildEndpoints } from './plan-endpoints.ts';
import { groupEndpoints, endpointFingerprint } from './service-endpoints.ts';

const service = (ports: NonNullable<Service['spec']>['ports']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'shop' },
  spec: { clusterIP: 'None', selector: { app: 'web' }, ports },
});

/** A ready pod whose port `http` has the number. */
const buildPod = (name: string, podIP: string, containerPort: number): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'shop', uid: name },
  spec: { containers: [{ name: 'c', ports: [{ name: 'http', containerPort }] }] },
  status: { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: 'True' }] },
});

/** `addresses: ports` of each subset. */
const subsets = (ports: NonNullable<Service['spec']>['ports'], ...pods: Pod[]) =>
  buildEndpoints(service(ports), pods).subsets?.map(
    (subset) =>
      `${subset.addresses?.map(({ ip }) => ip).join()}: ` +
      (subset.ports ?? []).map(({ name, port, protocol }) => `${name} ${port}/${protocol}`).join(),
  );

const a = buildPod('a', '10.0.0.1', 8080);
const b = buildPod('b', '10.0.0.2', 9090);
const http = { name: 'http', port: 80, targetPort: 'http' };
const tls = { name: 'tls', port: 443 };

it('Service ports that resolve to the same pods and port numbers share one Endpoints subset', () => {
  expect(subsets([http, tls], a, b)?.toSorted()).toEqual([
    '10.0.0.1,10.0.0.2: tls 443/TCP',
    '10.0.0.1: http 8080/TCP',
    '10.0.0.2: http 9090/TCP',
  ]);
});

it('a named targetPort resolves to the port of a sidecar, but not to that of a regular init container', () => {
  const ports = [{ name: 'http', containerPort: 8080 }];
  const withInit = (restartPolicy?: string): Pod => {
    const init = { name: 'proxy', ports, ...(restartPolicy ? { restartPolicy } : {}) };
    return { ...a, spec: { initContainers: [init], containers: [{ name: 'c' }] } };
  };
  expect(subsets([http], withInit('Always'))).toEqual(['10.0.0.1: http 8080/TCP']);
  expect(subsets([http], withInit())).toEqual([]);
});

it('the ports of Endpoints are ordered as in Kubernetes, whatever their order in the Service', () => {
  const first = { name: 'a', port: 80 };
  const second = { name: 'b', port: 53, targetPort: 5353, protocol: 'UDP' };
  const expected = ['10.0.0.1: b 5353/UDP,a 80/TCP'];
  expect(subsets([first, second], a)).toEqual(expected);
  expect(subsets([second, first], a)).toEqual(expected);
});

it('a pod without the named port of a headless Service is in a slice without ports', () => {
  const none = { ...b, spec: { containers: [{ name: 'c' }] } };
  const slices = (of: Service) =>
    groupEndpoints(of, [a, none], () => true).map(({ ports, endpoints }) => [
      ports.map(({ port }) => port),
      endpoints.flatMap(({ addresses }) => addresses),
    ]);
  const headless = service([http]);
  expect(slices(headless)).toEqual([
    [[8080], ['10.0.0.1']],
    [[], ['10.0.0.2']],
  ]);
  const balanced = { ...headless, spec: { ...headless.spec, clusterIP: '10.96.0.9' } };
  expect(slices(balanced)).toEqual([[[8080], ['10.0.0.1']]]);
});

it('the Endpoints of a Service without ports have addresses but no ports', () => {
  expect(subsets([], b, a)).toEqual(['10.0.0.1,10.0.0.2: ']);
});

it("a pod's change affects its Services only if its address or its readiness changes", () => {
  const { status } = a;
  expect(endpointFingerprint({ ...a, status: { phase: 'Pending' } })).toBe(
    endpointFingerprint(undefined),
  );
  expect(endpointFingerprint({ ...a, status: { ...status, phase: 'Succeeded' } })).toBe(
    endpointFingerprint(undefined),
  );
  const started = { ...status, startTime: '2026-01-01T00:00:00Z' };
  expect(endpointFingerprint({ ...a, status: started })).toBe(endpointFingerprint(a));

  const unready = { ...status, conditions: [] };
  const ending = { ...a.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  const all = [a, b, { ...a, status: unready }, { ...a, metadata: ending }];
  expect(new Set(all.map(endpointFingerprint)).size).toBe(all.length);
});
