import { expect, test } from 'vitest';
import { operatedKind } from '../../../databases/databases.ts';
import { withDatabaseCaveat, withOperatorCa } from './own-databases.ts';

const annotated = (key: string, value: string) => ({
  apiVersion: 'v1',
  kind: 'Any',
  metadata: { name: 'shop', annotations: { [`databases.ordinal.dev/${key}`]: value } },
});
const database = (kind: string, namespace = 'prod') => ({
  apiVersion: 'databases.ordinal.dev/v1alpha1',
  kind,
  metadata: { namespace, name: 'shop' },
  spec: { tls: { secretName: 'mine', caOverlapSeconds: 5 } },
});

test.each([
  ['7.0,7.3,8.0', '7.0', false],
  ['7.0,7.3,8.0', '7.0/8.0', false],
  ['8.0,8.2,8.3', '7.0', true],
  ['6.0,6.3,7.0', '7.0/8.0', true],
  ['', '7.0', false],
])(
  'a MongoDB version that supports the FCVs "%s" is refused for data with the FCV %s: %s',
  (supported, fcv, isRefused) => {
    const claims = [annotated('feature-compatibility-version', fcv)];
    expect(
      operatedKind('MongoDB')!.obstacleToStart!(annotated('supported-fcvs', supported), claims) !==
        undefined,
    ).toBe(isRefused);
  },
);

test("a database is identified by its replica set or by its ring's host IDs", () => {
  const ring = { ...annotated('other', ''), data: { 'host-ids': 'a\nb' } };
  const objects = [annotated('replica-set-id', 'rs'), ring];
  const identities = ['MongoDB', 'Cassandra'].map((kind) =>
    operatedKind(kind)!.identitiesIn(objects),
  );
  expect(identities).toEqual([['rs'], ['a', 'b']]);
});

test("the user's TLS certificate is dropped only from a copy of a database that Ordinal's operators manage", () => {
  expect(withOperatorCa(database('Cassandra')).spec.tls).toEqual({ caOverlapSeconds: 5 });
  const foreign = { ...database('MongoDB'), apiVersion: 'example.com/v1' };
  expect(withOperatorCa(foreign)).toBe(foreign);
});

test('restoring a MongoDB warns that clients need a restart, and copying it warns that the passwords are shared', () => {
  const caveatOf = (kind: string, namespace: string) =>
    withDatabaseCaveat({ object: database(kind, namespace) }, namespace === 'copy').caveat;
  expect(caveatOf('MongoDB', 'prod')).toContain('restart the clients');
  expect(caveatOf('MongoDB', 'copy')).toMatch(/^it has the original's passwords and keyfile/);
  expect(caveatOf('Cassandra', 'prod')).toBeUndefined();
});
