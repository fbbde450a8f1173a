// The pod template of a rack.
import {
  FIRST_VARIANT,
  memoryBytes,
  podSecurityContext,
  type Container,
  type EnvVar,
  type PodTemplateSpec,
  type Volume,
} from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { cassandraYaml } from './cassandra-yaml.ts';
import { childName, clientTlsVolume, CQL_PORT, labelsOf, OWNER_LABEL } from './names.ts';
import { DATA_DIR, FILES_DIR, HEAP_NEWSIZE, SCRIPT_COMMAND } from './node-script.ts';
import { READINESS_PROBE } from './readiness-probe.ts';

// The current variant (version) of the pod template. Changing the template of a released variant
// would restart every node that uses it, so add a new variant instead.
export const LATEST_VARIANT = 'v3';

const isBeforeV3 = (variant: string) => /^v[12]\b/.test(variant);

const DEFAULT_MEMORY = '2Gi';
/** Above 31 GiB, the JVM cannot use compressed pointers. */
const MAX_HEAP_MIB = 31 * 1024;
/** The user `cassandra` of the official image. */
const USER_ID = 999;
/** cassandra.yaml is part of the template, so that changing it causes a rolling update. */
const CONFIG_ANNOTATION = `${OWNER_LABEL}.yaml`;

export const rackLabels = (cassandra: Cassandra, rack: string) => ({
  ...labelsOf(cassandra),
  'databases.ordinal.dev/rack': childName(cassandra, rack),
});

export const memoryOf = ({ spec: { resources } }: Cassandra) =>
  resources?.limits?.['memory'] ?? resources?.requests?.['memory'] ?? DEFAULT_MEMORY;

/** Returns 0 if the spec has something that is not an amount of memory. */
export const memoryMiB = (cassandra: Cassandra) =>
  (memoryBytes(memoryOf(cassandra)) ?? 0) / 2 ** 20;

/** The operator's template and the user's patch, which together determine the pods. */
export function podTemplatesOf(cassandra: Cassandra, rack: string, variant: string) {
  const zone = cassandra.spec.zones[rack];
  const template: PodTemplateSpec = {
    metadata: {
      labels: rackLabels(cassandra, rack),
      annotations: { [CONFIG_ANNOTATION]: cassandraYaml(cassandra, variant) },
    },
    spec: {
      containers: [container(cassandra, rack, variant)],
      volumes: volumes(cassandra),
      securityContext: podSecurityContext(variant, USER_ID),
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: 'kubernetes.io/hostname',
          whenUnsatisfiable: 'ScheduleAnyway',
          labelSelector: { matchLabels: labelsOf(cassandra) },
        },
      ],
      ...(zone && { nodeSelector: { 'topology.kubernetes.io/zone': zone } }),
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      // Cassandra drains by itself on SIGTERM.
      terminationGracePeriodSeconds: 180,
    },
  };
  return { template, patch: cassandra.spec.template };
}

function container(cassandra: Cassandra, rack: string, variant: string): Container {
  const { image, version, resources } = cassandra.spec;
  // CRI-O refuses short image names.
  const repository = variant === FIRST_VARIANT ? 'cassandra' : 'docker.io/library/cassandra';
  return {
    name: 'cassandra',
    image: image ?? `${repository}:${version}`,
    args: [...SCRIPT_COMMAND, 'start'],
    env: environment(cassandra, rack, variant),
    resources: resources ?? { limits: { memory: DEFAULT_MEMORY } },
    // The port opens when the node has its data and has joined the ring.
    readinessProbe: isBeforeV3(variant)
      ? { tcpSocket: { port: CQL_PORT }, periodSeconds: 2, timeoutSeconds: 5 }
      : READINESS_PROBE,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'data', mountPath: DATA_DIR },
      { name: 'node', mountPath: `${FILES_DIR}/node` },
      ...secretVolumes(cassandra).map((name) => ({ name, mountPath: `${FILES_DIR}/${name}` })),
    ],
  };
}

const secretVolumes = (cassandra: Cassandra) => [
  ...new Set(['tls', 'superuser', clientTlsVolume(cassandra)]),
];

const fromField = (name: string, fieldPath: string) => ({
  name,
  valueFrom: { fieldRef: { fieldPath } },
});

function environment(cassandra: Cassandra, rack: string, variant: string): EnvVar[] {
  const { datacenter, jvmOptions } = cassandra.spec;
  const memory = memoryMiB(cassandra);
  return [
    { name: 'CASSANDRA_DC', value: datacenter },
    { name: 'CASSANDRA_RACK', value: rack },
    { name: 'MAX_HEAP_SIZE', value: `${Math.min(Math.floor(memory / 2), MAX_HEAP_MIB)}M` },
    // The node script sets HEAP_NEWSIZE too. Setting it here lets users run nodetool in the pod.
    ...(variant === FIRST_VARIANT ? [] : [{ name: 'HEAP_NEWSIZE', value: HEAP_NEWSIZE }]),
    { name: 'MAX_DIRECT_MEMORY_SIZE', value: `${Math.floor(memory / 4)}M` },
    { name: 'JVM_EXTRA_OPTS', value: jvmOptions.join(' ') },
    // For cqlsh --ssl.
    { name: 'SSL_CERTFILE', value: `${FILES_DIR}/${clientTlsVolume(cassandra)}/ca.crt` },
    fromField('POD_IP', 'status.podIP'),
    fromField('POD_NAMESPACE', 'metadata.namespace'),
    fromField('OBJECT', `metadata.labels['${OWNER_LABEL}']`),
  ];
}

function volumes(cassandra: Cassandra): Volume[] {
  const fieldRef = { fieldPath: `metadata.annotations['${CONFIG_ANNOTATION}']` };
  const sources = [
    { configMap: { name: childName(cassandra, 'ring') } },
    { downwardAPI: { items: [{ path: 'cassandra.yaml', fieldRef }] } },
  ];
  return [
    { name: 'node', projected: { sources } },
    ...secretVolumes(cassandra).map((name) => ({
      name,
      secret: { secretName: childName(cassandra, name) },
    })),
  ];
}
