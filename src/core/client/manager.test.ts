import { beforeEach, expect, test } from 'vitest';
import { statusError } from '../api/meta/status-error.ts';
import { leases, pods } from '../api/resources.ts';
import { silentLogger } from '../base/logger.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { seededRandom } from '../base/random.ts';
import type { Runnable } from '../base/runnable.ts';
import { createController } from './controller.ts';
import { createClient } from './create-client.ts';
import { createInformerFactory } from './informer-factory.ts';
import { createManager } from './manager.ts';
import { createFakeApi } from './testing/fake-api.ts';
import { settle } from './testing/settle.ts';

let log: string[];
const part = (name: string): Runnable => ({
  start: async () => void log.push(`+${name}`),
  stop: async () => void log.push(`-${name}`),
});

const setUp = () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const api = createFakeApi({ clock, random });
  const client = createClient(api.transport);
  const tools = { client, clock, random, logger: silentLogger };
  const informers = createInformerFactory(tools);
  const election = { ...tools, lock: { namespace: 'kube-system', name: 'l' }, identity: 'me' };
  const run = async (ms: number) => {
    for (let passed = 0; passed <= ms; passed += 500) {
      await settle();
      clock.advance(500);
    }
    await settle();
  };
  return { api, client, clock, tools, informers, election, run };
};

beforeEach(() => {
  log = [];
});

test('the manager starts background tasks, informers and controllers in that order, and stops them in reverse', async () => {
  const { informers } = setUp();
  const traced = {
    ...informers,
    start: async () => void log.push('+informers'),
    stop: async () => void log.push('-informers'),
  };
  const manager = createManager({
    informers: traced,
    background: [part('events')],
    controllers: [part('a'), part('b')],
  });
  await manager.start();
  expect(log).toEqual(['+events', '+informers', '+a', '+b']);
  await manager.stop();
  await manager.stop();
  expect(log.slice(4)).toEqual(['-b', '-a', '-informers', '-events']);
});

test('if one component fails to start, the manager stops the others', async () => {
  const { informers } = setUp();
  const broken = { start: () => Promise.reject(new Error('port in use')), stop: async () => {} };
  const manager = createManager({ informers, background: [part('a'), broken], controllers: [] });
  await expect(manager.start()).rejects.toThrow('port in use');
  expect(log).toEqual(['+a', '-a']);
});

test('SS-810: with leader election the controllers run only while leading', async () => {
  const { informers, election, api, clock, client, run } = setUp();
  const body = { spec: { holderIdentity: 'other', leaseDurationSeconds: 15 } };
  await client.resource(leases).create({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: election.lock,
    ...body,
  });
  const onLost = () => void log.push('lost');
  const manager = createManager({
    informers,
    controllers: [part('a')],
    leaderElection: { ...election, onLost },
  });
  await manager.start();
  await run(10_000);
  expect(log).toEqual([]);
  await run(12_000);
  expect(log).toEqual(['+a']);
  api.beforeRequest = () => Promise.reject(new Error('ECONNREFUSED'));
  await run(12_000);
  expect(log).toEqual(['+a', '-a', 'lost']);
  await manager.stop();
  expect(clock.nextDueMs()).toBeUndefined();
});

test('stop while leading stops the controllers, then frees the lease', async () => {
  const { informers, election, api, run } = setUp();
  const onLost = () => void log.push('lost');
  const manager = createManager({
    informers,
    controllers: [part('a')],
    leaderElection: { ...election, onLost },
  });
  await manager.start();
  await run(3000);
  await manager.stop();
  expect(log).toEqual(['+a', '-a']);
  expect(api.get(leases, election.lock)?.spec?.holderIdentity).toBe('');
});

test('a managed controller reconciles when a pod changes', async () => {
  const { informers, tools, client } = setUp();
  const informer = informers.informer(pods);
  const controller = createController({
    ...tools,
    name: 'pods',
    informers: [informer],
    reconcile: async (key) => void log.push(`${key} ${informer.lister.list().length}`),
  });
  informer.addEventHandler({ add: () => controller.enqueue('all') });
  const manager = createManager({ informers, controllers: [controller] });
  await manager.start();
  await client.resource(pods).create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name: 'web-0' },
  });
  await settle();
  expect(log).toEqual(['all 1']);
  await manager.stop();
});

/** A candidate with a cache of pods, which it may read unless `isForbidden`. */
function withForbiddablePods(isForbidden: boolean) {
  const parts = setUp();
  const state = { isForbidden, errors: [] as unknown[] };
  parts.api.beforeRequest = ({ path }) => {
    if (state.isForbidden && path.endsWith('/pods')) throw statusError('Forbidden', 'no role');
  };
  parts.informers.informer(pods);
  const error = (_: string, fields?: object) => void state.errors.push(fields);
  const onLost = () => void log.push('lost');
  const manager = createManager({
    informers: parts.informers,
    controllers: [part('a')],
    leaderElection: { ...parts.election, logger: { ...silentLogger, error }, onLost },
  });
  const holder = () => parts.api.get(leases, parts.election.lock)?.spec?.holderIdentity;
  return { ...parts, state, manager, holder };
}

test('a replica that cannot fill a cache logs why, and takes the Lease only once it can', async () => {
  const { state, manager, holder, run } = withForbiddablePods(true);
  await manager.start();
  await run(30_000);
  expect(holder()).toBeUndefined();
  expect(state.errors).toEqual([{ waitingFor: 'the list of pods (no role)' }]);
  state.isForbidden = false;
  await run(60_000);
  expect([holder(), log]).toEqual(['me', ['+a']]);
  await manager.stop();
});

test('a leader whose watch has failed for two minutes logs why, and releases the Lease', async () => {
  const { api, state, manager, holder, run } = withForbiddablePods(false);
  await manager.start();
  await run(3000);
  state.isForbidden = true;
  api.endWatches();
  await run(110_000);
  expect(holder()).toBe('me');
  await run(25_000);
  expect([holder(), log]).toEqual(['', ['+a', '-a', 'lost']]);
  expect(state.errors).toEqual([{ error: 'cannot read the list of pods (no role)' }]);
  await manager.stop();
});

test("a standby ends when the cluster's CA has changed, but waits through an outage", async () => {
  const { api, manager, run } = withForbiddablePods(false);
  let cause = 'connect ECONNREFUSED';
  api.beforeRequest = () => {
    throw new Error(cause);
  };
  await manager.start();
  await run(200_000);
  expect(log).toEqual([]);
  cause = 'unable to verify the first certificate';
  await run(90_000);
  expect(log).toEqual(['lost']);
  await manager.stop();
});

test('a replica that waits for its caches can be stopped, and leaves no timer', async () => {
  const { manager, clock, run } = withForbiddablePods(true);
  await manager.start();
  await run(1000);
  await manager.stop();
  expect(clock.nextDueMs()).toBeUndefined();
});
