import { expect, test } from 'vitest';
import { build, podNamed, textAbout, verdictOn } from '../objects.fixture.ts';

const env = (reference: object) => ({
  env: [
    { name: 'A', valueFrom: { secretKeyRef: { name: 'auth', key: 'password', ...reference } } },
  ],
});
const KEY = 'Secret/shop/auth';
const GONE = { exists: new Map([[KEY, false]]) };
const having = (key: string) => ({ exists: new Map([[KEY, true]]), keys: new Map([[KEY, [key]]]) });

test('a running pod names the Secret or the key that its next start needs', () => {
  const pod = podNamed('db', { container: env({}) });
  expect(verdictOn(pod, GONE)).toBe('degraded: NextStartFails');
  expect(textAbout(pod, GONE)).toMatch(/Secret auth does not exist[^]*restore SOURCE secret\/auth/);
  expect(textAbout(pod, having('other'))).toContain('lacks the key password');
  expect(verdictOn(pod, having('password'))).toBe('well');
});

test('an optional reference, and an object that may not be read, get no finding', () => {
  expect(verdictOn(podNamed('db', { container: env({ optional: true }) }), GONE)).toBe('well');
  expect(verdictOn(podNamed('db', { container: env({}) }), { exists: new Map() })).toBe('well');
});

test('what only the outdated pods of a rollout need may be pruned', () => {
  const textFor = (container: object) => {
    const template = { spec: { containers: [{ name: 'c', ...container }] } };
    const owner = build('Deployment', 'web', { spec: { replicas: 1, template } });
    return textAbout(owner, { ...GONE, pods: [podNamed('web-1', { owner, container: env({}) })] });
  };
  expect(textFor(env({}))).toContain('Secret auth');
  expect(textFor({})).not.toContain('Secret auth');
});
