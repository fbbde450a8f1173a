// Builds cassandra.yaml. It replaces the file of the image, so a setting that is absent here has
// the default of Cassandra's code, which can differ from the value in that file.
import { FIRST_VARIANT } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { clientTlsVolume, CQL_PORT } from './names.ts';
import { FILES_DIR } from './node-script.ts';

const SET_BY_NODE_SCRIPT = [
  'cluster_name',
  'listen_address',
  'broadcast_rpc_address',
  'seed_provider',
];

/** The settings that `spec.config` must not contain. */
export const reservedSettings = (cassandra: Cassandra) => [
  ...Object.keys(requiredSettings(cassandra)),
  ...SET_BY_NODE_SCRIPT,
];

export function cassandraYaml(cassandra: Cassandra, variant: string): string {
  const settings = {
    ...defaultSettings(cassandra, variant),
    ...cassandra.spec.config,
    ...requiredSettings(cassandra),
  };
  // JSON is valid YAML. One line for each setting lets the node script append its own.
  return Object.entries(settings)
    .map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}\n`)
    .join('');
}

function defaultSettings({ spec }: Cassandra, variant: string) {
  return {
    partitioner: 'org.apache.cassandra.dht.Murmur3Partitioner',
    num_tokens: 16,
    // Cassandra refuses a factor above the number of racks, unless there is only one rack.
    allocate_tokens_for_local_replication_factor: spec.racks.length === 2 ? 2 : 3,
    commitlog_sync: 'periodic',
    commitlog_sync_period: '10000ms',
    authorizer: 'CassandraAuthorizer',
    // Use LOCAL_ONE, because roles have replication factor 3 even while the ring has only one node,
    // and a quorum is impossible then.
    auth_read_consistency_level: 'LOCAL_ONE',
    auth_write_consistency_level: 'LOCAL_ONE',
    // With the default, `ignore`, a node whose disk has failed would stay ready.
    ...(variant !== FIRST_VARIANT && { disk_failure_policy: 'stop' }),
  };
}

const keysIn = (volume: string) => ({
  ssl_context_factory: { class_name: 'org.apache.cassandra.security.PEMBasedSslContextFactory' },
  keystore: `${FILES_DIR}/${volume}/keystore.pem`,
  truststore: `${FILES_DIR}/${volume}/ca.crt`,
});

function requiredSettings(cassandra: Cassandra) {
  const keys = keysIn('tls');
  return {
    rpc_address: '0.0.0.0',
    native_transport_port: CQL_PORT,
    endpoint_snitch: 'GossipingPropertyFileSnitch',
    authenticator: 'PasswordAuthenticator',
    server_encryption_options: {
      ...keys,
      internode_encryption: 'all',
      optional: false,
      require_client_auth: true,
      outbound_keystore: keys.keystore,
    },
    client_encryption_options: {
      ...keysIn(clientTlsVolume(cassandra)),
      enabled: true,
      optional: cassandra.spec.clientTLS === 'Optional',
    },
  };
}
