import { expect, test } from 'vitest';
import type { APIService, EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { conditionAfterProbe, unreachableCondition } from './availability.ts';

const registration: APIService = {
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: 'v1.ext.example.com' },
  spec: {
    group: 'ext.example.com',
    version: 'v1',
    groupPriorityMinimum: 1,
    versionPriority: 1,
    service: { namespace: 'n', name: 's', port: 443 },
  },
};
const serviceOf = (spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 's' },
  spec,
});
const service = serviceOf({ type: 'ClusterIP', ports: [{ name: 'api', port: 443 }] });
const sliceOf = (ready: boolean, name = 'api'): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 's-1' },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready } }],
  ports: [{ name, port: 8443 }],
});

test.each([
  ['ServiceNotFound', 'service/s in "n" is not present', undefined, []],
  [
    'ServicePortError',
    'service/s in "n" is not listening on port 443',
    serviceOf({ type: 'ClusterIP', ports: [{ port: 80 }] }),
    [sliceOf(true)],
  ],
  ['EndpointsNotFound', 'cannot find endpointslices for service/s in "n"', service, []],
  [
    'MissingEndpoints',
    'endpointslices for service/s in "n" have no addresses with port name "api"',
    service,
    [sliceOf(false), sliceOf(true, 'other')],
  ],
])('the availability of an APIService with %s is %s', (reason, message, found, slices) => {
  const verdict = { type: 'Available', status: 'False', reason, message };
  expect(unreachableCondition(registration, { service: found, slices })).toEqual(verdict);
});

test('an APIService whose Service has ready endpoints, or is an ExternalName, is not reported as unreachable', () => {
  expect(unreachableCondition(registration, { service, slices: [sliceOf(true)] })).toBeUndefined();
  const outside = serviceOf({ type: 'ExternalName', externalName: 'example.com' });
  expect(unreachableCondition(registration, { service: outside, slices: [] })).toBeUndefined();
});

test('the result of the discovery check sets the condition Available', () => {
  expect(conditionAfterProbe(undefined)).toMatchObject({ status: 'True', reason: 'Passed' });
  expect(conditionAfterProbe('EOF')).toMatchObject({
    reason: 'FailedDiscoveryCheck',
    message: 'EOF',
  });
});
