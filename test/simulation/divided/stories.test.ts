// Sets over several clusters, one story each, under simulated time. The rules of sites.ts are
// checked all the while.
import { afterEach, expect, test } from 'vitest';
import { nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import {
  type AnySet,
  type AnySetSpec,
  ordinalSets,
} from '../../../src/core/api/ordinal/any-set.ts';
import { withDefaults } from '../../../src/core/api/ordinal/ordinalset-defaults.ts';
import {
  configMaps,
  endpointSlices,
  events,
  persistentVolumeClaims,
  pods,
  secrets,
  services,
} from '../../../src/core/api/resources.ts';
import { rolloutState } from '../../../src/statefulset/rollout/plan/rollout-state.ts';
import { buildFacts } from '../../../src/tools/explain/plan/facts.fixture.ts';
import { notesOnDividedSet } from '../../../src/tools/explain/plan/kinds/divided-notes.ts';
import { explainSet } from '../../../src/tools/explain/plan/sets/explain-set.ts';
import { noteText } from '../../../src/tools/explain/published.ts';
import { SET } from './site.ts';
import { reasonOf, Sites, type SitesOptions, templateOf } from './sites.ts';

const CLUSTERS = [
  { context: 'a', ordinals: '0-1' },
  { context: 'b', ordinals: 2 },
];
const SPEC = { replicas: 3, minAvailable: 2, podManagementPolicy: 'Parallel', clusters: CLUSTERS };
const AS_ASKED = ['a/db-0', 'a/db-1', 'b/db-2'];
const { namespace } = SET;

let sites: Sites;
afterEach(() => expect(sites.world.violation).toBeUndefined());

async function until<T>(read: () => T, wanted: T): Promise<void> {
  await sites.pass(90_000, () => JSON.stringify(read()) === JSON.stringify(wanted));
  expect(read()).toEqual(wanted);
}

const untilRunning = (wanted: string[]) => until(() => sites.running, wanted);
const untilSaid = (name: string, type: string, reason: string) =>
  until(() => reasonOf(sites.at(name).set, type), reason);
const clientOf = (name: string) => sites.at(name).users.client;
const reasonsIn = (name: string) =>
  [...sites.at(name).history.objects(events).values()].map(({ reason }) => reason);
const uids = () => sites.all.flatMap((site) => site.pods.map(uidOf)).toSorted();
const readIn = (name: string) =>
  withDefaults({ emulatedVersion: '1.36', featureGates: new Map() })(sites.at(name).set as AnySet);

async function start(options: Partial<SitesOptions> = {}): Promise<void> {
  sites = new Sites({ seed: 1, names: ['a', 'b'], ...options });
  await sites.start();
}

async function startSet(spec: Partial<AnySetSpec> = {}, options?: Partial<SitesOptions>) {
  await start(options);
  await sites.apply('a', { ...SPEC, ...spec });
  await untilSaid('b', 'Progressing', 'Complete');
}

function cut(): void {
  sites.at('a').cuts.set('b', 'refuses');
  sites.at('b').cuts.set('a', 'refuses');
}

function heal(): void {
  for (const site of sites.all) site.cuts.clear();
}

test("OS-708: one rollout spans all clusters, with hooks and PVC expansion in each member's cluster", async () => {
  await startSet({ hooks: { join: { command: ['join'] }, leave: { command: ['leave'] } } });
  expect(sites.running).toEqual(AS_ASKED);
  const order: string[] = [];
  sites.world.checks.push(() => {
    const fresh = sites.all
      .flatMap((site) => site.pods)
      .filter((pod) => !order.includes(nameOf(pod)));
    order.push(...fresh.filter((pod) => pod.spec?.containers[0]?.image === 'app:2').map(nameOf));
  });
  await sites.edit('a', ({ volumeClaimTemplates = [] }) => ({
    template: templateOf('app:2'),
    volumeClaimTemplates: volumeClaimTemplates.map((claim) => ({
      ...claim,
      spec: { ...claim.spec, resources: { requests: { storage: '2Gi' } } },
    })),
  }));
  await until(() => order, ['db-2', 'db-1', 'db-0']);
  const [claim] = sites.at('b').history.objects(persistentVolumeClaims).values();
  expect(claim?.spec?.resources?.requests).toEqual({ storage: '2Gi' });
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Delete' };
  await sites.edit('a', () => ({ replicas: 2, persistentVolumeClaimRetentionPolicy }));
  await until(() => sites.claims, ['a/data-db-0', 'a/data-db-1']);
  expect(sites.hooks.toSorted()).toEqual([
    'a db-0 join',
    'a db-1 join',
    'b db-2 join',
    'b db-2 leave',
  ]);
});

test('OS-705: if both clusters get the same manifest, the first is the home, and edits to the copy are reverted', async () => {
  await start();
  cut();
  await sites.apply('b', SPEC);
  await sites.apply('a', SPEC);
  await sites.pass(10_000);
  expect(uids()).toEqual([]);
  heal();
  await untilRunning(AS_ASKED);
  expect(sites.all.map(({ set }) => set?.status?.division?.home)).toEqual(['a', 'a']);
  await sites.edit('b', () => ({ replicas: 1 }));
  await until(() => sites.at('b').set?.spec?.replicas, 3);
});

test('OS-700: a context without a link, and an unrelated set with the same name, are refused', async () => {
  await start();
  await sites.apply('a', { ...SPEC, clusters: [...CLUSTERS, { context: 'd' }] });
  const message = () => sites.at('a').set?.status?.conditions?.[0]?.message;
  await until(message, 'spec.clusters[2].context: there is no link to "d": see `ordinal link`');
  await sites.apply('b', { replicas: 1 });
  await sites.edit('a', () => ({ clusters: CLUSTERS }));
  await until(
    message,
    'spec.clusters[1].context: b already has another OrdinalSet db, without spec.clusters',
  );
  await untilRunning(['b/db-0']);
});

test('OS-703, OS-711: a lost cluster is reported, keeps its members and blocks the rollout', async () => {
  await startSet();
  const before = uids();
  cut();
  await untilSaid('a', 'ClustersReady', 'ClusterLost');
  await untilSaid('b', 'ClustersReady', 'HomeLost');
  const all = [{ context: 'a', ordinals: '0-2' }];
  await sites.edit('a', () => ({ template: templateOf('app:2'), clusters: all }));
  await sites.pass(30_000);
  expect(await sites.evict(sites.at('a'), 'db-0')).toBe(false);
  expect(uids()).toEqual(before);
  expect(sites.all.map(({ set }) => set?.status?.readyReplicas)).toEqual([2, 1]);
  expect(reasonsIn('a')).toContain('ClusterLost');
  const told = explainSet(readIn('b'), buildFacts({ pods: sites.at('b').pods }));
  expect(told.members.map(({ state }) => state)).toEqual(['not ready', 'ready']);
  expect(told.waits[0]?.opens[0]?.commands[0]?.args.join()).toContain('apps.ordinal.dev/fenced=a');
  await sites.during(clientOf('a').resource(pods).delete({ namespace, name: 'db-0' }));
  await until(
    () =>
      sites
        .at('a')
        .pods.filter((pod) => !before.includes(uidOf(pod)))
        .map(nameOf),
    ['db-0'],
  );
});

test('a linked cluster whose requests hang does not block the sync of other sets', async () => {
  await startSet();
  sites.at('a').cuts.set('b', 'holds');
  await sites.pass(4000);
  const { apiVersion, kind, spec } = sites.at('a').set as AnySet;
  const { selector, template } = spec as AnySetSpec;
  const other = {
    apiVersion,
    kind,
    metadata: { namespace, name: 'other' },
    spec: { selector, template },
  };
  await sites.during(clientOf('a').resource(ordinalSets).create(other));
  await sites.pass(2000);
  expect(sites.running).toContain('a/other-0');
  await untilSaid('a', 'ClustersReady', 'ClusterLost');
});

test('OS-708: the leader hands over in its own cluster, and is updated last', async () => {
  const leader = { selector: { matchLabels: { role: 'primary' } } };
  await startSet({ leader, hooks: { handOver: { command: ['hand-over'] } } });
  const leads = {
    type: 'merge',
    body: { metadata: { labels: leader.selector.matchLabels } },
  } as const;
  await sites.during(clientOf('b').resource(pods).patch({ namespace, name: 'db-2' }, leads));
  await sites.edit('a', () => ({ template: templateOf('app:2') }));
  await until(() => sites.hooks, ['b db-2 hand-over']);
  const images = sites.all
    .flatMap((site) => site.pods)
    .map(({ spec }) => spec?.containers[0]?.image);
  expect(images).toEqual(['app:2', 'app:2', 'app:1']);
});

test('OS-704, OS-707: a cluster fenced by a hook runs no members after its return until a user allows it', async () => {
  await startSet({ hooks: { fence: { command: ['fence'], afterSeconds: 5 } } });
  cut();
  await untilRunning(['a/db-0', 'a/db-1', 'a/db-2']);
  expect(sites.hooks).toEqual(['a db-0 fence b']);
  heal();
  sites.at('b').switchOn();
  await until(() => sites.at('b').pods, []);
  await sites.pass(15_000);
  expect(sites.running).toEqual(['a/db-0', 'a/db-1', 'a/db-2']);
  await sites.say('a', 'b', false);
  await untilRunning(AS_ASKED);
});

test('the simulation detects a fence that has no effect', async () => {
  await startSet(
    { hooks: { fence: { command: ['fence'], afterSeconds: 5 } } },
    { fenceLies: true },
  );
  cut();
  await sites.pass(60_000);
  expect(sites.world.violation?.invariant).toBe('oneOfAnOrdinal');
  sites.world.violation = undefined;
});

test('OS-706: a copy takes over from a fenced home cluster, which starts no pods when it returns', async () => {
  await startSet();
  sites.switchOff('a');
  await sites.say('b', 'a', true);
  const allInB = ['b/db-0', 'b/db-1', 'b/db-2'];
  await untilRunning(allInB);
  cut();
  await sites.during(clientOf('a').resource(pods).delete({ namespace, name: 'db-0' }));
  sites.at('a').switchOn();
  await sites.pass(20_000);
  expect(sites.at('a').pods.map(nameOf)).toEqual(['db-1']);
  // It is enough that it hears of the new home.
  sites.at('a').cuts.clear();
  await untilRunning(allInB);
  expect(sites.at('a').set?.status?.division).toMatchObject({ home: 'b', epoch: 2 });
  expect(sites.claims).toContain('a/data-db-0');
});

test('OS-701: a pod whose create request arrives long after it was sent never starts', async () => {
  let holds = false;
  const onSend: SitesOptions['onSend'] = (request) => {
    if (holds && request.method === 'POST' && request.path.endsWith('/pods')) {
      sites.at('a').cuts.set('b', 'holds');
    }
    return request;
  };
  await startSet({}, { onSend });
  holds = true;
  await sites.during(clientOf('b').resource(pods).delete({ namespace, name: 'db-2' }));
  await until(() => sites.at('a').held.length > 0, true);
  holds = false;
  await sites.edit('a', () => ({
    clusters: [{ context: 'a', ordinals: '0-2' }, { context: 'b' }],
  }));
  heal();
  await untilRunning(['a/db-0', 'a/db-1', 'a/db-2']);
  cut();
  for (const arrive of sites.at('a').held) arrive();
  await sites.pass(10_000);
  expect(sites.at('b').pods.map(nameOf)).toEqual(['db-2']);
  heal();
  await until(() => sites.at('b').pods, []);
});

test('OS-702, OS-710: a set is spread over two clusters and moved back to one without deleting a PVC', async () => {
  await start();
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Delete' };
  const { clusters, ...alone } = SPEC;
  const hooks = { join: { command: ['join'] } };
  await sites.apply('a', { ...alone, hooks, persistentVolumeClaimRetentionPolicy });
  await untilSaid('a', 'Progressing', 'Complete');
  const [first] = sites.at('a').pods;
  await sites.edit('a', () => ({ clusters }));
  await until(() => sites.hooks.at(-1), 'b db-2 join');
  expect(reasonsIn('a')).toContain('MemberMoves');
  const live = readIn('a');
  const back = { ...(live.spec as AnySetSpec), clusters: [{ context: 'a', ordinals: '0-2' }] };
  expect(notesOnDividedSet(live, { ...live, spec: back })).toContain(
    'db-2: from b to a, without the data; the old PVCs are retained.',
  );
  await sites.edit('a', () => ({ clusters: undefined }));
  await until(() => sites.at('a').set?.status?.division, undefined);
  await sites.pass(10_000);
  expect(sites.running).toEqual(['a/db-0', 'a/db-1', 'a/db-2']);
  expect([sites.at('b').set, sites.at('a').set?.metadata.finalizers]).toEqual([
    undefined,
    undefined,
  ]);
  expect(sites.claims).toEqual(['a/data-db-0', 'a/data-db-1', 'a/data-db-2', 'b/data-db-2']);
  expect(uids()).toContain(first && uidOf(first));
});

test('OS-710: orphaned pods keep running in all clusters, and a new set adopts and later deletes them', async () => {
  const policy = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
  await startSet(policy);
  const before = uids();
  const api = clientOf('a').resource(ordinalSets);
  cut();
  await sites.during(api.delete(SET, { propagationPolicy: 'Orphan' }));
  await sites.pass(10_000);
  heal();
  await until(() => sites.all.some(({ set }) => set), false);
  await sites.apply('a', { ...SPEC, ...policy });
  await untilSaid('b', 'Progressing', 'Complete');
  await sites.pass(5000);
  expect(uids()).toEqual(before);
  await sites.during(api.delete(SET));
  await until(() => [...sites.running, ...sites.claims], []);
});

test('OS-709: a node drain can proceed in each cluster, but never in both at once', async () => {
  await startSet();
  const granted = new Set<string>();
  for (let round = 0; round < 12 && granted.size < 2; round++) {
    await sites.pass(7000);
    if (await sites.evict(sites.at('a'), 'db-0')) granted.add('a');
    if (await sites.evict(sites.at('b'), 'db-2')) granted.add('b');
  }
  expect(granted.size).toBe(2);
});

test('OS-712: the ConfigMaps and Secrets of the pods are copied and updated, unless a cluster has its own', async () => {
  await start();
  const config = (value: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name: 'settings' },
    data: { value },
  });
  const secret = (value: string) => ({ ...config(btoa(value)), kind: 'Secret' });
  await sites.during(clientOf('a').resource(configMaps).create(config('one')));
  await sites.during(clientOf('a').resource(secrets).create(secret('of a')));
  await sites.during(clientOf('b').resource(secrets).create(secret('of b')));
  const envFrom = [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'settings' } }];
  const containers = [{ name: 'main', image: 'app:1', envFrom }];
  await sites.apply('a', { ...SPEC, template: { ...templateOf(''), spec: { containers } } });
  const { history } = sites.at('b');
  const valueInB = () => history.objects(configMaps).get(`${namespace}/settings`)?.data?.['value'];
  await until(valueInB, 'one');
  await sites.during(clientOf('a').resource(configMaps).update(config('two')));
  await until(valueInB, 'two');
  expect(history.objects(secrets).get(`${namespace}/settings`)?.data).toEqual(secret('of b').data);
});

const FENCED = 'apps.ordinal.dev/fenced';
const whyIn = (name: string) => explainSet(readIn(name), buildFacts({ pods: sites.at(name).pods }));
const imagesOf = () =>
  sites.all.flatMap((site) => site.pods).map(({ spec }) => spec?.containers[0]?.image);

test('OS-704: a fence by annotation survives an apply, and why names the old volume', async () => {
  await startSet();
  sites.switchOff('b');
  await sites.annotate('a', { [FENCED]: 'b' });
  const allInA = ['a/db-0', 'a/db-1', 'a/db-2'];
  await untilRunning(allInA);
  sites.at('b').switchOn();
  await until(() => sites.at('b').pods, []);
  await sites.edit('a', () => ({ clusters: CLUSTERS }));
  await sites.pass(15_000);
  expect(sites.running).toEqual(allInA);
  const advice = /db-2 would return to earlier PVCs in b.*delete pvc data-db-2 -n \S+ --context b/;
  expect(whyIn('a').notes?.map(noteText).join()).toMatch(advice);
  const lifted = { ...readIn('a'), metadata: SET };
  expect(notesOnDividedSet(readIn('a'), lifted).map(noteText).join()).toMatch(advice);
  await sites.annotate('a', { [FENCED]: null });
  await untilRunning(AS_ASKED);
  await untilSaid('b', 'Ready', 'Ready');
  sites.switchOff('b');
  await untilSaid('a', 'ClustersReady', 'ClusterLost');
  expect(whyIn('a').notes?.map(noteText).join()).toContain(
    'After a fence, db-2 would return to earlier PVCs in a',
  );
});

test('OS-713: a change made in a copy is not rolled out until it is also made in the home cluster', async () => {
  await startSet();
  const phases = new Set<string>();
  await sites.edit('b', () => ({ template: templateOf('app:2') }));
  await sites.pass(15_000, () => !phases.add(rolloutState(readIn('b')).phase));
  expect(phases).not.toContain('Complete');
  expect(rolloutState(readIn('b')).message).toContain('make it in the home cluster a');
  expect([reasonsIn('b').includes('ChangedOutsideHome'), imagesOf()]).toEqual([
    true,
    ['app:1', 'app:1', 'app:1'],
  ]);
  await sites.edit('a', () => ({ template: templateOf('app:2') }));
  await until(imagesOf, ['app:2', 'app:2', 'app:2']);
  await untilSaid('b', 'Ready', 'Ready');
});

test.for([
  ['reports its unfinished change', 'a', 'ChangedOutsideHome'],
  ['follows the changes of the new home', 'b', 'Ready'],
] as const)('OS-713: a former home that returns %s', async ([, changed, reason]) => {
  await startSet();
  sites.switchOff('a');
  await sites.annotate('b', { [FENCED]: 'a' });
  await untilRunning(['b/db-0', 'b/db-1', 'b/db-2']);
  await sites.edit(changed, () => ({ template: templateOf('app:2') }));
  sites.at('a').switchOn();
  await until(() => sites.at('a').pods, []);
  await sites.pass(20_000);
  await untilSaid('a', 'Ready', reason);
  await sites.annotate('a', { 'apps.ordinal.dev/change-discarded': null });
  await untilSaid('a', 'Ready', 'Ready');
  expect(sites.running).toEqual(['b/db-0', 'b/db-1', 'b/db-2']);
});

test('OS-714: DNS records of remote members follow their pods, survive an outage, and are removed by fencing', async () => {
  await start();
  const spec = { clusterIP: 'None', selector: { app: 'db' } };
  const service = { apiVersion: 'v1', kind: 'Service', metadata: SET, spec };
  await sites.during(clientOf('a').resource(services).create(service));
  await sites.apply('a', { ...SPEC, serviceName: 'db' });
  await untilSaid('b', 'Ready', 'Ready');
  const namesIn = (name: string) =>
    [...sites.at(name).history.objects(endpointSlices).values()]
      .filter((slice) => nameOf(slice).startsWith('db.'))
      .flatMap(({ endpoints = [] }) =>
        endpoints.map(({ hostname, addresses }) => `${hostname} ${addresses.join()}`),
      );
  const setAddress = (site: string, name: string, ip: string) => {
    const body = { status: { podIP: ip, podIPs: [{ ip }] } };
    return sites.during(
      clientOf(site)
        .resource(pods)
        .patch({ namespace, name, subresource: 'status' }, { type: 'merge', body }),
    );
  };
  await setAddress('a', 'db-0', '10.1.0.1');
  await setAddress('b', 'db-2', '10.2.0.1');
  await until(
    () => [namesIn('a'), namesIn('b').slice(0, 1)],
    [['db-2 10.2.0.1'], ['db-0 10.1.0.1']],
  );
  await setAddress('b', 'db-2', '10.2.0.2');
  await until(() => namesIn('a'), ['db-2 10.2.0.2']);
  sites.switchOff('b');
  await sites.pass(40_000);
  expect(namesIn('a')).toEqual(['db-2 10.2.0.2']);
  await sites.annotate('a', { [FENCED]: 'b' });
  await until(() => namesIn('a'), []);
});

test('OS-338: a set that keeps a leader in each cluster is reported as SeveralLeaders in both', async () => {
  const labels = { role: 'primary' };
  await startSet({ leader: { selector: { matchLabels: labels } } });
  const label = (site: string, name: string, role: string) =>
    sites.during(
      clientOf(site)
        .resource(pods)
        .patch({ namespace, name }, { type: 'merge', body: { metadata: { labels: { role } } } }),
    );
  await label('a', 'db-0', 'primary');
  await label('b', 'db-2', 'primary');
  await sites.pass(5000);
  expect(reasonOf(sites.at('a').set, 'Ready')).toBe('Ready');
  for (const name of ['a', 'b']) await untilSaid(name, 'Ready', 'SeveralLeaders');
  expect(whyIn('a').waits[0]?.message).toContain('db-0, db-2');
  await label('b', 'db-2', 'replica');
  await untilSaid('b', 'Ready', 'Ready');
});

test('OS-109: a stalled set recreates a remote member from its old template, and still obeys a fence', async () => {
  await startSet();
  const containers = [{ name: 'main', image: 'app:2', env: [{ name: 'A', valueFrom: {} }] }];
  await sites.edit('a', () => ({ template: { ...templateOf(''), spec: { containers } } }));
  await untilSaid('b', 'Stalled', 'InvalidSpec');
  const before = uids();
  await sites.during(clientOf('b').resource(pods).delete({ namespace, name: 'db-2' }));
  await until(() => uids().filter((uid) => !before.includes(uid)).length, 1);
  await untilRunning(AS_ASKED);
  sites.switchOff('a');
  await sites.say('b', 'a', true);
  await untilRunning(['b/db-0', 'b/db-1', 'b/db-2']);
  expect(sites.at('b').pods.map(({ spec }) => spec?.containers[0]?.image)).toEqual([
    'app:1',
    'app:1',
    'app:1',
  ]);
});

test('OS-114: a stalled set takes a remote member offline, and passes Retain on to its copy', async () => {
  await startSet({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } });
  await sites.edit('a', () => ({ serviceName: 'No Name' }));
  await untilSaid('b', 'Stalled', 'InvalidSpec');
  const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Retain' };
  const later = { persistentVolumeClaimRetentionPolicy, ordinals: { offline: [2] } };
  await sites.edit('a', () => later);
  await untilRunning(['a/db-0', 'a/db-1']);
  expect(sites.at('b').set?.spec).toMatchObject(later);
  const [claim] = sites.at('b').history.objects(persistentVolumeClaims).values();
  expect(claim!.metadata.ownerReferences).toBeUndefined();
});
