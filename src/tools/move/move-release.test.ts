import { expect, test } from 'vitest';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../core/api/meta/helm-release.ts';
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import type { AnySetSpec } from '../../core/api/ordinal/any-set.ts';
import {
  MOVE_ANNOTATION,
  moveRecordOf,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../core/api/ordinal/move-record.ts';
import { resourceQuotas } from '../../core/api/other-resources.ts';
import {
  deployments,
  persistentVolumeClaims,
  secrets,
  statefulSets,
} from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { beginRelease } from './begin-release.ts';
import { beginMove } from './begin.ts';
import { discoveryOf } from './group/discovery.fixture.ts';
import type { MoveEvent } from './move-options.ts';
import { moveRelease } from './move-release.ts';
import { move } from './move.ts';
import { claim, setWith } from './plan/views.fixture.ts';
import type { PodOperations } from './pod-operations.ts';
import { previewRelease } from './preview.ts';
import { isNotBegun, readReleaseState } from './release-state.ts';
import { changeSet } from './site.ts';

const namespace = 'default';
const annotations = { [HELM_RELEASE_NAME]: 'shop', [HELM_RELEASE_NAMESPACE]: namespace };
const operations = {
  checkAdmission: async () => {},
  fence: async () => false,
} as unknown as PodOperations;
const nameFor = (name: string) => ({ kind: 'StatefulSet', namespace, name });

function siteOf(context: string, seed: number) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(seed) });
  const discovery = discoveryOf();
  const request: typeof api.transport.request = async (asked) =>
    discovery.get(asked.path) ?? (await api.transport.request(asked));
  const client = createClient({ ...api.transport, request });
  const addSet = (name: string, spec: Partial<AnySetSpec> = {}, more = {}) =>
    client
      .resource(statefulSets)
      .create(
        setWith({ replicas: 1, ...spec }, { name, annotations: { ...annotations, ...more } }),
      );
  const addClaim = async (name: string) => {
    const { metadata, ...rest } = claim(name);
    const claims = client.resource(persistentVolumeClaims);
    const created = await claims.create({ ...rest, metadata: { ...metadata, namespace } });
    await claims.updateStatus({ ...created, status: { phase: 'Bound' } });
  };
  const addRevision = (version: number) => {
    const labels = { owner: 'helm', name: 'shop', version: `${version}`, status: 'deployed' };
    const metadata = { namespace, name: `sh.helm.release.v1.shop.v${version}`, labels };
    return client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', metadata });
  };
  return { name: context, client, api, addSet, addClaim, addRevision };
}

/** The release `shop` has the sets `primary` and `replicas` in the cluster `a`. */
async function twoSets() {
  const [from, to] = [siteOf('a', 1), siteOf('b', 2)];
  const request = {
    from,
    to,
    name: { kind: 'Helm release', namespace, name: 'shop' },
    isBack: false,
  };
  const [primary, replicas] = [await from.addSet('primary'), await from.addSet('replicas')];
  const events: MoveEvent[] = [];
  const options = {
    operations,
    operationsOf: () => operations,
    clock: systemClock,
    mover: 'test',
    signal: new AbortController().signal,
    timeoutMs: 60_000,
    isAtOnce: true as boolean | undefined,
    warn: () => {},
    tell: (event: MoveEvent) => void events.push(event),
  };
  const begin = async () =>
    await beginRelease(request, (await readReleaseState(request)).filter(isNotBegun), options);
  const records = () => from.api.list(statefulSets).map(moveRecordOf);
  const expectRefusal = async (text: RegExp) => {
    const before = [to.api.list(statefulSets), records()];
    await expect(moveRelease(request, options)).rejects.toThrow(text);
    await expect(previewRelease(request, options, () => operations)).rejects.toThrow(text);
    expect([to.api.list(statefulSets), records()]).toEqual(before);
  };
  return { from, to, primary, replicas, request, options, events, begin, records, expectRefusal };
}

test.each([undefined, false])('several sets need --at-once, and not %s', async (isAtOnce) => {
  const { options, expectRefusal } = await twoSets();
  options.isAtOnce = isAtOnce;
  await expectRefusal(/has several sets \(primary, replicas\)/);
});

test('an obstacle of the last set refuses the move before the first is touched', async () => {
  const { to, expectRefusal } = await twoSets();
  await to.addClaim('data-replicas-0');
  await expectRefusal(/PVCs that contain other data: data-replicas-0/);
});

test('an unfinished move of one set refuses that of its release', async () => {
  const { request, replicas, options, expectRefusal } = await twoSets();
  await beginMove({ ...request, name: nameFor('replicas') }, replicas, options);
  await expectRefusal(/replicas has an unfinished move of its own/);
});

test.each([
  [{ persistentvolumeclaims: '1' }, /PVC data-replicas-0: exceeded quota/],
  [{ pods: '1' }, /no room for all members of the release/],
])('a quota of %o, which has room for each set, refuses both', async (hard, text) => {
  const { from, to, expectRefusal } = await twoSets();
  for (const name of ['data-primary-0', 'data-replicas-0']) await from.addClaim(name);
  const used = Object.fromEntries(Object.keys(hard).map((key) => [key, '0']));
  const metadata = { namespace, name: 'quota' };
  const quotas = to.client.resource(resourceQuotas);
  const quota = await quotas.create({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata,
    spec: { hard },
  });
  await quotas.updateStatus({ ...quota, status: { hard, used } });
  await expectRefusal(text);
});

test('a Deployment refuses the move of a release that is not stored in the namespace', async () => {
  const { from, expectRefusal } = await twoSets();
  const spec = { selector: {}, template: { spec: { containers: [] } } };
  const metadata = { namespace, name: 'web', annotations };
  const api = from.client.resource(deployments);
  await api.create({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec });
  await expectRefusal(/is not stored in this namespace.*deployment\/web/);
});

test('sets that have arrived or have no members are skipped and named', async () => {
  const { from, to, request, options } = await twoSets();
  await from.addSet('idle', { replicas: 0 });
  const mark = { [PLACEHOLDER_FOR_ANNOTATION]: uidOf(await to.addSet('cache')) };
  await from.addSet('cache', { replicas: 0 }, mark);
  const { previews, skipped } = await previewRelease(request, options, () => operations);
  expect(previews.map(({ side }) => nameOf(side.set))).toEqual(['primary', 'replicas']);
  expect(skipped.map((one) => `${one.request.name.name} ${one.type}`)).toEqual([
    'cache arrived',
    'idle empty',
  ]);
});

test('a set of a moving release cannot move alone, even before it has its own record', async () => {
  const { from, request, options, begin } = await twoSets();
  await begin();
  const alone = (name: string) => move({ ...request, name: nameFor(name) }, options);
  await expect(alone('primary')).rejects.toThrow(/cannot move alone/);
  await changeSet(from, from.api.list(statefulSets)[1]!, {
    annotations: { [MOVE_ANNOTATION]: null },
  });
  await expect(alone('replicas')).rejects.toThrow(/cannot move alone/);
});

test("if the user has installed one set at the target, no set brings Helm's history", async () => {
  const { from, to, begin } = await twoSets();
  for (const version of [1, 2]) await from.addRevision(version);
  await to.addRevision(1);
  await to.addSet('replicas', { replicas: 0 });
  await begin();
  expect(to.api.list(secrets)).toHaveLength(1);
});

test('the history that the first set brings is not taken for an installation at the target', async () => {
  const { from, to, begin, records } = await twoSets();
  await from.addRevision(1);
  await to.addSet('replicas', { replicas: 0 });
  await begin();
  expect(to.api.list(secrets)).toHaveLength(1);
  const decided = { release: { isInstalledAtTarget: false } };
  expect(records()).toMatchObject([decided, decided]);
});

test('--back ends a move whose sets at the target were deleted, and removes the first record last', async () => {
  const { from, to, request, options, begin, records } = await twoSets();
  await begin();
  for (const { metadata } of to.api.list(statefulSets))
    await to.client.resource(statefulSets).delete({ namespace, name: metadata.name! });
  for (const set of from.api.list(statefulSets))
    await from.client
      .resource(statefulSets)
      .updateStatus({ ...set, status: { replicas: 1, availableReplicas: 1 } });
  from.api.beforeRequest = async () => {
    const [first, second] = records();
    expect(first !== undefined || second === undefined).toBe(true);
  };
  await moveRelease({ ...request, from: to, to: from, isBack: true }, options);
  expect(records()).toEqual([undefined, undefined]);
});

test('a wait that several sets share is reported once', async () => {
  const { request, options, events, begin } = await twoSets();
  await begin();
  const clock = new ManualClock();
  const ticks = setInterval(() => clock.advance(250), 1);
  const moving = moveRelease(request, { ...options, clock }).finally(() => clearInterval(ticks));
  await expect(moving).rejects.toThrow(/timed out/);
  expect(events).toEqual([{ type: 'waits', what: 'the pods of an earlier copy are gone' }]);
});
