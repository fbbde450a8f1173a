// etcd and Redis with Sentinel as sets of three, whose data holds the addresses of their members.
import type { Container } from '../../../src/core/api/generated/types.ts';
import { pod, shell } from '../../e2e/support/manifests.ts';

export interface PeerDatabase {
  readonly objects: readonly object[];
  /** The pod `writer`, which prints the number of each row that was acknowledged. */
  readonly writer: object;
  /** Scripts for a member. `rows` prints its rows, and `isWhole` fails unless it has its peers. */
  readonly rows: string;
  readonly isWhole: string;
}

const labels = { app: 'db' };
const fromField = (name: string, fieldPath: string) => ({
  name,
  valueFrom: { fieldRef: { fieldPath } },
});
const DOWNWARD = [fromField('POD', 'metadata.name'), fromField('NS', 'metadata.namespace')];
const DATA = { name: 'data', mountPath: '/data' };

function objectsOf(containers: readonly Container[], volumes: readonly object[] = []) {
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const service = { clusterIP: 'None', selector: labels, publishNotReadyAddresses: true };
  const spec = {
    replicas: 3,
    serviceName: 'db',
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers, volumes } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: service },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec },
  ];
}

export const ETCDCTL = '/tmp/programs/etcdctl --command-timeout=3s';

/** `domain` follows the name of a pod in the peers' addresses, and may contain `$(NS)`. */
export function etcd(programs: string, domain: string): PeerDatabase {
  const volumes = [{ name: 'programs', hostPath: { path: programs } }];
  const mount = { name: 'programs', mountPath: '/tmp/programs', readOnly: true };
  const peers = [0, 1, 2].map((ordinal) => `db-${ordinal}=http://db-${ordinal}.${domain}:2380`);
  const command = [
    '/tmp/programs/etcd',
    '--name=$(POD)',
    '--data-dir=/data/etcd',
    '--listen-peer-urls=http://0.0.0.0:2380',
    '--listen-client-urls=http://0.0.0.0:2379',
    '--advertise-client-urls=http://$(POD).db:2379',
    `--initial-advertise-peer-urls=http://$(POD).${domain}:2380`,
    `--initial-cluster=${peers.join()}`,
    '--heartbeat-interval=300',
    '--election-timeout=3000',
  ];
  const server = shell(`exec ${command.join(' ')}`, {
    env: DOWNWARD,
    volumeMounts: [DATA, mount],
    readinessProbe: { tcpSocket: { port: 2380 }, periodSeconds: 1 },
  });
  const writes = `id=1; while sleep 0.3; do
    ${ETCDCTL} --endpoints db-$((id % 3)).db:2379 put row/$id $id >/dev/null 2>&1 && echo $id
    id=$((id + 1))
  done`;
  return {
    objects: objectsOf([server], volumes),
    writer: pod('writer', shell(writes, { volumeMounts: [mount] }), { volumes }),
    rows: `${ETCDCTL} get row/ --prefix --print-value-only`,
    isWhole: `[ "$(${ETCDCTL} member list | cut -d, -f3 | sort | xargs)" = "db-0 db-1 db-2" ]`,
  };
}

const DOMAIN = 'd=db.$NS.svc.cluster.local';
const REDIS = `${DOMAIN}
[ -s /data/redis.conf ] || {
  printf '%s\\n' 'dir /data' 'appendonly yes' 'protected-mode no' 'repl-diskless-sync-delay 0' "replica-announce-ip $POD.$d"
  [ $POD = db-0 ] || echo "replicaof db-0.$d 6379"
} >/data/redis.conf
exec redis-server /data/redis.conf`;
const SENTINEL = `${DOMAIN}
[ -s /data/sentinel.conf ] || {
  until getent hosts db-0.$d; do sleep 1; done
  printf 'sentinel %s\\n' 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $POD.$d" \\
    "monitor main db-0.$d 6379 2" 'down-after-milliseconds main 5000' 'failover-timeout main 5000' >/data/sentinel.conf
}
exec redis-server /data/sentinel.conf --sentinel`;
/** Asks a Sentinel for the primary before each write, as a client library does after an error. */
const redisWriter = (replicas: number) => `id=1; while sleep 0.3; do
  primary=$(timeout 3 redis-cli -h db-$((id % 3)).db -p 26379 sentinel get-master-addr-by-name main 2>/dev/null | head -1)
  printf 'sadd rows %s\\nwait ${replicas} 1000\\n' $id | timeout 3 redis-cli -h "$primary" 2>/dev/null |
    xargs | grep -qx '1 [${replicas}-2]' && echo $id
  id=$((id + 1))
done`;

/** A write counts as acknowledged when the primary and this many replicas have it. */
export function redisWithSentinel(replicas: number): PeerDatabase {
  const shared = { env: DOWNWARD, volumeMounts: [DATA] };
  const readinessProbe = {
    exec: { command: ['redis-cli', '-e', 'ping'] },
    periodSeconds: 2,
    timeoutSeconds: 10,
  };
  return {
    objects: objectsOf([
      shell(REDIS, { ...shared, readinessProbe }),
      shell(SENTINEL, { ...shared, name: 'sentinel' }),
    ]),
    writer: pod('writer', shell(redisWriter(replicas))),
    rows: 'redis-cli smembers rows',
    isWhole: "redis-cli -p 26379 info sentinel | grep -q 'status=ok.*slaves=2,sentinels=3'",
  };
}
