// What the garbage collector does while its caches lag behind; the rest is proved with the real
// server (test/controllers/garbage-collector.test.ts).
import { expect, it } from 'vitest';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { configMaps, secrets } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { createGarbageCollector } from './garbagecollector-controller.ts';

it('SS-607: the dependents of an owner that was created and deleted between two lists are collected', async () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const api = createFakeApi({ clock, random });
  const client = createClient(api.transport);
  const logger = silentLogger;
  const informers = createInformerFactory({ client, clock, random, logger });
  const remoteTypes = { resources: () => [], silent: () => [], subscribe: () => () => {} };
  const context = { client, informers, clock, random, logger };
  const collector = createGarbageCollector(context, { remoteTypes });
  await informers.start();
  await collector.start();

  const namespace = 'shop';
  let isBlind = true;
  api.beforeRequest = ({ method, path }) => {
    const isList = method === 'GET' && path.endsWith('/configmaps');
    if (isBlind && isList) throw statusError('ServiceUnavailable', 'not now');
  };
  api.endWatches();
  const metadata = { name: 'a', namespace };
  const owner = await client
    .resource(configMaps)
    .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'a', uid: uidOf(owner) };
  await client.resource(secrets).create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'b', namespace, ownerReferences: [reference] },
  });
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1000);
      await settle();
    }
  };
  await pass(20);
  expect(api.list(secrets, namespace).map(nameOf)).toEqual(['b']);
  await client.resource(configMaps).delete({ name: 'a', namespace });
  isBlind = false;
  await pass(60);
  expect(api.list(secrets, namespace)).toEqual([]);

  await collector.stop();
  await informers.stop();
});
