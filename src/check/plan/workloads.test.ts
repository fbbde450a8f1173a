import { expect, test } from 'vitest';
import type { Container } from '../../api/generated/types.ts';
import { builtInWorkload, isServerOf, WORKLOAD_NAMES } from './workloads.ts';

test.for<[Omit<Container, 'name'>, string[]]>([
  [{ image: 'docker.io/library/postgres:17@sha256:0a' }, ['postgres']],
  [{ image: 'registry.example.com:5000/bitnami/mariadb-galera:11' }, ['mysql']],
  [{ image: 'host', command: ['sh', '-c', 'exec /usr/bin/redis-server --dir /data'] }, ['redis']],
  [{ image: 'own', ports: [{ containerPort: 2379 }, { containerPort: 2380 }] }, ['etcd']],
  [{ image: 'own', ports: [{ name: 'mongodb', containerPort: 27_018 }] }, ['mongodb']],
  [{ image: 'redis:7', ports: [{ name: 'sentinel', containerPort: 26_379 }] }, []],
  [{ image: 'prometheuscommunity/postgres-exporter' }, []],
])('the container %j is a server of %j', ([container, expected]) => {
  const names = WORKLOAD_NAMES.filter((name) => isServerOf(name, { name: 'main', ...container }));
  expect(names).toEqual(expected);
});

test('a workload uses the port that the container names after the database', () => {
  const ports = [{ containerPort: 9121 }, { name: 'redis', containerPort: 7000 }];
  const { write } = builtInWorkload('redis', { hosts: ['a'], container: { name: 'db', ports } });
  expect(write).toContain('port=7000\n');
});
