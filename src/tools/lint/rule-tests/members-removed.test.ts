import { expect, test } from 'vitest';
import { linesOf, object, set } from '../manifests.fixture.ts';

const found = linesOf('members-removed');
const shrink = (container: object, from: number, to: number) => {
  const of = (replicas: number) => [set('db', { container, spec: { replicas } })];
  return found({ previous: of(from), current: of(to) });
};

test.each([
  ['etcd:3.5', 3, 1, /^error: .*db-1 and db-2. etcd needs 2 of its 3/],
  ['etcd:3.5', 4, 2, /^error/],
  ['etcd:3.5', 5, 3, /^warning/],
  ['etcd:3.5', 3, 0, /^$/],
  ['etcd:3.5', 1, 3, /^$/],
  ['kafka:3.7', 3, 1, /^warning: .*loses the data/],
  ['app:1', 3, 1, /^warning/],
])(
  'scaling %s from %i members to %i is reported only if removing members risks data or the quorum',
  (image, from, to, expected) => {
    expect(shrink({ image }, from, to)).toMatch(expected);
  },
);

test('scaling down voting members is an error, and only a warning if a preStop hook removes the member', () => {
  const env = [{ name: 'KAFKA_PROCESS_ROLES', value: 'broker,controller' }];
  expect(shrink({ image: 'kafka:3.7', env }, 3, 1)).toMatch(/^error/);
  const lifecycle = { preStop: { exec: { command: ['sh', '-c', 'etcdctl member remove $ID'] } } };
  expect(shrink({ image: 'etcd:3.5', lifecycle }, 3, 1)).toMatch(/^warning: .*unless its preStop/);
});

test('a set whose replicas an autoscaler takes over is not reported as scaled down', () => {
  const spec = { scaleTargetRef: { kind: 'StatefulSet', name: 'db' }, maxReplicas: 5 };
  const current = [set('db'), object('autoscaling/v2 HorizontalPodAutoscaler', 'db', { spec })];
  expect(found({ previous: [set('db', { spec: { replicas: 3 } })], current })).toBe('');
});

test('fewer replicas in a custom resource give a warning', () => {
  const of = (replicas: number) => [
    object('kafka.strimzi.io/v1 KafkaNodePool', 'a', { spec: { replicas } }),
  ];
  expect(found({ previous: of(3), current: of(2) })).toMatch(
    /^warning: spec.replicas changes from 3 to 2. Strimzi/,
  );
});
