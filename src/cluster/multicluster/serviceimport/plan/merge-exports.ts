// Merges the exports of one Service from several clusters (KEP-1645). Ports are combined, and
// otherwise the oldest export wins. Each cluster computes the same result independently.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { ExportedService } from '../../../../core/api/multicluster/exported-service.ts';
import type { ImportedPort } from '../../../../core/api/multicluster/service-resources.ts';

export interface ClusterExport {
  readonly cluster: string;
  readonly service: ExportedService;
  /** True for an export of another cluster. */
  readonly isLinked?: boolean;
}

export interface ExportConflict {
  readonly reason: string;
  readonly message: string;
}

export interface MergedExport extends Pick<ExportedService, 'spec' | 'labels' | 'annotations'> {
  readonly conflicts: readonly ExportConflict[];
}

const PROPERTIES: readonly [reason: string, what: string, (one: ExportedService) => unknown][] = [
  ['PortConflict', 'ports', ({ spec }) => spec.ports.map(portText).toSorted()],
  ['TypeConflict', 'type', ({ spec }) => spec.type],
  ['SessionAffinityConflict', 'sessionAffinity', ({ spec }) => spec.sessionAffinity],
  [
    'SessionAffinityConfigConflict',
    'sessionAffinityConfig',
    (service) => service.spec.sessionAffinityConfig,
  ],
  ['LabelsConflict', 'exportedLabels', ({ labels }) => labels],
  ['AnnotationsConflict', 'exportedAnnotations', ({ annotations }) => annotations],
];

/** Undefined if no cluster exports the Service. */
export function mergeExports(sources: readonly ClusterExport[]): MergedExport | undefined {
  const rank = ({ service, cluster }: ClusterExport) => `${service.since} ${cluster}`;
  const ordered = sources.toSorted((one, other) => (rank(one) < rank(other) ? -1 : 1));
  const [oldest] = ordered;
  if (!oldest) return undefined;
  const ports: ImportedPort[] = [];
  for (const port of ordered.flatMap(({ service }) => service.spec.ports)) {
    if (!ports.some((taken) => collide(taken, port))) ports.push(port);
  }
  const conflicts = PROPERTIES.flatMap(([reason, what, read]) => {
    const others = ordered.filter(({ service }) => !jsonEqual(read(service), read(oldest.service)));
    if (others.length === 0) return [];
    const who = others.map(({ cluster }) => cluster).join(', ');
    const rule = what === 'ports' ? 'they are merged, and where they conflict ' : '';
    const winner = `${rule}the oldest export, from ${oldest.cluster}, takes precedence`;
    return [{ reason, message: `${what} of ${who} and ${oldest.cluster} differ: ${winner}` }];
  });
  const { spec, labels, annotations } = oldest.service;
  return { spec: { ...spec, ports }, labels, annotations, conflicts };
}

function portText({ name = '', protocol, port, appProtocol = '' }: ImportedPort): string {
  return `${name} ${protocol} ${port} ${appProtocol}`;
}

/**
 * True if two ports cannot be in one Service. An unnamed port collides with every other, because it
 * must be the Service's only port.
 */
function collide(one: ImportedPort, other: ImportedPort): boolean {
  const isSameNumber = one.port === other.port && one.protocol === other.protocol;
  return isSameNumber || one.name === other.name || !one.name || !other.name;
}
