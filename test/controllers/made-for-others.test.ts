// Objects that controllers make for what somebody has written: claims of ephemeral volumes, slices
// of hand-written Endpoints.
import { expect, it } from 'vitest';
import {
  endpoints,
  endpointSlices,
  persistentVolumeClaims,
  pods,
  services,
} from '../../src/core/api/resources.ts';
import { podOf, useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: '*' });

it('a pod with a generic ephemeral volume gets its own PVC, which is deleted with the pod', async () => {
  const namespace = await cluster.namespace('ephemeral');
  const resources = { requests: { storage: '1Gi' } };
  const volumeClaimTemplate = {
    metadata: { labels: { kind: 'scratch' } },
    spec: { accessModes: ['ReadWriteOnce'], resources },
  };
  const volumes = [{ name: 'tmp', ephemeral: { volumeClaimTemplate } }];
  await cluster.create(pods, podOf(namespace, 'worker', { spec: { volumes } }));
  const name = { namespace, name: 'worker-tmp' };
  const labels = async () => (await cluster.get(persistentVolumeClaims, name))?.metadata.labels;
  await cluster.eventually(labels, { kind: 'scratch' });
  await cluster.client.resource(pods).delete({ namespace, name: 'worker' });
  await cluster.gone(persistentVolumeClaims, name);
});

it("an existing PVC with the ephemeral volume's name and another owner is left alone, and reported", async () => {
  const namespace = await cluster.namespace('ephemeral');
  const resources = { requests: { storage: '1Gi' } };
  const spec = { accessModes: ['ReadWriteOnce'], resources };
  await cluster.create(persistentVolumeClaims, {
    metadata: { namespace, name: 'worker-tmp' },
    spec,
  });
  const volumes = [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { spec } } }];
  await cluster.create(pods, podOf(namespace, 'worker', { spec: { volumes } }));
  const claim = `${namespace}/worker-tmp was not created for pod ${namespace}/worker`;
  const message = `FailedBinding: ephemeral volume tmp: PVC ${claim} (pod is not owner)`;
  await cluster.eventually(async () => (await cluster.eventsOf(namespace, 'worker'))[0], message);
});

it('endpoints of a Service without a selector are mirrored to a slice', async () => {
  const namespace = await cluster.namespace('mirror');
  const name = { namespace, name: 'old-db' };
  const ports = [{ name: 'pg', port: 5432 }];
  await cluster.create(services, { metadata: name, spec: { clusterIP: 'None', ports } });
  const subsets = [{ addresses: [{ ip: '192.0.2.10' }], ports }];
  await cluster.create(endpoints, { metadata: name, subsets });
  const addresses = async () => {
    const { items } = await cluster.client.resource(endpointSlices).list({ namespace });
    return items.flatMap((slice) =>
      (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses),
    );
  };
  await cluster.eventually(addresses, ['192.0.2.10']);
  const body = { subsets: [{ addresses: [{ ip: '192.0.2.20' }], ports }] };
  await cluster.client.resource(endpoints).patch(name, { type: 'merge', body });
  await cluster.eventually(addresses, ['192.0.2.20']);
  await cluster.client.resource(services).delete(name);
  await cluster.eventually(addresses, []);
  expect(await cluster.get(endpoints, name)).toBeUndefined();
});
