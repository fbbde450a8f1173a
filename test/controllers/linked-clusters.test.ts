// Clients for linked clusters, between two control planes in memory.
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  clusterIdOf,
  LINK_LABEL,
  linkSecret,
  type Link,
} from '../../src/core/api/multicluster/link-secret.ts';
import { namespaces, secrets } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { silentLogger } from '../../src/core/base/logger.ts';
import { systemRandom } from '../../src/core/base/random.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import { connectByHttp, followLinks } from '../../src/core/client/linked-clusters.ts';
import { startControlPlane, type ControlPlane } from '../../src/testing.ts';

const tools = { clock: systemClock, random: systemRandom, logger: silentLogger };
let here: ControlPlane;
let there: ControlPlane;

beforeAll(async () => {
  [here, there] = await Promise.all([startControlPlane(), startControlPlane()]);
});
afterAll(() => Promise.all([here.stop(), there.stop()]));

test("a cluster's ID is a valid DNS label, whatever its context is called", () => {
  const names = ['b', 'B', 'arn:aws:eks:eu-west-1:123456789012:cluster/shop', '---', 'ü'];
  const ids = names.map(clusterIdOf);
  expect(ids[0]).toBe('b');
  expect(new Set(ids).size).toBe(names.length);
  for (const id of ids) expect(id).toMatch(/^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/);
});

test("a linked cluster's client follows the creation, change and deletion of the link's Secret", async () => {
  const informers = createInformerFactory({ ...tools, client: here.client });
  // Nobody is at the address that the link has: only who dials gets there.
  const dial = async () => connect(Number(new URL(there.server).port), '127.0.0.1');
  const links = followLinks(
    informers,
    connectByHttp(tools, () => ({ dial })),
  );
  onTestFinished(async () => {
    await Promise.all([links.stop(), informers.stop()]);
  });
  const told: string[] = [];
  links.subscribe((name) => told.push(name));
  await informers.start();
  expect(links.get('b')).toBeUndefined();

  const api = { server: 'https://127.0.0.1:1', ca: String(there.connection.ca), token: 'wrong' };
  const link: Link = { name: 'b', ownName: 'a', api };
  const { metadata } = await here.client.resource(secrets).create(linkSecret(link));
  expect(metadata.labels).toEqual({ [LINK_LABEL]: 'b' });
  await expect.poll(() => links.get('b')?.ownName).toBe('a');
  const client = links.get('b')?.client;
  const ask = async () => await client?.resource(namespaces).get({ name: 'default' });
  await expect(ask()).rejects.toThrow('Unauthorized');

  const token = there.connection.token as string;
  await here.client.resource(secrets).update(linkSecret({ ...link, api: { ...api, token } }));
  await expect.poll(() => told.length).toBe(2);
  expect(await ask()).toEqual(await there.client.resource(namespaces).get({ name: 'default' }));

  await here.client.resource(secrets).delete({ namespace: 'kube-system', name: 'ordinal-link-b' });
  await expect.poll(() => links.get('b')).toBeUndefined();
  await expect(ask()).rejects.toThrow('there is no link to the cluster "b"');
  expect(told).toEqual(['b', 'b', 'b']);
});
