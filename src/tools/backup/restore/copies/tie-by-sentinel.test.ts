import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { buildApplication } from './members.fixture.ts';
import { tieToOriginal } from './tie-to-original.ts';

function setOf(name: string, script: string, replicas = 1): AnySet {
  const [set] = buildApplication({ image: 'redis:7', command: ['sh', '-c', script], replicas });
  return { ...set, metadata: { ...set.metadata, name }, spec: { ...set.spec!, serviceName: name } };
}
const sentinelOf = (primary: string, file: string, replicas = 1) =>
  setOf(
    'sen',
    `[ -f ${file} ] || printf 'sentinel announce-hostnames yes\\nsentinel monitor m ${primary} 6379 1' >${file}; exec redis-server ${file} --sentinel`,
    replicas,
  );
const PRIMARY = setOf('pri', 'exec redis-server');
const [LONG, SHORT] = ['pri-0.pri.shop.svc.cluster.local', 'pri-0.pri'];
const [ON_PVC, IN_POD] = ['/data/s.conf', '/tmp/s.conf'];

function tieOf(set: AnySet, others: KubernetesObject[], to: object, isAlone = false) {
  const stored = [set, ...others];
  const copy = { ...set, metadata: { ...set.metadata, ...to } };
  return tieToOriginal({ set } as never, { copy, stored, copied: isAlone ? [set] : stored });
}
const [NAMESPACE, NAME] = [{ namespace: 'staging' }, { name: 'copy' }];

test.each([
  [LONG, ON_PVC, NAMESPACE, true],
  [LONG, IN_POD, NAMESPACE, true],
  [SHORT, ON_PVC, NAMESPACE, true],
  ['pri-0.pri.$(NS).svc', ON_PVC, NAMESPACE, true],
  ['pri-0.pri.$(NS).svc', IN_POD, NAMESPACE, false],
  [SHORT, IN_POD, NAMESPACE, false],
  [SHORT, IN_POD, NAME, true],
  ['127.0.0.1', ON_PVC, NAME, false],
])('Sentinels of %s with %s, copied to %o, are tied: %s', (primary, file, to, isTied) => {
  for (const replicas of [1, 3])
    expect(!!tieOf(sentinelOf(primary, file, replicas), [PRIMARY], to)).toBe(isTied);
});

test('a replica is tied only if a Sentinel watches its primary', () => {
  const replica = setOf('rep', `exec redis-server --replicaof ${LONG} 6379`);
  for (const to of [NAMESPACE, NAME]) {
    expect(tieOf(replica, [PRIMARY, sentinelOf(SHORT, IN_POD)], to, true)).toBeDefined();
    expect(tieOf(replica, [PRIMARY, sentinelOf('other', ON_PVC)], to, true)).toBeUndefined();
  }
});

test('a Sentinel in a Deployment ties its primary only if it is copied too', () => {
  const sentinel = { ...sentinelOf(LONG, IN_POD), kind: 'Deployment' };
  expect(tieOf(PRIMARY, [sentinel], NAMESPACE)).toBeDefined();
  expect(tieOf(PRIMARY, [sentinel], NAMESPACE, true)).toBeUndefined();
});
