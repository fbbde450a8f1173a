import { expect, test } from 'vitest';
import type {
  EndpointSlice,
  NetworkPolicy,
  Pod,
  Service,
} from '../../../../core/api/generated/types.ts';
import { admitFlow } from './admit-flow.ts';
import { translatePeerExports, readPeerAnnouncement } from './peer-exports.ts';

const metadata = { namespace: 'shop', name: 'web' };
const flow = { source: '242.1.0.2', address: '10.244.0.7', port: 80, protocol: 'TCP' };

function endpointOf({ clusterIP = '10.96.0.7', podIP = flow.address, hostNetwork = false } = {}) {
  return {
    service: { metadata, spec: { clusterIP } } as Service,
    slice: { metadata, ports: [{ port: 80 }] } as EndpointSlice,
    pod: { metadata, spec: { hostNetwork }, status: { podIP } } as Pod,
  };
}

test.each([
  ['a port of its Service', {}, {}, 'admitted'],
  ['another port', {}, { port: 81 }, 'unknown'],
  ['another protocol', {}, { protocol: 'UDP' }, 'unknown'],
  ['any port behind a headless one', { clusterIP: 'None' }, { port: 81 }, 'admitted'],
  ['a port of its node', { clusterIP: 'None', hostNetwork: true }, { port: 10_250 }, 'unknown'],
  ['an address that is not that of the pod', { podIP: '10.244.0.8' }, {}, 'unknown'],
])(
  'a connection from a linked cluster is admitted only to exported ports: %s',
  (_what, endpoint, asked, admission) => {
    expect(admitFlow({ ...flow, ...asked }, [endpointOf(endpoint)], [])).toBe(admission);
  },
);

test('NetworkPolicies match a remote pod by its NAT address, where they are enforced', () => {
  const under = (from: object, annotations = {}) => {
    const spec = { podSelector: {}, ingress: [{ from: [from] }] };
    const policy = { metadata: { ...metadata, annotations }, spec } as NetworkPolicy;
    return admitFlow(flow, [endpointOf()], [policy]);
  };
  expect(under({ podSelector: {} })).toBe('stopped');
  expect(under({ ipBlock: { cidr: '242.2.0.0/16' } })).toBe('stopped');
  expect(under({ ipBlock: { cidr: '242.0.0.0/8' } })).toBe('admitted');
  expect(under({ podSelector: {} }, { 'ordinal.dev/not-enforced': 'no nft' })).toBe('admitted');
});

test('a linked cluster can export only addresses of its own pods, and invalid data is ignored', () => {
  const endpoints = ['10.244.3.7', '10.96.0.1', '192.0.2.1'].map((one) => ({ addresses: [one] }));
  const slices = [{ name: 'x', ports: [], endpoints }];
  const told = { ...metadata, since: '', spec: { ports: [] }, labels: {}, annotations: {}, slices };
  const nonsense = [null, 7, { ...told, name: 'a/b' }, { ...told, name: 'c', slices: [{}] }];
  const pods = { network: '10.244.0.0/16', knownAs: '242.2.0.0/16' };
  const read = (exports: unknown) =>
    translatePeerExports(readPeerAnnouncement({ exports }).exports, pods);
  const exports = read([told, ...nonsense]);
  expect([...exports.keys()]).toEqual(['shop/web']);
  expect(exports.get('shop/web')?.slices[0]?.endpoints).toEqual([{ addresses: ['242.2.3.7'] }]);
  expect(read({}).size).toBe(0);
  expect(readPeerAnnouncement({ podNetwork: '0.0.0.0/0' }).podNetwork).toBeUndefined();
});
