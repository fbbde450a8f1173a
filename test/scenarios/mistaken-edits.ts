// Edits that a StatefulSet refuses, and similar ones that it accepts.
import type { Container, PodSpec } from '../../src/core/api/generated/types.ts';
import { StatusError } from '../../src/core/api/meta/status-error.ts';
import { ordinalSets, type AnySet, type AnySetSpec } from '../../src/core/api/ordinal/any-set.ts';
import { groupVersion } from '../../src/core/api/resource-definition.ts';
import { statefulSets } from '../../src/core/api/resources.ts';
import type { Client } from '../../src/core/client/client.ts';

interface Parts {
  readonly spec: AnySetSpec;
  readonly pod: PodSpec;
  readonly labels: Record<string, string>;
  readonly main: Container;
  readonly init: Container;
}

export type Edit = (parts: Parts) => unknown;

const storage = (size: string) => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: size } },
});

export function editedSet(namespace: string, edit: Edit): AnySet {
  const main = { name: 'main', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] };
  const init = { name: 'init', image: 'db' };
  const pod = { initContainers: [init], containers: [{ name: 'first', image: 'other' }, main] };
  const labels = { app: 'db' };
  const spec = {
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    template: { metadata: { labels }, spec: pod },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage('1Gi') }],
  };
  edit({ spec, pod, labels, main, init });
  const metadata = { namespace, name: 'db' };
  return { apiVersion: groupVersion(ordinalSets), kind: 'OrdinalSet', metadata, spec };
}

/** The refusal of each kind in a dry run, or undefined if it is accepted. */
export async function verdictsOn(client: Client, set: AnySet) {
  const verdict = async (resource: typeof ordinalSets) => {
    const object = { ...set, apiVersion: groupVersion(resource), kind: resource.kind };
    try {
      await client.resource(resource).create(object, { dryRun: true });
      return undefined;
    } catch (error) {
      if (!(error instanceof StatusError) || error.code >= 500) throw error;
      return error.message;
    }
  };
  return { StatefulSet: await verdict(statefulSets), OrdinalSet: await verdict(ordinalSets) };
}

const set =
  (part: 'spec' | 'pod' | 'labels' | 'main' | 'init', fields: object): Edit =>
  (parts) =>
    Object.assign(parts[part], fields);

const TWO_HANDLERS = { exec: { command: ['true'] }, tcpSocket: { port: 5432 } };
const FROM_SECRET = { secretKeyRef: { name: 'a', key: 'b' } };
const selecting = (operator: string, key: string, ...values: string[]) =>
  set('spec', {
    selector: { matchExpressions: [{ key, operator, ...(values.length > 0 && { values }) }] },
  });

/** The title, the edit, and what the message must name. */
export const MISTAKES: [string, Edit, string][] = [
  [
    'memory: 2GB',
    set('main', { resources: { limits: { memory: '2GB' } } }),
    'containers[main].resources.limits.memory: Invalid value: "2GB"',
  ],
  [
    'a malformed request of an init container',
    set('init', { resources: { requests: { cpu: 'one', memory: null } } }),
    'initContainers[init].resources.requests.cpu',
  ],
  [
    'a malformed size of a claim template',
    set('spec', { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage('10GB') }] }),
    'volumeClaimTemplates[data].spec.resources.requests.storage',
  ],
  [
    'a malformed size of an emptyDir',
    set('pod', { volumes: [{ name: 'tmp', emptyDir: { sizeLimit: '1gb' } }] }),
    'volumes[tmp].emptyDir.sizeLimit',
  ],
  [
    'a request above its limit',
    set('main', { resources: { requests: { memory: '1Gi' }, limits: { memory: '1G' } } }),
    'containers[main].resources.requests.memory',
  ],
  [
    'an unquoted request above its limit',
    set('init', { resources: { requests: { cpu: 1.5 }, limits: { cpu: 1 } } }),
    'initContainers[init].resources.requests.cpu',
  ],
  [
    'a mount of a missing volume',
    set('init', { volumeMounts: [{ name: 'dat', mountPath: '/data' }] }),
    'initContainers[init].volumeMounts: Not found: "dat"',
  ],
  [
    'a long port name',
    set('main', { ports: [{ name: 'postgresql-metrics', containerPort: 9187 }] }),
    'containers[main].ports: Invalid value: "postgresql-metrics"',
  ],
  [
    'a port name with an underscore',
    set('main', { ports: [{ name: 'pg_main', containerPort: 5432 }] }),
    'containers[main].ports',
  ],
  [
    'a label value with a plus',
    set('labels', { chart: 'db-1.2.0+build' }),
    'metadata.labels.chart',
  ],
  ['a long label value', set('labels', { checksum: 'a'.repeat(64) }), 'metadata.labels.checksum'],
  [
    'a label that the selector does not match',
    set('labels', { app: 'db2' }),
    'metadata.labels.app: Invalid value: "db2"',
  ],
  [
    'a label that an expression of the selector lacks',
    selecting('In', 'app', 'a', 'b'),
    'metadata.labels.app',
  ],
  [
    'a missing label that the selector requires',
    selecting('Exists', 'tier'),
    'metadata.labels.tier',
  ],
  [
    'a readiness probe with two handlers',
    set('main', { readinessProbe: TWO_HANDLERS }),
    'containers[main].readinessProbe',
  ],
  [
    'a startup probe of a sidecar with two handlers',
    set('init', { restartPolicy: 'Always', startupProbe: TWO_HANDLERS }),
    'initContainers[init].startupProbe',
  ],
  [
    'value beside valueFrom',
    set('main', { env: [{ name: 'A', value: '1', valueFrom: FROM_SECRET }] }),
    'containers[main].env[A]',
  ],
  [
    'OnDelete beside rollingUpdate',
    set('spec', { updateStrategy: { type: 'OnDelete', rollingUpdate: { partition: 0 } } }),
    'spec.updateStrategy.rollingUpdate',
  ],
  ['an empty image', set('main', { image: '' }), 'containers[main].image'],
  ['a null image', set('main', { image: null }), 'containers[main].image'],
  ['a missing image', set('init', { image: undefined }), 'initContainers[init].image'],
];

export const CORRECT_EDITS: [string, Edit][] = [
  ['the unchanged set', () => {}],
  [
    'unquoted, padded and null quantities',
    set('main', {
      resources: {
        requests: { cpu: 0.5, memory: ' 1e9 ', 'ephemeral-storage': null },
        limits: { cpu: 1, memory: 1_000_000_000 },
      },
    }),
  ],
  [
    'a request that equals its limit in another unit',
    set('main', { resources: { requests: { memory: '1024Mi' }, limits: { memory: '1Gi' } } }),
  ],
  [
    'ports with a name of 15 characters and without one',
    set('main', { ports: [{ name: 'tcp-postgresql1', containerPort: 1 }, { containerPort: 2 }] }),
  ],
  [
    'empty values instead of the defaults',
    set('spec', {
      podManagementPolicy: '',
      updateStrategy: { type: '' },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: '', whenScaled: '' },
    }),
  ],
  ['empty and null label values', set('labels', { empty: '', none: null })],
  [
    'a null value in the selector',
    (parts) => {
      set('labels', { tier: '' })(parts);
      set('spec', { selector: { matchLabels: { app: 'db', tier: null } } })(parts);
    },
  ],
  ['a selector with an expression', selecting('NotIn', 'tier', 'web')],
  [
    'an empty value beside valueFrom',
    set('main', { env: [{ name: 'A', value: '', valueFrom: FROM_SECRET }] }),
  ],
  [
    'a probe whose second handler is null',
    set('main', { livenessProbe: { ...TWO_HANDLERS, exec: null } }),
  ],
  [
    'OnDelete with a null rollingUpdate',
    set('spec', { updateStrategy: { type: 'OnDelete', rollingUpdate: null } }),
  ],
];
