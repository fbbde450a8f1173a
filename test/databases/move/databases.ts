// Databases of Debian as sets whose members know each other by name, each with a writer.
import { readFileSync } from 'node:fs';
import type { Container } from '../../../src/core/api/generated/types.ts';
import { pod, shell } from '../../e2e/support/manifests.ts';

export interface Database {
  /** What it needs of the machine. */
  readonly needs: string;
  readonly set: string;
  readonly objects: readonly object[];
  /** The pod `writer`, which prints the number of each row that was acknowledged. */
  readonly writer: object;
  /** A script for a member that prints its rows. */
  readonly rows: string;
}

const labels = { app: 'db' };
const names = [0, 1, 2].map((ordinal) => `db-${ordinal}.db`);
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'db' },
  spec: { clusterIP: 'None', selector: labels, publishNotReadyAddresses: true },
};

/** A lock of the machine's kernel, which both clusters share, is held as long as a member runs. */
const ALONE = `exec 9>>/locks/$HOSTNAME; flock -n 9 || echo $HOSTNAME >>/locks/twice`;

function setOf(script: string, rest: Partial<Container>, locks: string) {
  const volumeMounts = ['data', 'locks', 'files'].map((name) => ({ name, mountPath: `/${name}` }));
  const nobody = { runAsUser: 65_534, runAsGroup: 65_534, fsGroup: 65_534 };
  const spec = {
    securityContext: { ...nobody, fsGroupChangePolicy: 'OnRootMismatch' },
    containers: [shell(`${ALONE}\n${script}`, { ...rest, volumeMounts })],
    volumes: [
      { name: 'locks', hostPath: { path: locks } },
      { name: 'files', configMap: { name: 'files' } },
    ],
  };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  return {
    replicas: 3,
    serviceName: 'db',
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
}

const files = (data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'files' },
  data,
});

const PG_PATH = 'export PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH';
/** No standby is waited for: a row that the copy of the primary loses is lost. */
const POSTGRESQL = `${PG_PATH} PGDATA=/data/pg
if [ ! -e /data/made ]; then
  rm -rf $PGDATA
  if [ $HOSTNAME = db-0 ]; then initdb -U postgres --data-checksums
  else until pg_basebackup -h db-0.db -U postgres -D $PGDATA -R -c fast; do sleep 1; done; fi
  touch /data/made
fi
chmod 700 $PGDATA
postgres -h '*' -k /tmp -c hba_file=/files/hba -c wal_keep_size=256MB -c shared_buffers=16MB \\
  -c wal_retrieve_retry_interval=500ms &
trap 'kill -INT $!; wait $!; exit' TERM; wait $!`;
export const PG_WRITER = `${PG_PATH} PGUSER=postgres PGCONNECT_TIMEOUT=2
sql() { timeout 10 psql -qAt -v ON_ERROR_STOP=1 -c "$1" 2>/dev/null; }
until sql 'create table ledger (id int primary key)'; do sleep 0.1; done
id=1
while :; do sql "insert into ledger values ($id)" && echo $id; id=$((id + 1)); sleep 0.2; done`;
export const PG_ROWS = "psql -h /tmp -U postgres -Atc 'select id from ledger'";

export function postgresql(locks: string): Database {
  const probe = { exec: { command: ['pg_isready', '-h', '/tmp', '-U', 'postgres'] } };
  const spec = setOf(POSTGRESQL, { readinessProbe: { ...probe, periodSeconds: 1 } }, locks);
  const hba = 'local all all trust\nhost all all all trust\nhost replication all all trust\n';
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec };
  return {
    needs: '/usr/lib/postgresql',
    set: 'sts/db',
    objects: [service, files({ hba }), set],
    writer: pod('writer', shell(PG_WRITER, { env: [{ name: 'PGHOST', value: 'db-0.db' }] })),
    rows: PG_ROWS,
  };
}

const JAR = '/usr/share/java/zookeeper.jar';
const ZOOKEEPER = `echo $((\${HOSTNAME##*-} + 1)) >/data/myid
exec java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dsun.net.inetaddr.ttl=1 \\
  -Dsun.net.inetaddr.negative.ttl=0 -Dzookeeper.electionPortBindRetry=0 \\
  -cp ${JAR}:/usr/share/java/slf4j-simple.jar \\
  org.apache.zookeeper.server.quorum.QuorumPeerMain /files/zoo.cfg`;
const ZOO_CFG = `dataDir=/data
clientPort=2181
tickTime=1000
initLimit=10
syncLimit=5
preAllocSize=1024
quorumListenOnAllIPs=true
admin.enableServer=false
maxClientCnxns=0
${names.map((name, at) => `server.${at + 1}=${name}:2888:3888`).join('\n')}
`;
const IN_QUORUM = 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep -q Mode <&3';

export function zookeeper(locks: string): Database {
  const probe = {
    exec: { command: ['bash', '-c', IN_QUORUM] },
    periodSeconds: 1,
    timeoutSeconds: 5,
  };
  const spec = { ...setOf(ZOOKEEPER, { readinessProbe: probe }, locks), minAvailable: 'Majority' };
  const type = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const client = readFileSync(new URL('zookeeper-client.mjs', import.meta.url), 'utf8');
  const volumeMounts = [{ name: 'files', mountPath: '/files' }];
  const writer = shell(`exec node /files/client.mjs write ${names.join(' ')}`, { volumeMounts });
  return {
    needs: JAR,
    set: 'oset/db',
    objects: [
      service,
      files({ 'zoo.cfg': ZOO_CFG, 'client.mjs': client }),
      { ...type, metadata: { name: 'db' }, spec },
    ],
    writer: pod('writer', writer, { volumes: [{ name: 'files', configMap: { name: 'files' } }] }),
    rows: 'node /files/client.mjs list 127.0.0.1',
  };
}
