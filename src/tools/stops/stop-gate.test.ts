// What a Redis behind a shell is told before its pod stops.
import { expect, test } from 'vitest';
import type { Pod } from '../../core/api/generated/types.ts';
import { statusError } from '../../core/api/meta/status-error.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { operationContextOf } from '../../core/volume-copy/operation-context.ts';
import { PART } from '../databases/redis/redis-container.ts';
import type { StopPurpose } from './plan/exemptions.ts';
import { StopGate } from './stop-gate.ts';

const POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'db-0', uid: '1' },
  spec: {
    terminationGracePeriodSeconds: 10,
    containers: [
      { name: 'main', image: 'redis:7', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
  },
  status: { phase: 'Running', containerStatuses: [{ name: 'main', state: { running: {} } }] },
} as Pod;

const SOUND = { pid: 7, role: 'master', toSave: '"Background saving started"', evictions: 9 };

function setUp(purpose: StopPurpose, traits: Partial<typeof SOUND> = {}) {
  const { pid, role, toSave, evictions } = { ...SOUND, ...traits };
  const [events, warnings]: [string[], string[]] = [[], []];
  const exec: OpenCluster['exec'] = async ({ command, stdin }) => {
    const lines = typeof stdin === 'string' ? stdin.split('\n') : [];
    events.push(...lines.filter((line) => /^(CLIENT|BGSAVE)/.test(line)));
    const info = `run_id:1\nrole:${role}\nrdb_changes_since_last_save:1\nrdb_last_bgsave_status:ok`;
    const parts = {
      self: '/\nPid: 2\n',
      process: `\nPid: ${pid}\n\0redis-server *:6379`,
      answer: `"dir","/data"\n"save","60 1"\n${lines.includes('BGSAVE') ? toSave : ''}\n${info}`,
      end: '',
    };
    const text = Object.entries(parts)
      .filter(([name]) => command.at(-1)?.includes(`part ${name}`))
      .map(([name, part]) => `\n${PART} ${name}\n${part}`);
    return { exitCode: 0, stdout: Buffer.from(text.join('')), stderr: Buffer.alloc(0) };
  };
  let attempts = 0;
  const api = {
    delete: async () => void events.push('delete'),
    async createSubresource(_: object, { deleteOptions }: { deleteOptions: object }) {
      if (++attempts > evictions) throw statusError('TooManyRequests', 'the budget is used up');
      if (!('dryRun' in deleteOptions)) events.push('evict');
    },
  };
  const cluster = { client: { resource: () => api }, connection: {}, exec };
  const work = operationContextOf({ warn: (message) => warnings.push(message) });
  const gate = new StopGate(cluster as unknown as OpenCluster, purpose, work);
  return { gate, warnings, told: () => [...new Set(events)] };
}

const PAUSE = 'CLIENT PAUSE 70000 WRITE';
const REFUSING = { toSave: 'ERROR,"ERR unknown command"' };

test.for(['backup', 'restore', 'move'] as const)(
  'a %s pauses the writes for a limited time, and saves, before the pod stops',
  async (purpose) => {
    const { gate, told } = setUp(purpose);
    await gate.delete(POD);
    expect(told()).toEqual([PAUSE, 'BGSAVE', 'delete']);
  },
);

test('a replica saves without a pause', async () => {
  const { gate, told } = setUp('move', { role: 'slave' });
  await gate.delete(POD);
  expect(told()).toEqual(['BGSAVE', 'delete']);
});

test('process 1, and a pod that the user stops, are left alone', async () => {
  for (const { gate, told } of [setUp('move', { pid: 1 }), setUp('request')]) {
    await gate.delete(POD);
    expect(told()).toEqual(['delete']);
  }
});

test('if the save fails, a move refuses and lets the clients write again', async () => {
  const { gate, told } = setUp('move', REFUSING);
  await expect(gate.delete(POD)).rejects.toMatchObject({ code: 'ORD_MOVE_REFUSED' });
  expect(told()).toEqual([PAUSE, 'BGSAVE', 'CLIENT UNPAUSE']);
});

test('a restore then warns once, and continues', async () => {
  const { gate, told, warnings } = setUp('restore', REFUSING);
  await gate.stop([POD], () => gate.delete(POD));
  expect(told().at(-1)).toBe('delete');
  expect(warnings).toEqual([expect.stringMatching(/newest keys.*the undo/)]);
});

test('the annotation that accepts the finding lifts the refusal', async () => {
  const { gate, told } = setUp('move', REFUSING);
  const annotations = { 'lint.ordinal.dev/accept-keys-lost-on-stop': 'a cache' };
  await gate.delete({ ...POD, metadata: { ...POD.metadata, annotations } });
  expect(told().at(-1)).toBe('delete');
});

test('no client waits for an eviction that a budget refuses', async () => {
  const [early, late] = [setUp('backup', { evictions: 0 }), setUp('backup', { evictions: 1 })];
  expect(await early.gate.evict(POD)).toBe('the budget is used up');
  expect(early.told()).toEqual([]);
  expect(await late.gate.evict(POD)).toBe('the budget is used up');
  expect(late.told()).toEqual([PAUSE, 'BGSAVE', 'CLIENT UNPAUSE']);
});

test('a search neither saves nor keeps a client waiting', async () => {
  const { gate, told } = setUp('move');
  expect(await gate.search([POD])).toEqual([]);
  expect(told()).toEqual(['CLIENT PAUSE 0 WRITE']);
});
