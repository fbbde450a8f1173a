import { expect, test } from 'vitest';
import type { StatefulSet } from '../../../../core/api/generated/types.ts';
import { commandText } from '../../written.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { logKey } from '../facts.ts';
import { explainStrandedReplicas } from './stranded-replicas.ts';

function adviceFor(lines: readonly string[], image = 'postgres:17'): string[] {
  const containers = [{ name: 'c', image, volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const set: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'db', uid: 'db' },
    spec: {
      replicas: 2,
      selector: {},
      template: { spec: { containers } },
      volumeClaimTemplates: ['data', 'dumps'].map((name) => ({ metadata: { name } })) as never,
    },
  };
  const running = { name: 'c', image, imageID: '', ready: true, restartCount: 0 };
  const status = { containerStatuses: [{ ...running, state: { running: {} } }] };
  const pod = memberOf(set, 1, { spec: { containers }, status });
  const replicaLogs = new Map([[logKey(pod, 'c'), lines.join('\n')]]);
  return explainStrandedReplicas(set, buildFacts({ pods: [pod], sets: [set], replicaLogs }))
    .flatMap(({ opens }) => opens)
    .flatMap(({ commands }) => commands.map(commandText));
}

const STREAMS = 'LOG:  started streaming WAL from primary at 0/3000000 on timeline 1';
const REMOVED = 'ERROR:  requested WAL segment 000000010000000000000003 has already been removed';
const LACKS = `FATAL:  could not receive data from WAL stream: ${REMOVED}`;
const DIVERGED = 'LOG:  invalid record length at 0/3000E18: wanted 24, got 5';
const CLONE = [
  'kubectl delete pvc data-db-1 -n shop --wait=false',
  'kubectl delete pod db-1 -n shop',
];

test('a replica that cannot follow is cloned again, and keeps the PVCs of other containers', () => {
  expect(adviceFor([STREAMS, LACKS])).toEqual(CLONE);
  expect(adviceFor([STREAMS, DIVERGED, DIVERGED, DIVERGED, DIVERGED])).toEqual(CLONE);
  const purged = 'Got fatal error 1236 from master when reading data from binary log';
  expect(adviceFor([purged], 'mariadb:11')).toEqual(CLONE);
});

test('no data is deleted of a primary, or of a replica that starts, waits or has recovered', () => {
  const waits = [DIVERGED, 'FATAL:  could not connect to the primary server'];
  const promoted = 'LOG:  database system is ready to accept connections';
  for (const lines of [
    [REMOVED],
    [DIVERGED, DIVERGED],
    [...waits, ...waits, ...waits, ...waits, DIVERGED],
    [LACKS, STREAMS],
    [LACKS, promoted],
  ])
    expect(adviceFor(lines)).toEqual([]);
});
