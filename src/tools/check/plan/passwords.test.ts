import { expect, test } from 'vitest';
import type { Pod, Secret } from '../../../core/api/generated/types.ts';
import { changedPasswords } from './passwords.ts';

const secret = (name: string, data: object) => ({ metadata: { name }, data }) as Secret;
const pod = { metadata: {}, spec: { containers: [{ envFrom: [{ secretRef: { name: 'db' } }] }] } };

test('a changed password is reported, but not a changed certificate, a new key or an unused Secret', () => {
  const before = [secret('db', { password: 'a', 'tls.key': 'a' }), secret('ui', { password: 'a' })];
  const after = [
    secret('db', { password: 'b', 'tls.key': 'b', 'admin-password': 'b' }),
    secret('ui', { password: 'b' }),
  ];
  expect(changedPasswords(before, after, [pod as Pod])).toEqual(['Secret db, key password']);
  expect(changedPasswords(before, before, [pod as Pod])).toEqual([]);
});
