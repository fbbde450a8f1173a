import { expect, test } from 'vitest';
import { hook, linesOf, object, secret, secretAs, set } from '../manifests.fixture.ts';

const found = linesOf('object-missing');
const user = set('db', { container: secretAs('HOST') });

test('a needed Secret that is a new pre-install hook is an error, because an upgrade never creates it', () => {
  const ofInstallation = hook(secret('a'), 'pre-install');
  expect(found({ previous: [set('db')], current: [user, ofInstallation] })).toMatch(
    /^error: .*never created/,
  );
  expect(found({ previous: [user, ofInstallation], current: [user, ofInstallation] })).toBe('');
  expect(found({ previous: [set('db')], current: [user, hook(secret('a'), 'pre-upgrade')] })).toBe(
    '',
  );
});

test('a needed object that is rendered only for an installation is an error in an upgrade', () => {
  expect(found({ previous: [set('db')], current: [user, secret('a')], upgraded: [user] })).toMatch(
    /^error: .*only for an installation/,
  );
});

test('deleting an object that pods still need is an error, and a warning if an operator may create it', () => {
  const previous = [user, secret('a')];
  expect(found({ previous, current: [user] })).toMatch(/^error: .*annotate secret\/auth/);
  const external = object('example.com/v1 ExternalSecret', 'vault', { spec: { target: 'auth' } });
  expect(found({ previous, current: [user, external] })).toMatch(/^warning: /);
  expect(found({ previous, current: [set('db')] })).toBe('');
});

test('removing a key from a Secret that pods still read gives a warning', () => {
  const db = set('db', { container: secretAs('TOKEN') });
  const renamed = object('v1 Secret', 'auth', { stringData: { other: 'a' } });
  const after = (...current: (typeof renamed)[]) =>
    linesOf('object-missing')({ previous: [db, secret('a')], current });
  expect(after(db, renamed)).toMatch(/^warning: .*the key value/);
  expect(after(set('db'), renamed)).toBe('');
});
