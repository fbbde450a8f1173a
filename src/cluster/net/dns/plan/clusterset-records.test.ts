import { expect, test } from 'vitest';
import type { Endpoint, EndpointSlice } from '../../../../core/api/generated/types.ts';
import type {
  ServiceImport,
  ServiceImportSpec,
} from '../../../../core/api/multicluster/service-resources.ts';
import { remoteOnlyPodRecords, importRecords } from './clusterset-records.ts';
import type { DnsRecord } from './record.ts';

const ports = [{ name: 'http', protocol: 'TCP', port: 80 }];
const importOf = (spec: Omit<ServiceImportSpec, 'ports'>): ServiceImport => ({
  apiVersion: 'multicluster.x-k8s.io/v1alpha1',
  kind: 'ServiceImport',
  metadata: { namespace: 'shop', name: 'nginx' },
  spec: { ...spec, ports },
});
const sliceOf = (cluster: string, ...endpoints: Endpoint[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    labels: {
      'multicluster.kubernetes.io/source-cluster': cluster,
      ...(cluster === 'b' && { 'ordinal.dev/linked': 'true' }),
    },
  },
  addressType: 'IPv4',
  ports,
  endpoints,
});
const lines = (records: DnsRecord[]) =>
  records.map((record) => {
    const { serves, ...plain } = { serves: undefined, ...record };
    const words = [
      ...Object.values(plain),
      ...(serves ? ['SRV', serves.target, ...serves.ports] : []),
    ];
    return words.join(' ').replaceAll('nginx.shop.svc.clusterset.local', '@');
  });
const far = { hostname: 'web-2', addresses: ['242.1.0.7'] };

test('a ClusterSetIP import has A and SRV records, but no per-cluster or per-pod names', () => {
  const service = importOf({ type: 'ClusterSetIP', ips: ['10.96.0.7'] });
  expect(lines(importRecords(service, [sliceOf('b', far)]))).toEqual([
    '@ A 10.96.0.7 SRV @ 80',
    '_http._tcp.@ A 10.96.0.7 SRV @ 80',
  ]);
});

test('a headless ServiceImport has records for the ready pods of all clusters', () => {
  const unready = { hostname: 'web-3', addresses: ['242.1.0.8'], conditions: { ready: false } };
  const slices = [sliceOf('a', { addresses: ['10.244.0.2'] }), sliceOf('b', far, unready)];
  expect(lines(importRecords(importOf({ type: 'Headless' }), slices))).toEqual([
    '@ A 10.244.0.2 SRV 10-244-0-2.a.@ 80',
    '_http._tcp.@ A 10.244.0.2 SRV 10-244-0-2.a.@ 80',
    '10-244-0-2.a.@ A 10.244.0.2',
    '@ A 242.1.0.7 SRV web-2.b.@ 80',
    '_http._tcp.@ A 242.1.0.7 SRV web-2.b.@ 80',
    'web-2.b.@ A 242.1.0.7',
    'web-2.@ A 242.1.0.7',
    '7.0.1.242.in-addr.arpa PTR web-2.b.@',
  ]);
});

test.each<[string, Endpoint['conditions'], boolean]>([
  ['is not here', undefined, true],
  ['has ended here', { ready: false, terminating: true }, true],
  ['is ready here', { ready: true }, false],
  ['starts here', { ready: false }, false],
  ['ends here, and is published all the same', { ready: true, terminating: true }, false],
])(
  "a pod's cluster.local name resolves to another cluster only if the pod is absent locally: the pod %s",
  (_what, conditions, leadsThere) => {
    const own = conditions
      ? [sliceOf('', { hostname: 'web-2', addresses: ['10.244.0.2'], conditions })]
      : [];
    // What this cluster exports is among the imported slices too, a moment later.
    const imported = [
      sliceOf('b', far),
      sliceOf('a', { hostname: 'web-0', addresses: ['10.244.0.3'] }),
    ];
    const records = remoteOnlyPodRecords(
      importOf({ type: 'Headless' }),
      { own, imported },
      'cluster.local',
    );
    expect(lines(records)).toEqual(
      leadsThere ? ['web-2.nginx.shop.svc.cluster.local A 242.1.0.7'] : [],
    );
  },
);
