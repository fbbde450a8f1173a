// Computes the exported service and the status of a ServiceExport (KEP-1645).
import type { Condition, EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { setCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { ExportedService } from '../../../../core/api/multicluster/exported-service.ts';
import type { ServiceExport } from '../../../../core/api/multicluster/service-resources.ts';
import type { ExportConflict } from './merge-exports.ts';

export interface InvalidExportReason {
  readonly reason: 'NoService' | 'InvalidServiceType';
  readonly message: string;
}

/**
 * Computes what a ServiceExport exports, or why it is refused. `slices` are the Service's
 * EndpointSlices.
 */
export function planExport(
  wish: ServiceExport,
  service: Service | undefined,
  slices: readonly EndpointSlice[],
): ExportedService | InvalidExportReason {
  if (!service) return { reason: 'NoService', message: 'there is no Service of this name' };
  const { type, clusterIP, ports = [], sessionAffinity = 'None' } = service.spec ?? {};
  if (type === 'ExternalName') {
    return { reason: 'InvalidServiceType', message: 'an ExternalName Service cannot be exported' };
  }
  const config = service.spec?.sessionAffinityConfig;
  return {
    namespace: namespaceOf(wish),
    name: nameOf(wish),
    since: wish.metadata.creationTimestamp ?? '',
    spec: {
      type: clusterIP === 'None' ? 'Headless' : 'ClusterSetIP',
      ports: ports.map(({ name, protocol = 'TCP', appProtocol, port }) => ({
        ...(name && { name }),
        ...(appProtocol && { appProtocol }),
        protocol,
        port,
      })),
      sessionAffinity,
      ...(config && { sessionAffinityConfig: config }),
    },
    labels: wish.spec?.exportedLabels ?? {},
    annotations: wish.spec?.exportedAnnotations ?? {},
    slices: slices
      .filter(({ addressType }) => addressType === 'IPv4')
      .toSorted((one, other) => (nameOf(one) < nameOf(other) ? -1 : 1))
      .map((slice) => ({
        name: nameOf(slice),
        ports: slice.ports ?? [],
        // Export only pod endpoints, because other addresses may belong to the host.
        endpoints: (slice.endpoints ?? [])
          .filter(({ targetRef }) => targetRef?.kind === 'Pod')
          .map(({ addresses, hostname, conditions = {} }) => ({
            addresses,
            conditions,
            ...(hostname && { hostname }),
          })),
      })),
  };
}

/** Returns the existing list of conditions if nothing changes. `now` is an RFC 3339 time. */
export function exportConditions(
  { metadata, status }: ServiceExport,
  outcome: InvalidExportReason | readonly ExportConflict[],
  now: string,
): readonly Condition[] {
  const observedGeneration = metadata.generation ?? 1;
  return saidOf(outcome).reduce<readonly Condition[]>(
    (all, [type, holds, reason, message]) =>
      setCondition(
        all,
        { type, status: holds ? 'True' : 'False', reason, message, observedGeneration },
        now,
      ),
    status?.conditions ?? [],
  );
}

type ConditionFields = readonly [type: string, holds: boolean, reason: string, message: string];

const NO_CONFLICT: ConditionFields = [
  'Conflict',
  false,
  'NoConflicts',
  'no other export differs from it',
];

function saidOf(outcome: InvalidExportReason | readonly ExportConflict[]): ConditionFields[] {
  if ('reason' in outcome) {
    const { reason, message } = outcome;
    return [['Valid', false, reason, message], ['Ready', false, 'Failed', message], NO_CONFLICT];
  }
  const reasons = outcome.map(({ reason }) => reason).join(',');
  const messages = outcome.map(({ message }) => message).join('; ');
  return [
    ['Valid', true, 'Valid', 'the Service can be exported'],
    ['Ready', true, 'Exported', 'the Service is exported'],
    outcome.length === 0 ? NO_CONFLICT : ['Conflict', true, reasons, messages],
  ];
}
