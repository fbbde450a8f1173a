// The CRDs of the Multi-Cluster Services API. Applying the upstream CRDs replaces ours.
import {
  conditions,
  keyedBy,
  oneOf,
  port,
  boundedList,
  withDefault,
} from '../gateway/schema-parts.ts';
import type { CustomResourceDefinition } from '../generated/types.ts';
import { buildSnapshotCrd, list, object, text, textMap } from '../snapshot/definition-parts.ts';
import { serviceExports, serviceImports } from './service-resources.ts';

const statusOf = (type: string) =>
  [type, 'string', `.status.conditions[?(@.type=="${type}")].status`] as const;

const importSpec = object(
  {
    type: oneOf('ClusterSetIP', 'Headless'),
    ports: list(
      object({ name: text, protocol: withDefault(text, 'TCP'), appProtocol: text, port }, 'port'),
    ),
    ips: boundedList(2, text),
    ipFamilies: boundedList(2, text),
    sessionAffinity: text,
    sessionAffinityConfig: object({ clientIP: object({ timeoutSeconds: { type: 'integer' } }) }),
  },
  'ports',
  'type',
);

export const multiClusterDefinitions = (): CustomResourceDefinition[] => [
  buildSnapshotCrd(serviceExports, {
    schema: object({
      spec: object({ exportedLabels: textMap, exportedAnnotations: textMap }),
      status: object({ conditions }),
    }),
    columns: [statusOf('Valid'), statusOf('Conflict')],
  }),
  buildSnapshotCrd(serviceImports, {
    schema: object({
      spec: importSpec,
      status: object({
        clusters: keyedBy('cluster', list(object({ cluster: text }, 'cluster'))),
        conditions,
      }),
    }),
    columns: [
      ['Type', 'string', '.spec.type'],
      ['IP', 'string', '.spec.ips'],
    ],
  }),
];
