// Computes the Available condition of an APIService, with upstream's reasons and messages.
import { servingBackends, backendsOf } from '../../../../core/api/discovery/slices-of-service.ts';
import type {
  APIService,
  APIServiceCondition,
  EndpointSlice,
  Service,
} from '../../../../core/api/generated/types.ts';

export type AvailabilityCondition = Pick<
  APIServiceCondition,
  'type' | 'status' | 'reason' | 'message'
>;

export interface ServiceBackends {
  /** The Service that the API service names. */
  readonly service: Service | undefined;
  /** The EndpointSlices of that Service. */
  readonly slices: readonly EndpointSlice[];
}

const unavailable = (reason: string, message: string): AvailabilityCondition => ({
  type: 'Available',
  status: 'False',
  reason,
  message,
});

/** The condition if the Service cannot be reached at all; undefined if it should be probed. */
export function unreachableCondition(
  { spec }: APIService,
  { service, slices }: ServiceBackends,
): AvailabilityCondition | undefined {
  const { namespace = '', name = '', port = 443 } = spec?.service ?? {};
  const where = `service/${name} in ${JSON.stringify(namespace)}`;
  if (!service) return unavailable('ServiceNotFound', `${where} is not present`);
  if ((service.spec?.type ?? 'ClusterIP') !== 'ClusterIP') return undefined;
  const wanted = service.spec?.ports?.find((own) => own.port === port);
  if (!wanted) return unavailable('ServicePortError', `${where} is not listening on port ${port}`);
  if (slices.length === 0) {
    return unavailable('EndpointsNotFound', `cannot find endpointslices for ${where}`);
  }
  const portName = wanted.name ?? '';
  if (servingBackends(backendsOf(slices, portName)).length > 0) return undefined;
  const what = `have no addresses with port name ${JSON.stringify(portName)}`;
  return unavailable('MissingEndpoints', `endpointslices for ${where} ${what}`);
}

/** The condition after a discovery probe, which failed if `failure` is set. */
export function conditionAfterProbe(failure: string | undefined): AvailabilityCondition {
  if (failure !== undefined) return unavailable('FailedDiscoveryCheck', failure);
  return { type: 'Available', status: 'True', reason: 'Passed', message: 'all checks passed' };
}
