import { describe, expect, it } from 'vitest';
import type { EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { serviceRecords, sliceRecords } from './service-records.ts';

const zone = 'cluster.local';

function service(spec: Service['spec']): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'nginx', namespace: 'shop' },
    spec,
  };
}

function slice(endpoints: EndpointSlice['endpoints'], ports: EndpointSlice['ports'] = []) {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'nginx-1', namespace: 'shop' },
    addressType: 'IPv4',
    endpoints,
    ports,
  } satisfies EndpointSlice;
}

const web0 = { addresses: ['10.244.0.7'], hostname: 'web-0', conditions: { ready: true } };
const headless = service({ clusterIP: 'None', selector: { app: 'web' } });

describe('the records of a Service', () => {
  it('SS-906, SS-907: a ready endpoint of a headless Service has A records for the Service and its hostname', () => {
    const records = sliceRecords(headless, slice([web0]), zone);
    expect(records).toContainEqual(
      expect.objectContaining({
        name: 'nginx.shop.svc.cluster.local',
        type: 'A',
        address: '10.244.0.7',
      }),
    );
    expect(records).toContainEqual(
      expect.objectContaining({
        name: 'web-0.nginx.shop.svc.cluster.local',
        type: 'A',
        address: '10.244.0.7',
      }),
    );
  });

  it('SS-908: an endpoint that is not ready has no record', () => {
    const notReady = { ...web0, conditions: { ready: false } };
    expect(sliceRecords(headless, slice([notReady]), zone)).toEqual([]);
  });

  it('SS-909: the SRV records of a Service or endpoint have all ports, and a named port has its own record', () => {
    const ports = [
      { name: 'http', port: 80, protocol: 'TCP' },
      { name: '', port: 81, protocol: 'TCP' },
    ];
    const name = 'nginx.shop.svc.cluster.local';
    const target = 'web-0.nginx.shop.svc.cluster.local';
    expect(sliceRecords(headless, slice([web0], ports), zone)).toMatchObject([
      { name, serves: { target, ports: [80, 81] } },
      { name: `_http._tcp.${name}`, serves: { target, ports: [80] } },
      { name: target, serves: { target, ports: [80, 81] } },
      { name: '7.0.244.10.in-addr.arpa', type: 'PTR', target },
    ]);
  });

  it('SS-910: an endpoint without hostname is named after its address', () => {
    const anonymous = { addresses: ['10.244.0.9'], conditions: { ready: true } };
    const records = sliceRecords(headless, slice([anonymous]), zone);
    expect(records.map(({ name }) => name)).toEqual([
      'nginx.shop.svc.cluster.local',
      '10-244-0-9.nginx.shop.svc.cluster.local',
      '9.0.244.10.in-addr.arpa',
    ]);
  });

  it('SS-912: the name of a ClusterIP Service has its address, and not those of its endpoints', () => {
    const clusterIp = service({ clusterIP: '10.96.4.2', ports: [{ name: 'http', port: 80 }] });
    const records = [
      ...serviceRecords(clusterIp, zone),
      ...sliceRecords(clusterIp, slice([web0]), zone),
    ];
    expect(records.map(({ name, type }) => `${type} ${name}`)).toEqual([
      'A nginx.shop.svc.cluster.local',
      'A _http._tcp.nginx.shop.svc.cluster.local',
      'PTR 2.4.96.10.in-addr.arpa',
      'A web-0.nginx.shop.svc.cluster.local',
      'PTR 7.0.244.10.in-addr.arpa',
    ]);
  });

  it('an ExternalName Service has a CNAME record', () => {
    const external = service({ type: 'ExternalName', externalName: 'DB.example.com.' });
    expect(serviceRecords(external, zone)).toEqual([
      { name: 'nginx.shop.svc.cluster.local', type: 'CNAME', target: 'db.example.com' },
    ]);
  });
});
