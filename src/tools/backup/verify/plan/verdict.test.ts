import { expect, it } from 'vitest';
import type { ContainerStatus, Pod, Service } from '../../../../core/api/generated/types.ts';
import type { ObservedPod } from './server-crash.ts';
import { verdictOf, type MemberResult, type Observation } from './verdict.ts';

const finishedAt = '2026-12-21T12:00:00Z';
const RUNNING = { name: 'db', restartCount: 0, state: { running: {} } };
const exited = (exitCode = 1, reason = 'Error') => ({
  name: 'db',
  restartCount: 3,
  state: { waiting: {} },
  lastState: { terminated: { exitCode, reason, finishedAt } },
});
const restarted = (...end: [number?, string?]) => ({ ...exited(...end), state: RUNNING.state });

function podWith(container: Partial<ContainerStatus>, status: object = {}): Pod {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db-0', uid: '1', labels: { app: 'db' } },
    spec: {
      containers: ['db', 'sidecar'].map((name) => ({ name, volumeMounts, livenessProbe: {} })),
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: container.state?.running ? 'True' : 'False' }],
      containerStatuses: [container as ContainerStatus],
      ...status,
    },
  };
}

const service = (app: string): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: app },
  spec: { selector: { app } },
});

function judge(seen: Partial<ObservedPod>, more: Partial<Observation> = {}) {
  const usual = { logs: { db: '' }, events: [], settings: [], lacksOperator: false };
  return verdictOf({
    pods: [{ pod: podWith(exited()), ...usual, ...seen }],
    claims: ['data-db-0'],
    services: [service('db'), service('queue')],
    obstacle: more.working ? undefined : 'timed out',
    working: [],
    members: [],
    nowMs: Date.parse(finishedAt),
    ...more,
  });
}

it.for<[string, Partial<ObservedPod>]>([
  ['silently', {}],
  ['between two runs', { pod: podWith(restarted()) }],
  ['although its own Service is down', { settings: ['db:5432 /data/queue'] }],
  ['after a failed connection', { logs: { db: 'connection refused\npage 7 is corrupt' } }],
])(
  'verification fails if the restored server crashes %s, and its log is not quoted',
  ([, seen]) => {
    expect(judge(seen)).toEqual({
      result: 'failed',
      reason: 'the server crashed on the restored data: db-0 exited with 1',
      culprits: ['db-0'],
    });
  },
);

it('a crash of the copy fails verification if the original runs, or crashes in another way', () => {
  for (const original of [RUNNING, exited(2), { ...restarted(), ready: true }])
    expect(judge({}, { originals: [podWith(original)] }).result).toBe('failed');
});

const WAITING = { name: 'db', state: { waiting: {} } };

it.for<[string, Partial<ObservedPod>, Partial<Observation>?]>([
  ['a crash that the original has too', {}, { originals: [podWith(exited())] }],
  ['a missing image or Secret', { pod: podWith(WAITING) }],
  [
    'an init container',
    { pod: podWith(WAITING, { initContainerStatuses: [{ ...exited(), name: 'init' }] }) },
  ],
  ['a sidecar', { pod: podWith({ ...exited(), name: 'sidecar' }), logs: { sidecar: '' } }],
  ['a pod without data', {}, { claims: [] }],
  ['a lack of memory', { pod: podWith(exited(1, 'OOMKilled')) }],
  ['a missing program', { pod: podWith(exited(127)) }],
  ['an eviction', { pod: podWith(exited(), { phase: 'Failed' }) }],
  ['a liveness probe', { events: ['Container db failed liveness probe, will be restarted'] }],
  ['hidden events', { events: undefined }],
  ['a hidden log', { logs: {} }],
  ['an unknown host', { logs: { db: "nc: bad address 'mail'" } }],
  ['a refused connection', { logs: { db: 'Could not connect to Redis\nexiting' } }],
  ['a full disk', { logs: { db: 'No space left on device' } }],
  ['a Service that the copy lacks', { settings: ['redis://queue:6379'] }],
  ['a Service in another namespace', { settings: ['mail.office.svc'] }],
  ['a missing operator', { lacksOperator: true }],
  ['a crash long ago', { pod: podWith(restarted()) }, { nowMs: Infinity }],
])('a crash of the copy is inconclusive if there is %s', ([, seen, more]) => {
  expect(judge(seen, more).result).toBe('inconclusive');
});

it("the reason mentions the copy's network isolation only if a container has run", () => {
  expect(judge({ logs: { db: 'no such host' } }).reason).toContain('isolated');
  expect(judge({ pod: podWith(WAITING) }).reason).toBe('timed out');
});

const exit = (exitCode: number, output = '') => ({ exitCode, failure: 'exit code', output });

it.for<[string, Partial<MemberResult>, Partial<ContainerStatus>]>([
  ['passed', { exitCode: 0 }, RUNNING],
  ['failed', exit(1, 'row not found'), RUNNING],
  ['failed', { exitCode: 0 }, restarted()],
  ['failed', exit(137), exited()],
  ['inconclusive', { failure: 'the connection broke' }, RUNNING],
  ['inconclusive', exit(127), RUNNING],
  ['inconclusive', exit(1, 'sh: 1: psql: not found'), RUNNING],
  ['inconclusive', exit(6, 'Could not resolve host: mail'), RUNNING],
  ['inconclusive', exit(1), restarted(137, 'OOMKilled')],
  ['inconclusive', { exitCode: 0 }, restarted(137, 'OOMKilled')],
])(
  'the verification result is %s if the verification command ends with %j',
  ([result, command, after]) => {
    const members = [{ member: 'db-0', output: '', ...command }];
    expect(judge({ pod: podWith(after) }, { working: [podWith(RUNNING)], members }).result).toBe(
      result,
    );
  },
);

it('a server that has crashed and then worked passes only if the crash had another cause', () => {
  const pod = podWith(restarted());
  expect(judge({ pod }, { working: [pod] }).result).toBe('inconclusive');
  expect(judge({ pod, logs: { db: 'ECONNREFUSED' } }, { working: [pod] }).result).toBe('passed');
});
