import { expect, it, onTestFinished } from 'vitest';
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { nameOf, type JsonObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { WatchHandler } from '../../../../core/client/transport.ts';
import { POD_NAME_LABEL } from '../../../../core/volume-copy/plan/member.ts';
import { followLeadership, LeaderChanged } from '../stopped/leadership.ts';
import { groupByApplication, inCopyOrder, warningsOf } from '../stopped/plan-copies.ts';
import { findLeaders } from './find-leaders.ts';

type Labels = Record<string, string>;

const setOf = (spec = {}, labels: Labels = {}) =>
  ({
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'db', uid: 'set' },
    spec: { template: { metadata: { labels: { app: 'db', ...labels } } }, ...spec },
  }) as unknown as AnySet;

const podsOf = (...all: Labels[]) =>
  all.map((own, ordinal) => {
    const name = `db-${ordinal}`;
    const labels = { app: 'db', [POD_NAME_LABEL]: name, ...own };
    const ownerReferences = [{ uid: 'set', controller: true }];
    return { metadata: { name, uid: name, labels, ownerReferences } } as unknown as Pod;
  });

const service = (name: string, selector: Labels) =>
  ({ metadata: { name }, spec: { selector: { app: 'db', ...selector } } }) as unknown as Service;
const forPod = (name: string, pod: string) => service(name, { [POD_NAME_LABEL]: pod });

const leadersOf = (pods: Pod[], services: Service[] = [], set = setOf()) =>
  findLeaders(
    pods.map((pod) => ({ set, pod })),
    services,
  ).map(nameOf);

it.for<Labels>([
  { role: 'master' },
  { 'spilo-role': 'primary' },
  { 'postgres-operator.crunchydata.com/role': 'master' },
  { isMaster: 'true' },
  { 'vault-active': 'true' },
])('the leader is recognized by the label %o', (labels) => {
  expect(leadersOf(podsOf({ role: 'replica' }, labels, {}))).toEqual(['db-1']);
});

it("prefers the set's spec.leader.selector, and ignores leader labels that the pod template sets", () => {
  const declared = setOf({ leader: { selector: { matchLabels: { boss: 'yes' } } } });
  const master = { role: 'master' };
  expect(leadersOf(podsOf(master, { boss: 'yes' }), [], declared)).toEqual(['db-1']);
  expect(leadersOf(podsOf(master, master), [], setOf({}, master))).toEqual([]);
});

it.for<[string, Service[], string[]]>([
  ['a label of one member', [service('db', {}), service('db-in', { mode: 'a' })], ['db-1']],
  ['the name of one member', [forPod('db', 'db-1')], ['db-1']],
  ['each member', [forPod('db-0', 'db-0'), forPod('db-1', 'db-1')], []],
  [
    'each, and the master',
    [forPod('a', 'db-0'), forPod('b', 'db-1'), forPod('db-master', 'db-1')],
    ['db-1'],
  ],
  ['the only follower', [service('db-ro', { mode: 'a' })], []],
])('finds the leader from the Services for %s', ([, services, leaders]) => {
  expect(leadersOf(podsOf({}, { mode: 'a' }), services)).toEqual(leaders);
});

it('copies the leader last, and warns if there is none', () => {
  const set = setOf();
  const users = podsOf({}, {}, {}).map((pod) => {
    return { set, member: { name: nameOf(pod), template: {}, pod }, claims: [], isActive: true };
  });
  const [application] = groupByApplication(users);
  const order = inCopyOrder(application!.members, ['db-1']).map(({ member }) => member.name);
  expect(order).toEqual(['db-2', 'db-0', 'db-1']);
  expect(warningsOf(application!, ['db-1'])).toHaveLength(1);
  expect(warningsOf(application!, [])[1]?.[0]).toContain('no leader of StatefulSet shop/db');
});

const leader = { role: 'master' };
const follower = { role: 'replica' };

async function followed() {
  const list = async () => ({ items: podsOf(leader, follower), metadata: {} });
  let handler: WatchHandler;
  const watch = async (_selection: unknown, given: WatchHandler) => void (handler = given);
  const client = { resource: () => ({ list, watch }) } as unknown as Client;
  const leadership = await followLeadership(client, [setOf()]);
  onTestFinished(() => leadership.end());
  const change = (ordinal: number, labels: Labels, metadata = {}) => {
    const pod = podsOf(labels, labels)[ordinal]!;
    const object = { metadata: { ...pod.metadata, ...metadata } } as unknown as JsonObject;
    handler.event({ type: 'MODIFIED', object });
  };
  return { leadership, change };
}

it('a change of leader is still reported after the original leader leads again', async () => {
  const { leadership } = await followed();
  expect(await leadership.isUnchanged()).toBe(true);
  expect(await leadership.isUnchanged(podsOf(follower, follower))).toBe(false);
  await expect(leadership.isUnchanged(podsOf(follower, leader))).rejects.toThrow(LeaderChanged);
  await expect(leadership.isUnchanged()).rejects.toThrow('db-1 has become the leader');
});

it('notices a leader that changes and changes back between two checks', async () => {
  const { leadership, change } = await followed();
  change(1, leader);
  change(1, follower);
  await expect(leadership.isUnchanged()).rejects.toThrow('db-1 has become the leader');
});

it('a new leader is accepted while the old one terminates, but it is an error if the old one becomes a follower', async () => {
  const { leadership, change } = await followed();
  const stopping = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  leadership.expectSuccessor();
  change(0, {}, stopping);
  change(1, leader);
  expect(await leadership.isUnchanged()).toBe(true);
  change(0, follower, stopping);
  await expect(leadership.isUnchanged()).rejects.toThrow('db-0 has followed another leader');
});
