// The objects that a Cassandra is made of. Pure.
import { parseQuantity, quantityToNumber, scheduleFault } from 'ordinalset';
import type { OrdinalSet, PodSpec } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { firstNodes, rackOf, type Ledger } from './ledger.ts';
import { DATA, FILES, nodeScript, SCRIPT } from './node-script.ts';

/** On all of them, with its name. */
export const LABEL = 'databases.ordinal.dev/cassandra';
export const CQL_PORT = 9042;
const OF_THE_SCRIPT = ['cluster_name', 'listen_address', 'broadcast_rpc_address', 'seed_provider'];

/** `shop`, `shop-ring`, `shop-a-0`. */
export const named = ({ metadata: { name } }: Cassandra, part = '') => name + (part && `-${part}`);
export const labelsOf = (cassandra: Cassandra) => ({ [LABEL]: named(cassandra) });
export const seedList = (cassandra: Cassandra, nodes: readonly string[]) =>
  nodes.map((node) => `${named(cassandra, node)}.${named(cassandra, 'nodes')}`).join();

function memoryMiB({ spec: { resources } }: Cassandra): number {
  const memory = resources?.limits?.['memory'] ?? resources?.requests?.['memory'] ?? '2Gi';
  return /^\d+(\.\d+)?([kMG]|[KMG]i)?$/.test(memory)
    ? quantityToNumber(parseQuantity(memory)) / 2 ** 20
    : 0;
}

/** What the definition can't check. */
export function faultOf(cassandra: Cassandra): string | undefined {
  const { config = {}, repairSchedule } = cassandra.spec;
  const taken = [...Object.keys(ours(cassandra)), ...OF_THE_SCRIPT].find((key) => key in config);
  if (taken !== undefined) return `config.${taken} is set by the operator: remove it`;
  const nameRule = 'the name has to begin with a letter, and have at most 31 of a-z, 0-9 and -';
  if (!/^[a-z][-a-z0-9]{0,30}$/.test(named(cassandra))) return nameRule;
  if (memoryMiB(cassandra) < 512) return 'resources: a node needs at least 512Mi of memory';
  const fault = repairSchedule === '' ? undefined : scheduleFault(repairSchedule);
  return fault && `repairSchedule: ${fault}`;
}

function ours({ spec }: Cassandra) {
  const factory = { class_name: 'org.apache.cassandra.security.PEMBasedSslContextFactory' };
  const [keystore, truststore] = [`${FILES}/tls/keystore.pem`, `${FILES}/tls/ca.crt`];
  const keys = { ssl_context_factory: factory, keystore, truststore };
  const strict = { internode_encryption: 'all', optional: false, require_client_auth: true };
  return {
    rpc_address: '0.0.0.0',
    native_transport_port: CQL_PORT,
    endpoint_snitch: 'GossipingPropertyFileSnitch',
    authenticator: 'PasswordAuthenticator',
    server_encryption_options: { ...keys, ...strict, outbound_keystore: keystore },
    client_encryption_options: { ...keys, enabled: true, optional: spec.clientTLS === 'Optional' },
  };
}

function cassandraYaml(cassandra: Cassandra): string {
  const settings = Object.entries({
    partitioner: 'org.apache.cassandra.dht.Murmur3Partitioner',
    num_tokens: 16,
    // Cassandra refuses a number above that of the racks, unless there is one only.
    allocate_tokens_for_local_replication_factor: cassandra.spec.racks.length === 2 ? 2 : 3,
    commitlog_sync: 'periodic',
    commitlog_sync_period: '10000ms',
    authorizer: 'CassandraAuthorizer',
    // Roles have three copies from the first node on, so that growth needs no repair of them.
    auth_read_consistency_level: 'LOCAL_ONE',
    auth_write_consistency_level: 'LOCAL_ONE',
    ...cassandra.spec.config,
    ...ours(cassandra),
  });
  return settings.map((pair) => `${pair.map((one) => JSON.stringify(one)).join(': ')}\n`).join('');
}

/** Of the ConfigMap `NAME-ring`. Nodes read it when they start; a change restarts none. */
export function ringData(cassandra: Cassandra, ledger: Ledger) {
  const first = firstNodes(cassandra.spec.racks, Math.max(cassandra.spec.racks.length, 3));
  const seeds = first.filter((node) => node in ledger.members && node !== ledger.leaving);
  const files = { 'node.sh': nodeScript, 'cluster-name': ledger.clusterName };
  return { ...files, seeds: seedList(cassandra, seeds), ledger: JSON.stringify(ledger) };
}

function podSpec(cassandra: Cassandra, rack: string): PodSpec {
  const { image, version, resources, datacenter, jvmOptions, zones } = cassandra.spec;
  const own = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { fieldPath } },
  });
  const env = [
    { name: 'CASSANDRA_DC', value: datacenter },
    { name: 'CASSANDRA_RACK', value: rack },
    { name: 'MAX_HEAP_SIZE', value: `${Math.min(Math.floor(memoryMiB(cassandra) / 2), 31_744)}M` },
    { name: 'MAX_DIRECT_MEMORY_SIZE', value: `${Math.floor(memoryMiB(cassandra) / 4)}M` },
    { name: 'JVM_EXTRA_OPTS', value: jvmOptions.join(' ') },
    { name: 'SSL_CERTFILE', value: `${FILES}/tls/ca.crt` }, // for cqlsh --ssl
    own('POD_IP', 'status.podIP'),
    own('POD_NAMESPACE', 'metadata.namespace'),
    own('OBJECT', `metadata.labels['${LABEL}']`),
  ];
  const config = { fieldPath: `metadata.annotations['${LABEL}.yaml']` };
  const downwardAPI = { items: [{ path: 'cassandra.yaml', fieldRef: config }] };
  const sources = [{ configMap: { name: named(cassandra, 'ring') } }, { downwardAPI }];
  const secret = (name: string) => ({ name, secret: { secretName: named(cassandra, name) } });
  const paths = {
    data: DATA,
    node: `${FILES}/node`,
    tls: `${FILES}/tls`,
    superuser: `${FILES}/superuser`,
  };
  const container = {
    name: 'cassandra',
    image: image ?? `cassandra:${version}`,
    args: [...SCRIPT, 'start'],
    env,
    resources: resources ?? { limits: { memory: '2Gi' } },
    // The port opens when the node has its data and has joined. On SIGTERM it drains by itself.
    readinessProbe: { tcpSocket: { port: CQL_PORT }, periodSeconds: 2, timeoutSeconds: 5 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: Object.entries(paths).map(([name, mountPath]) => ({ name, mountPath })),
  };
  const user = { runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  const profile = { seccompProfile: { type: 'RuntimeDefault' } };
  const apart = {
    maxSkew: 1,
    topologyKey: 'kubernetes.io/hostname',
    whenUnsatisfiable: 'ScheduleAnyway',
  };
  return {
    containers: [container],
    volumes: [{ name: 'node', projected: { sources } }, secret('tls'), secret('superuser')],
    securityContext: { ...user, ...profile, fsGroupChangePolicy: 'OnRootMismatch' },
    topologySpreadConstraints: [{ ...apart, labelSelector: { matchLabels: labelsOf(cassandra) } }],
    ...(zones[rack] && { nodeSelector: { 'topology.kubernetes.io/zone': zones[rack] } }),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 180,
  };
}

/** A set for each rack. `paused`: no node restarts for an update. */
export function rackSets(cassandra: Cassandra, nodes: readonly string[], paused = false) {
  const { racks, storage, storageClassName, template, ...given } = cassandra.spec;
  const annotations = { [`${LABEL}.yaml`]: cassandraYaml(cassandra) };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } };
  return racks.map((rack, order): OrdinalSet => {
    const labels = { ...labelsOf(cassandra), 'databases.ordinal.dev/rack': named(cassandra, rack) };
    const spec = {
      replicas: nodes.filter((node) => rackOf(node) === rack).length,
      serviceName: named(cassandra, 'nodes'),
      selector: { matchLabels: labels },
      podManagementPolicy: 'Parallel', // one that is down holds no other back
      minReadySeconds: given.minReadySeconds,
      paused,
      updateStrategy: { rollingUpdate: { group: { name: named(cassandra), order } } },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: given.whenDeleted },
      template: { metadata: { labels, annotations }, spec: podSpec(cassandra, rack) },
      ...(template && { overrides: [{ ordinals: ['0-999'], template }] }),
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { ...claim, storageClassName } }],
    };
    const metadata = { name: named(cassandra, rack), labels };
    return { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', metadata, spec };
  });
}

/** For `ordinal plan`: the sets in the end, and what only the operator knows of the way there. */
export function foresee(wanted: Cassandra, live: Cassandra | undefined) {
  const [refusal, { racks, nodes, replace }] = [faultOf(wanted), wanted.spec];
  if (refusal !== undefined) return { sets: [], notes: [], refusal };
  const before = live?.spec.nodes ?? 0;
  const pods = firstNodes(racks, Math.max(nodes, before)).map((node) => named(wanted, node));
  const lost = pods.filter((pod) => replace.includes(live?.status?.hostIDs?.[pod] ?? ''));
  const notes = Object.entries({
    'join one after the other': pods.slice(before),
    'hand over their data one after the other, and lose their volumes': pods.slice(nodes).reverse(),
    'lose their volumes, and fetch their data from the others': lost,
  }).flatMap(([what, who]) => (who.length > 0 ? [`nodes that ${what}: ${who.join(', ')}`] : []));
  return { sets: rackSets(wanted, firstNodes(racks, nodes)), notes };
}
