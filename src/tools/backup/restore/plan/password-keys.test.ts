import { expect, test } from 'vitest';
import type { Container, PodSpec } from '../../../../core/api/generated/types.ts';
import { passwordKeys } from './password-keys.ts';

const KEYS = ['password', 'replication-password', 'smtp-password', 'root', 'token'];
const VARIABLES = ['POSTGRES_PASSWORD', 'REDIS_PASSWORD', 'KEYSTORE_PASSWORD', 'POSTGRES_USER'];
const secretOf = (name: string, keys: string[]) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  data: Object.fromEntries(keys.map((key) => [key, 'eA=='])),
});
const from = (name: string, key: string) => ({
  name,
  valueFrom: { secretKeyRef: { name: 'db', key } },
});
const volumeMounts = [{ name: 'secret', mountPath: '/run/db' }];

function keysOf(server: Partial<Container>, pod?: Partial<PodSpec>): string[] {
  const spec = {
    volumes: [{ name: 'secret', secret: { secretName: 'db' } }],
    ...pod,
    containers: [{ name: 'db', image: 'postgres:17', ...server }, ...(pod?.containers ?? [])],
  };
  const secrets = [secretOf('db', KEYS), secretOf('all', VARIABLES)];
  return passwordKeys(spec, secrets).map(({ key }) => key);
}

test("a variable counts if it is one of the database's passwords", () => {
  const env = [
    from('POSTGRES_PASSWORD', 'root'),
    from('API_TOKEN', 'token'),
    from('SMTP_PASSWORD', 'smtp-password'),
  ];
  expect(keysOf({ env })).toEqual(['root']);
  expect(keysOf({ envFrom: [{ secretRef: { name: 'all' } }] })).toEqual(['POSTGRES_PASSWORD']);
});

test('a mounted file counts if a variable selects it, or else by its name', () => {
  const env = [{ name: 'POSTGRES_PASSWORD_FILE', value: '/run/db/root' }];
  expect(keysOf({ env, volumeMounts })).toEqual(['root']);
  expect(keysOf({ volumeMounts })).toEqual(['password', 'replication-password']);
});

test("an init container of the database counts, but an exporter's password does not", () => {
  const initContainers = [
    { name: 'init', image: 'postgres:17', env: [from('PGPASSWORD', 'root')] },
  ];
  const exporter = { name: 'x', image: 'postgres-exporter', env: [from('PASSWORD', 'password')] };
  expect(keysOf({}, { initContainers, containers: [exporter] })).toEqual(['root']);
});

test.for(['redis:8', 'wordpress:6'])('%s stores no password of its own with its data', (image) => {
  expect(keysOf({ image, env: [from('PASSWORD', 'password')] })).toEqual([]);
});
