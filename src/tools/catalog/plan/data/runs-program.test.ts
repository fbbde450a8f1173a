import { expect, test } from 'vitest';
import type { Container } from '../../../../core/api/generated/types.ts';
import { CLUSTERING_PROGRAMS } from '../clustering-programs.ts';
import { readSettings } from './container-settings.ts';
import { runsProgram } from './runs-program.ts';
import { serversOfPod } from './servers.ts';

const shell = (image: string, script: string) => ({ image, command: ['sh', '-c'], args: [script] });
const ports = (...numbers: number[]) => numbers.map((containerPort) => ({ containerPort }));
const WATCHES = { 'sentinel.conf': 'sentinel monitor main db-0.db 6379 2' };
const SCRIPTS = {
  'a.sh': 'exec redis-server "$@"',
  'b.sh': 'exec redis-sentinel \\\n /data/s.conf',
};
const JOINS = { 'cluster.cnf': 'wsrep_cluster_address=gcomm://db' };

test.each<[string, Partial<Container>, Record<string, string>?]>([
  ['PostgreSQL Patroni', { image: 'postgres', args: ['patroni', '/etc/db.yml'] }],
  ['PostgreSQL Patroni', shell('own', 'patroni "$FILE"')],
  ['PostgreSQL Patroni', shell('postgres', 'pg_isready; gosu postgres python3 -m patroni $F')],
  ['PostgreSQL Patroni', { image: 'ghcr.io/zalando/spilo-17:4.0-p2' }],
  ['PostgreSQL Patroni', { image: 'postgres', env: [{ name: 'PATRONI_SCOPE', value: 'db' }] }],
  [
    'PostgreSQL',
    shell('postgres', 'chown patroni /etc/patroni; exec postgres'),
    { 'patroni.yml': '' },
  ],
  ['', shell('own', 'patronictl list')],
  ['Sentinel', { image: 'bitnami/redis-sentinel:7' }],
  ['Sentinel', { image: 'redis', args: ['redis-sentinel', '$(FILE)'], ports: ports(5000) }],
  ['Sentinel', { image: 'redis', args: ['/etc/watch.conf', '--sentinel'] }],
  ['Sentinel', { image: 'redis', env: [{ name: 'SENTINEL', value: 'true' }] }],
  ['Sentinel', { image: 'redis', ports: [{ name: 'sentinel', containerPort: 5000 }] }],
  ['Sentinel', { image: 'own', command: ['/conf/b.sh'] }, SCRIPTS],
  ['Sentinel', { image: 'own', name: 'sentinel' }, WATCHES],
  ['Redis Sentinel', shell('redis', 'redis-server a.conf & redis-server s.conf --sentinel')],
  ['Redis Sentinel', { image: 'own', ports: ports(6379, 26_379) }],
  ['Redis', { image: 'redis', ports: ports(6379, 26_379) }],
  ['Redis', { image: 'redis', command: ['/conf/a.sh'] }, { ...SCRIPTS, ...WATCHES }],
  [
    'Redis',
    { image: 'bitnami/redis', env: [{ name: 'REDIS_SENTINEL_PORT', value: '1' }] },
    WATCHES,
  ],
  ['Redis', shell('redis', 'redis-server --replicaof $(redis-cli -h redis-sentinel role)')],
  ['', { image: 'own', args: ['--sentinel', 'redis-sentinel'] }, WATCHES],
  ['MariaDB Galera', { image: 'bitnami/mariadb-galera:11' }],
  ['MariaDB Galera', { image: 'mariadb' }, JOINS],
  ['MariaDB Galera', shell('mariadb', 'mariadbd --wsrep-on=OFF --bootstrap; exec mariadbd'), JOINS],
  ['MariaDB', { image: 'mariadb', args: ['--wsrep-on=OFF'] }, JOINS],
  ['MariaDB', { image: 'mariadb' }, { 'cluster.cnf': `# ${JOINS['cluster.cnf']}` }],
  ['', { image: 'own' }, JOINS],
])('"%s" runs in %j', (expected, fields, files = {}) => {
  const container = {
    name: 'main',
    volumeMounts: [{ name: 'conf', mountPath: '/conf' }],
    ...fields,
  };
  const settings = readSettings(container, {
    volumes: [{ name: 'conf', configMap: { name: 'conf' } }],
    entries: () => Object.entries(files).map(([name, value]) => ({ name, value, source: name })),
  });
  const found = [
    ...serversOfPod({ containers: [container] }).map(({ database }) => database),
    ...CLUSTERING_PROGRAMS.filter((program) => runsProgram(container, program, settings)),
  ];
  expect(found.map(({ name }) => name).join(' ')).toBe(expected);
});
