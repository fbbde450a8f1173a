// Decides whether a linked cluster may open a connection, by the objects of this cluster.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import { splitKey } from '../../../core/api/meta/object.ts';
import { serviceExports } from '../../../core/api/multicluster/service-resources.ts';
import { networkPolicies } from '../../../core/api/other-resources.ts';
import { endpointSlices, pods, services } from '../../../core/api/resources.ts';
import type { InformerFactory } from '../../../core/client/informer.ts';
import type { Flow } from '../../net/transport/flow.ts';
import type { FlowAdmissionResult } from './link-transport.ts';
import { admitFlow, type ExportedEndpoint } from './plan/admit-flow.ts';

const BY_ADDRESS = 'link-address';

/**
 * Creates the check for incoming flows. A flow's source address must already be translated for this
 * cluster.
 */
export function createFlowAdmission(
  informers: InformerFactory,
): (flow: Flow) => FlowAdmissionResult {
  const slices = informers.informer(endpointSlices);
  const exports = informers.informer(serviceExports);
  const serviceInformer = informers.informer(services);
  const podInformer = informers.informer(pods);
  const policies = informers.informer(networkPolicies);
  slices.addIndex(BY_ADDRESS, ({ endpoints }) =>
    (endpoints ?? []).flatMap((endpoint) => endpoint.addresses),
  );
  const endpointsAt = (address: string) =>
    slices.lister.byIndex(BY_ADDRESS, address).flatMap((slice): ExportedEndpoint[] => {
      const place = splitKey(serviceKeyOf(slice));
      const service = exports.lister.get(place) && serviceInformer.lister.get(place);
      if (!service) return [];
      return (slice.endpoints ?? [])
        .filter(({ addresses }) => addresses.includes(address))
        .map(({ targetRef }) => podInformer.lister.get({ ...place, name: targetRef?.name ?? '' }))
        .map((pod) => ({ service, slice, pod }));
    });
  return (flow) => {
    if (!policies.hasSynced) return 'unknown';
    const asked = { ...flow, protocol: flow.protocol.toUpperCase() };
    return admitFlow(asked, endpointsAt(flow.address), policies.lister.list());
  };
}
