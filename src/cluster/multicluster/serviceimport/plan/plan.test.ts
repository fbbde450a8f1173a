import { expect, test } from 'vitest';
import type { EndpointSlice, Service, ServicePort } from '../../../../core/api/generated/types.ts';
import type { ExportedService } from '../../../../core/api/multicluster/exported-service.ts';
import type { ServiceExport } from '../../../../core/api/multicluster/service-resources.ts';
import { mergeExports, type MergedExport, type ClusterExport } from './merge-exports.ts';
import { exportConditions, planExport } from './plan-export.ts';
import { derivedName, planDependents, planImport, exportsOfPeers } from './plan-import.ts';

const place = { namespace: 'shop', name: 'nginx' };
const NOW = '2026-03-01T00:00:00Z';
const http = { name: 'http', port: 80, protocol: 'TCP' };

const wishOf = (day: number): ServiceExport => ({
  apiVersion: 'multicluster.x-k8s.io/v1alpha1',
  kind: 'ServiceExport',
  metadata: { ...place, creationTimestamp: `2026-01-0${day}T00:00:00Z` },
});
const serviceOf = (spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: place,
  spec: { ports: [http], ...spec },
});
const slice: EndpointSlice = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { ...place, name: 'nginx-x' },
  addressType: 'IPv4',
  ports: [http],
  endpoints: [
    { addresses: ['10.244.0.2'], hostname: 'web-0', nodeName: 'n', targetRef: { kind: 'Pod' } },
    { addresses: ['192.0.2.1'] },
  ],
};
const sourceOf = (cluster: string, day: number, spec: Service['spec'] = {}): ClusterExport => ({
  cluster,
  service: planExport(wishOf(day), serviceOf(spec), [slice]) as ExportedService,
});
const merged = (...sources: ClusterExport[]) => mergeExports(sources) as MergedExport;
const said = (outcome: Parameters<typeof exportConditions>[1]) =>
  exportConditions(wishOf(1), outcome, NOW).map(
    (condition) => `${condition.type} ${condition.status} ${condition.reason}`,
  );

test("an exported endpoint has the pod's address and hostname, but no node", () => {
  expect(sourceOf('a', 1).service.slices[0]?.endpoints).toEqual([
    { addresses: ['10.244.0.2'], hostname: 'web-0', conditions: {} },
  ]);
});

test.each([
  [undefined, 'NoService'],
  [serviceOf({ type: 'ExternalName' }), 'InvalidServiceType'],
])('an export of a missing or an ExternalName Service has Valid=False', (service, reason) => {
  const outcome = planExport(wishOf(1), service, []);
  expect('reason' in outcome && said(outcome)).toEqual([
    `Valid False ${reason}`,
    'Ready False Failed',
    'Conflict False NoConflicts',
  ]);
});

test('the oldest ServiceExport takes precedence in a conflict, and the Conflict condition names its cluster', () => {
  const sources = [
    sourceOf('a', 2, { sessionAffinity: 'ClientIP' }),
    sourceOf('b', 1, { clusterIP: 'None' }),
  ];
  const { spec, conflicts } = merged(...sources);
  expect(merged(...sources.toReversed())).toEqual(merged(...sources));
  expect(spec).toMatchObject({ type: 'Headless', sessionAffinity: 'None' });
  expect(said(conflicts).at(-1)).toBe('Conflict True TypeConflict,SessionAffinityConflict');
  expect(conflicts[0]?.message).toContain('the oldest export, from b, takes precedence');
  expect(merged(sourceOf('a', 1), sourceOf('b', 2)).conflicts).toEqual([]);
});

test.each<[ServicePort, number[]]>([
  [{ name: 'sql', port: 5432 }, [80, 5432]],
  [{ name: 'http', port: 8080 }, [80]],
  [{ name: 'web', port: 80 }, [80]],
  [{ name: 'dns', port: 80, protocol: 'UDP' }, [80, 80]],
  [{ port: 81 }, [80]],
])('the ports of two ServiceExports are merged unless they collide: %j', (port, numbers) => {
  const { spec, conflicts } = merged(sourceOf('a', 1), sourceOf('b', 2, { ports: [port] }));
  expect(spec.ports.map((importedPort) => importedPort.port)).toEqual(numbers);
  expect(conflicts.map(({ reason }) => reason)).toEqual(['PortConflict']);
});

test('ServiceExport conditions that are up to date are not written again', () => {
  const conditions = exportConditions(wishOf(1), [], NOW);
  expect(exportConditions({ ...wishOf(1), status: { conditions } }, [], 'later')).toBe(conditions);
});

test('only a ClusterSetIP ServiceImport gets a derived Service, with one EndpointSlice per exporting cluster', () => {
  const sources = [sourceOf('a', 1), sourceOf('b', 2)];
  const owner = planImport(place, merged(...sources), serviceOf({ clusterIP: '10.96.0.7' }));
  expect(owner.spec?.ips).toEqual(['10.96.0.7']);
  const { derived, slices } = planDependents(owner, sources);
  expect(derived?.metadata.name).toBe(derivedName('nginx'));
  expect(new Set(slices.map(({ metadata }) => metadata.name)).size).toBe(2);
  expect(slices[1]?.metadata.labels).toMatchObject({
    'kubernetes.io/service-name': derivedName('nginx'),
    'multicluster.kubernetes.io/service-name': 'nginx',
    'multicluster.kubernetes.io/source-cluster': 'b',
  });
  const headless = [sourceOf('a', 1, { clusterIP: 'None' })];
  const without = planImport(place, merged(...headless), derived);
  expect(without.spec?.ips).toBeUndefined();
  expect(planDependents(without, headless).derived).toBeUndefined();
});

test('a ServiceImport is kept after a restart until its cluster announces that the export is gone', () => {
  const stored = planImport(place, merged(sourceOf('b', 1)), undefined);
  const current = { ...stored, status: { clusters: [{ cluster: 'b' }] } };
  const unheard = ['b', 'c'].map((id) => ({ id, exports: undefined }));
  const kept = exportsOfPeers('shop/nginx', unheard, current);
  expect(kept).toMatchObject([{ cluster: 'b', service: { slices: [] } }]);
  expect(planImport(place, merged(...kept), undefined)).toEqual(stored);
  expect(exportsOfPeers('shop/nginx', [{ id: 'b', exports: new Map() }], current)).toEqual([]);
});
