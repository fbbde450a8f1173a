// The pod template of the members.
import {
  FIRST_VARIANT,
  memoryBytes,
  podSecurityContext,
  userIdsOf,
  withUserIds,
  type Container,
  type LimitRange,
  type PodTemplateSpec,
  type ResourceQuota,
  type ResourceRequirements,
} from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import {
  HEALTHY_READINESS_GATE,
  keyfileSecretName,
  labelsOf,
  memberKeysSecretName,
  memberTlsSecretName,
  PORT,
  REPLICA_SET_NAME,
  ROLE_LABEL,
  TLS_DIR,
} from './names.ts';
import { finalStage, stageAnnotations, type PodStage } from './pod-stage.ts';

// The current variant (version) of the pod template. Changing the template of a released variant
// would restart every member that uses it, so add a new variant instead.
export const LATEST_VARIANT = 'v4';
const WITHOUT_REQUESTS = '-no-requests';
const LATEST_WITHOUT_REQUESTS = LATEST_VARIANT + WITHOUT_REQUESTS;

const isBeforeV3 = (variant: string) => /^v[12]\b/.test(variant);
const isBeforeV4 = (variant: string) => /^v[123]\b/.test(variant);

/**
 * The latest variant that corresponds to `variant`: with default requests and with fixed user IDs
 * if `variant` has them, and otherwise without.
 */
export const latestEquivalentVariant = (variant: string) =>
  withUserIds(
    variant.includes(WITHOUT_REQUESTS) ? LATEST_WITHOUT_REQUESTS : LATEST_VARIANT,
    userIdsOf(variant),
  );

/** Without requests, the pods would be the first that a kubelet evicts. */
const DEFAULT_RESOURCES = { requests: { cpu: '100m', memory: '512Mi' } };
const MINIMUM_CACHE_GIB = 0.25;
/** The user `mongodb` of the official image. */
const USER_ID = 999;

/**
 * Starts mongod with a private copy of the keyfile. Files in a Secret volume are group-readable,
 * and mongod refuses such a keyfile.
 */
const START_SCRIPT = 'umask 077 && cat /etc/mongodb/key >/tmp/key && umask 007 && exec mongod "$@"';

/** Without this option, mongod neither listens on IPv6 addresses nor connects to them. */
const IPV6_SCRIPT = 'case $POD_IP in *:*) set -- --ipv6 "$@" ;; esac';

/** Default requests could violate a LimitRange or exhaust a quota, so such namespaces get none. */
export function latestVariantFor(
  limitRanges: readonly LimitRange[],
  quotas: readonly ResourceQuota[],
): string {
  const limitsPods = limitRanges.some(({ spec }) =>
    spec?.limits.some(({ type }) => type !== 'PersistentVolumeClaim'),
  );
  const countsCompute = quotas.some(
    ({ spec }) =>
      spec?.scopes !== undefined ||
      spec?.scopeSelector !== undefined ||
      Object.keys(spec?.hard ?? {}).some((resource) => /(^|\.)(cpu|memory)$/.test(resource)),
  );
  return limitsPods || countsCompute ? LATEST_WITHOUT_REQUESTS : LATEST_VARIANT;
}

/** The operator's template and the user's patch, which together determine the pods. */
export function podTemplatesOf(mongodb: MongoDB, variant: string, stage = finalStage(mongodb)) {
  return { template: podTemplate(mongodb, variant, stage), patch: mongodb.spec.template };
}

function podTemplate(mongodb: MongoDB, variant: string, stage: PodStage): PodTemplateSpec {
  const annotations = stageAnnotations(stage);
  const hasTls = stage.tlsMode !== 'disabled';
  const container =
    variant === FIRST_VARIANT ? firstContainer(mongodb) : latestContainer(mongodb, variant);
  const keys =
    isBeforeV3(variant) && stage.keyfileRevision === 0
      ? keyfileSecretName(mongodb)
      : memberKeysSecretName(mongodb);
  const labels = labelsOf(mongodb);
  const roleFile = { path: 'role', fieldRef: { fieldPath: `metadata.labels['${ROLE_LABEL}']` } };
  return {
    metadata: { labels, ...(Object.keys(annotations).length > 0 && { annotations }) },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 60,
      readinessGates: [{ conditionType: HEALTHY_READINESS_GATE }],
      securityContext: podSecurityContext(variant, USER_ID),
      affinity: {
        podAntiAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: spreading(mongodb, variant),
        },
      },
      containers: [hasTls ? withTls(container, stage) : container],
      volumes: [
        { name: 'key', secret: { secretName: keys } },
        { name: 'pod', downwardAPI: { items: [roleFile] } },
        { name: 'tmp', emptyDir: {} },
        ...(hasTls
          ? [{ name: 'member-tls', secret: { secretName: memberTlsSecretName(mongodb) } }]
          : []),
      ],
    },
  };
}

/**
 * The anti-affinity terms that spread members over nodes and zones. They are only preferences, so
 * that members can still start without zones, on a single node or during an outage.
 */
function spreading(mongodb: MongoDB, variant: string) {
  const zones = isBeforeV3(variant) ? [] : ['topology.kubernetes.io/zone'];
  return ['kubernetes.io/hostname', ...zones].map((topologyKey) => ({
    weight: 100,
    podAffinityTerm: { labelSelector: { matchLabels: labelsOf(mongodb) }, topologyKey },
  }));
}

function withTls(container: Container, { tlsMode }: PodStage): Container {
  const options = [
    `--tlsMode=${tlsMode}`,
    `--tlsCertificateKeyFile=${TLS_DIR}/keystore.pem`,
    `--tlsCAFile=${TLS_DIR}/ca.crt`,
    // Clients log in with passwords and members with the keyfile, so a server certificate suffices.
    '--tlsAllowConnectionsWithoutCertificates',
    '--setParameter=tlsWithholdClientCertificate=true',
  ];
  return {
    ...container,
    command: [...(container.command ?? []), ...options],
    volumeMounts: [...(container.volumeMounts ?? []), { name: 'member-tls', mountPath: TLS_DIR }],
  };
}

function firstContainer({ spec }: MongoDB, script = START_SCRIPT): Container {
  const options = [
    `--replSet=${REPLICA_SET_NAME}`,
    '--bind_ip_all',
    '--dbpath=/data/db',
    '--keyFile=/tmp/key',
  ];
  return {
    name: 'mongod',
    image: spec.image ?? `mongo:${spec.version}`,
    command: ['sh', '-c', script, 'mongod', ...options],
    args: [...spec.args],
    ports: [{ name: 'mongodb', containerPort: PORT }],
    readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 2 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'data', mountPath: '/data/db' },
      { name: 'key', mountPath: '/etc/mongodb' },
      { name: 'pod', mountPath: '/etc/pod' },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
}

function latestContainer(mongodb: MongoDB, variant: string): Container {
  const { spec } = mongodb;
  const ownResources = resourcesInPatch(mongodb);
  // Defaults are not mixed with the user's values: a default request could exceed their limit.
  const defaults =
    !ownResources && !variant.includes(WITHOUT_REQUESTS) ? DEFAULT_RESOURCES : undefined;
  // mongod refuses an option that is given twice.
  const detectsIpv6 = !isBeforeV4(variant) && !userOptions(mongodb).includes('--ipv6');
  const podIp = { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } };
  return {
    ...firstContainer(mongodb, detectsIpv6 ? `${IPV6_SCRIPT}; ${START_SCRIPT}` : START_SCRIPT),
    // CRI-O refuses short image names.
    image: spec.image ?? `docker.io/library/mongo:${spec.version}`,
    args: [...cacheOptions(mongodb, ownResources ?? defaults), ...spec.args],
    // The official image sets rseq=0, with which mongod 8 exits on Linux 6.19 and later.
    env: [
      { name: 'GLIBC_TUNABLES', value: 'glibc.pthread.rseq=1' },
      ...(detectsIpv6 ? [podIp] : []),
    ],
    ...(defaults && { resources: defaults }),
  };
}

const userOptions = ({ spec }: MongoDB) => JSON.stringify([spec.args, spec.template]);

/** The patch is not validated yet. The OrdinalSet reports what is wrong with it. */
function resourcesInPatch({ spec }: MongoDB): ResourceRequirements | undefined {
  const pod = spec.template?.spec;
  const containers = Array.isArray(pod?.containers) ? pod.containers : [];
  return (
    containers.find((container: Container | null) => container?.name === 'mongod')?.resources ??
    pod?.resources
  );
}

/**
 * Without a memory limit, every mongod takes half of the node's memory as its cache. This applies
 * MongoDB's own formula, half of what exceeds 1 GiB, to the memory of the container.
 */
function cacheOptions(mongodb: MongoDB, resources: ResourceRequirements | undefined): string[] {
  const memory = memoryBytes(resources?.limits?.['memory'] ?? resources?.requests?.['memory']);
  const mayBeSetByUser = /wiredTigerCacheSize|--storageEngine|--config|"-f"/.test(
    userOptions(mongodb),
  );
  if (memory === undefined || mayBeSetByUser) return [];
  const memoryGiB = memory / 2 ** 30;
  const cacheGiB = Math.max(MINIMUM_CACHE_GIB, (memoryGiB - 1) / 2);
  return [`--wiredTigerCacheSizeGB=${cacheGiB.toFixed(2)}`];
}
