import { afterEach, expect, test, vi } from 'vitest';
import { statusError } from '../api/meta/status-error.ts';
import { systemClock } from '../base/clock.ts';
import { createClient } from '../client/create-client.ts';
import type { Transport, TransportRequest } from '../client/transport.ts';
import { awaitHelper } from './await-start.ts';
import { operationContextOf } from './operation-context.ts';

const HELPER = {
  namespace: 'shop',
  job: { name: 'helper', uid: '1' },
  container: 'volumes',
  claims: ['data-db-0'],
  member: 'db-0',
  node: undefined,
};
const NODE = {
  metadata: { name: 'a' },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
};
const message = '0/1 nodes are available: persistentvolume "old" not found. not found';
const UNSCHEDULABLE = { conditions: [{ type: 'PodScheduled', reason: 'Unschedulable', message }] };
const RUNNING = { containerStatuses: [{ name: 'volumes', state: { running: {} } }] };

afterEach(() => vi.restoreAllMocks());

/** The scheduler misses the volume "old" for half a minute, and then the pod runs. */
function awaitHelperOfClaim(spec: object) {
  let nowMs = 0;
  vi.spyOn(systemClock, 'steadyNow').mockImplementation(() => nowMs);
  const listOf = (...items: object[]) => ({ metadata: {}, items });
  const request = async ({ path }: TransportRequest) => {
    if (path.endsWith('/data-db-0')) return { metadata: {}, spec };
    if (path.endsWith('/nodes')) return listOf(NODE);
    if (path.endsWith('/events')) return listOf();
    if (!path.endsWith('/pods')) throw statusError('NotFound', path);
    nowMs += 5000;
    return listOf({ metadata: {}, status: nowMs > 30_000 ? RUNNING : UNSCHEDULABLE });
  };
  const client = createClient({ request } as unknown as Transport);
  return awaitHelper(client, HELPER, operationContextOf({ warn: () => {} }));
}

test('waits while the scheduler still sees an earlier PVC of the same name', async () => {
  await expect(awaitHelperOfClaim({})).resolves.toMatchObject({ status: RUNNING });
});

test('gives up if the volume of the present PVC is missing', async () => {
  await expect(awaitHelperOfClaim({ volumeName: 'old' })).rejects.toThrow('cannot be scheduled');
});
