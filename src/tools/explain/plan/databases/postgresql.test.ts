// Which replica `why` names for a failover, and when it names none.
import { expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { explainSet } from '../sets/explain-set.ts';

const observed = withObservedStatus(buildSet({ replicas: 3 }));
const conditions = [{ type: 'NoLeader', status: 'True', message: 'no leader' }];
const set = { ...observed, status: { replicas: 3, ...observed.status, conditions } };

const replica = (position: number, more: object = {}) =>
  JSON.stringify({
    api_url: 'http://10.0.0.1:8008/patroni',
    state: 'running',
    role: 'replica',
    timeline: 2,
    xlog_location: position,
    ...more,
  });
const EMPTY = replica(0, { state: 'stopped', role: 'uninitialized', xlog_location: undefined });

function adviceFor(...statuses: string[]): string | undefined {
  const containers = [
    { name: 'proxy', image: 'proxy' },
    { name: 'db', image: 'db', command: ['sh', '-c', 'exec patroni /config/patroni.yaml'] },
  ];
  const pods = statuses.map((status, ordinal): Pod => {
    const pod = memberOf(set, ordinal);
    const metadata = { ...pod.metadata, annotations: { status } };
    return { ...pod, metadata, spec: { ...pod.spec, containers } };
  });
  return explainSet(set, buildFacts({ pods })).waits[0]?.opens[0]?.commands[0]?.args.join(' ');
}

it('why names the failover to the Patroni replica that is furthest ahead', () => {
  expect(adviceFor(EMPTY, replica(90), replica(100))).toMatch(
    /^exec pod\/web-2 -n \S+ -c db -- patronictl -c \/config\/patroni.yaml failover --candidate web-2 --force$/,
  );
  expect(adviceFor(replica(200, { timeline: 1 }), replica(100), EMPTY)).toContain(
    '--candidate web-1',
  );
});

it('why names no candidate while a replica that may have newer writes does not run', () => {
  expect(adviceFor(EMPTY, replica(90), EMPTY)).toMatch(/ list$/);
  expect(adviceFor(replica(90))).toMatch(/ list$/);
});

it.each([replica(100, { role: 'primary' }), replica(100, { role: 'standby_leader' })])(
  'why advises no failover if Patroni has a leader, which the selector misses: %s',
  (leader) => expect(adviceFor(leader, replica(90), replica(90))).toMatch(/^get pods/),
);

it.each(['fine', 'null', '{"state":"running","xlog_location":1}'])(
  'why takes the annotation status=%s for that of another program',
  (status) => expect(adviceFor(status, status, status)).toMatch(/^get pods/),
);
