import { expect, test } from 'vitest';
import { forbidden } from '../../core/api/meta/status-error.ts';
import { nodes } from '../../core/api/resources.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { settle } from '../../core/client/testing/settle.ts';
import { NodeStatusKeeper, type NodeStatusOptions } from './node-status.ts';

const empty = async () => ({ totalBytes: 2 ** 40, freeBytes: 2 ** 40 });
const DENIED = forbidden(nodes, 'n', 'nodes need approval');

/** Every write fails with the error for `seconds`. */
async function startWith(error: Error, seconds: number) {
  const clock = new ManualClock();
  const api = createFakeApi({ clock, random: seededRandom(1) });
  api.beforeRequest = async ({ method }) => {
    if (method !== 'GET') throw error;
  };
  const keeper = new NodeStatusKeeper({
    nodeName: 'n',
    client: createClient(api.transport),
    clock,
    logger: silentLogger,
    runtime: { name: 'fake', abilities: { notes: [] } },
    info: {},
    room: { memory: empty, disk: empty },
    volumesInUse: async () => [],
  } as unknown as NodeStatusOptions);
  const started = keeper.start().catch((cause: unknown) => cause);
  for (let second = 0; second <= seconds; second++) {
    await settle();
    if (second === seconds) api.beforeRequest = undefined;
    clock.advance(1000);
  }
  const failure = await started;
  await keeper.stop();
  return { failure, nodes: api.list(nodes).length };
}

test("the kubelet's start fails with the reason if its Node is rejected for a minute", async () => {
  expect((await startWith(DENIED, 61)).failure).toMatchObject({
    code: 'ORD_NODE_REJECTED',
    message: expect.stringContaining('nodes need approval'),
  });
});

test.each([
  ['rejected while its webhook starts', DENIED, 50],
  ['cut off for a long time', new Error('connection refused'), 120],
])(
  'a node whose registration is %s registers once the error has ended',
  async (_, error, seconds) => {
    expect(await startWith(error, seconds)).toEqual({ failure: undefined, nodes: 1 });
  },
);
