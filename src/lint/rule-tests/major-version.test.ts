import { expect, test } from 'vitest';
import { linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('major-version');

test.each([
  ['postgres:17.2', 'postgres:18.0', 'error'],
  ['postgres:17.2', 'docker.io/library/postgres:17.5-alpine', ''],
  ['mongo:5.0.1', 'mongo:6.0.1', 'error'],
  ['mongo:8.0.1', 'mongo:8.2.1', 'warning'],
  ['mysql:5.7', 'mysql:8.4', 'error'],
  ['mariadb:10.11', 'mariadb:11.4', 'warning'],
  ['redis:8.0', 'redis:7.4', 'error'],
  ['app:1', 'app:2', ''],
])('%s to %s', (from, to, severity) => {
  const of = (image: string) => [set('db', { container: { image } })];
  expect(found({ previous: of(from), current: of(to) }).split(':')[0]).toBe(severity);
});
