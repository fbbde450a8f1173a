import { expect, test } from 'vitest';
import { CLAIM, claim, deployment, linesOf, object, set } from '../manifests.fixture.ts';

const found = linesOf('upgrade-rejected');

test('an immutable field of a set changes, and the set is recreated around its pods', () => {
  const current = [set('db', { spec: { podManagementPolicy: 'Parallel' } })];
  expect(found({ previous: [set('db')], current })).toMatch(
    /^error: .*podManagementPolicy.*--cascade=orphan/,
  );
});

test('a default that is spelled out is no change', () => {
  const template = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: CLAIM,
  };
  const spec = { podManagementPolicy: 'OrderedReady', volumeClaimTemplates: [template] };
  expect(found({ previous: [set('db')], current: [set('db', { spec })] })).toBe('');
});

test('other kinds are judged too, and a PVC is never to be deleted', () => {
  const service = (spec: object) => [
    object('v1 Service', 'db', { spec: { ports: [{ port: 1 }], ...spec } }),
  ];
  expect(found({ previous: service({}), current: service({ clusterIP: 'None' }) })).toMatch(
    /^error: .*clusterIP/,
  );
  const [named, unnamed] = [[claim('db', { storageClassName: 'fast' })], [claim('db')]];
  expect(found({ previous: named, current: unnamed })).toMatch(
    /^error: [^;]*storageClassName[^;]*$/,
  );
  expect(found({ previous: unnamed, current: named })).toMatch(/^warning: .*default storage class/);
});

test('the default of a rolling update is in the way of Recreate, unless it is set to null', () => {
  const to = (strategy: object) =>
    found({ previous: [deployment('db')], current: [deployment('db', { spec: { strategy } })] });
  expect(to({ type: 'Recreate' })).toMatch(/^warning: .*patch deployment\/db/);
  expect(to({ type: 'Recreate', rollingUpdate: null })).toBe('');
});
