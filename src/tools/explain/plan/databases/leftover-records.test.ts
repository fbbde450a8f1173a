import { expect, test } from 'vitest';
import { buildSetWithClaims } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import type { PodCondition } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { logKey } from '../facts.ts';
import { build, secondsAgo } from '../objects.fixture.ts';
import { explainLeftoverRecords } from './leftover-records.ts';

const set = buildSetWithClaims();
const { namespace } = set.metadata;
const WAITS = 'INFO: waiting for leader to bootstrap';

function reasonsFor({ log = WAITS, recordAge = 900, state = 'unready' }) {
  const spec = { containers: [{ name: 'c', image: 'spilo-16' }] };
  const pod = memberOf(set, 0, { spec, state: state as PodCondition });
  const aged = (seconds: number) => ({ namespace, creationTimestamp: secondsAgo(seconds) });
  const marks = { labels: { app: 'web' }, annotations: { initialize: '7' } };
  const record = build('ConfigMap', 'pg-config', { metadata: { ...aged(recordAge), ...marks } });
  const claims = [build('PersistentVolumeClaim', 'data-web-0', { metadata: aged(60) })];
  const coordination = { logs: new Map([[logKey(pod, 'c'), log]]), objects: [record] };
  return explainLeftoverRecords(set, buildFacts({ pods: [pod], claims, coordination }));
}

test('a record that is older than all PVCs is named, and the restore is advised first', () => {
  const { message, opens } = reasonsFor({})[0]!;
  expect(message).toContain('ConfigMap pg-config is older than all PVCs');
  expect(opens.map(({ commands }) => commands[0]?.args[0])).toEqual(['restore', 'delete']);
});

test.each([{ recordAge: 30 }, { log: 'INFO: starting as a secondary' }, { state: 'ready' }])(
  'no record is named with %j',
  (facts) => expect(reasonsFor(facts)).toEqual([]),
);
