import { expect, test } from 'vitest';
import type { PodSpec } from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import { statusError } from '../../core/api/meta/status-error.ts';
import { configMaps, pods, secrets, statefulSets } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { beginMove } from './begin.ts';
import type { MoveSettings } from './plan/pre-move-state.ts';
import { startObstacle } from './plan/target-start.ts';
import { pod, setWith } from './plan/views.fixture.ts';
import type { PodOperations } from './pod-operations.ts';
import { setClientOf } from './site.ts';
import { surveyClusters } from './survey.ts';

const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };
const place = { namespace: 'default' };

function siteOf(context: string, seed: number) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(seed) });
  return { name: context, client: createClient(api.transport), api };
}

function specWith({ optional = false, configMap = 'kube-root-ca.crt' } = {}): PodSpec {
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'auth', key: 'pw', optional } } }];
  return { containers: [{ name: 'c', env, envFrom: [{ configMapRef: { name: configMap } }] }] };
}

interface Situation {
  /** The key of the Secret in the source cluster, and in the target cluster. */
  readonly here?: string;
  readonly there?: string;
  readonly spec?: PodSpec;
  /** The spec of an empty set that the user has created in the target cluster. */
  readonly prepared?: PodSpec;
  readonly phase?: 'Pending';
  readonly isForbidden?: boolean;
  readonly settings?: MoveSettings;
}

async function arrange({ here, there, spec = specWith(), prepared, phase, ...rest }: Situation) {
  const route = { from: siteOf('a', 1), to: siteOf('b', 2), name };
  const { from, to } = route;
  const setOf = (own: PodSpec, replicas: number) =>
    setWith({ replicas, template: { metadata: { labels: { app: 'web' } }, spec: own } });
  const set = await setClientOf(from, name).create(setOf(spec, 1));
  if (prepared) await setClientOf(to, name).create(setOf(prepared, 0));
  const { metadata, ...member } = pod(0, true, set.status?.updateRevision ?? '');
  const ownerReferences = [{ ...metadata.ownerReferences![0]!, uid: uidOf(set) }];
  const podApi = from.client.resource(pods);
  const stored = await podApi.create({
    ...member,
    metadata: { ...metadata, ...place, ownerReferences },
    spec,
  });
  await podApi.updateStatus({ ...stored, status: { phase: phase ?? 'Running' } });
  for (const [site, key] of [[from, here] as const, [to, there] as const]) {
    if (key === undefined) continue;
    const secret = { metadata: { ...place, name: 'auth' }, data: { [key]: 'eA==' } };
    await site.client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', ...secret });
  }
  to.api.beforeRequest = async ({ path }) => {
    if (rest.isForbidden && path.endsWith('/secrets/auth')) throw statusError('Forbidden', path);
  };
  return { route, set };
}

async function objectionTo(situation: Situation) {
  const { route, set } = await arrange(situation);
  return startObstacle(await surveyClusters(route, set), situation.settings ?? {})?.message;
}

test('a move names all that a running member would lack, and changes nothing', async () => {
  const { route, set } = await arrange({ spec: specWith({ configMap: 'settings' }) });
  const operations = { checkAdmission: async () => {} } as unknown as PodOperations;
  const options = { operations, mover: 'test', warn: () => {} };
  await expect(beginMove(route, set, options)).rejects.toMatchObject({
    code: 'ORD_MOVE_REFUSED',
    message:
      'web-0 could not start in b: it needs Secret auth, which does not exist; it needs ConfigMap settings, which does not exist',
    action: expect.stringContaining('the values that the running pods still use'),
  });
  expect([route.to.api.list(statefulSets), route.to.api.list(configMaps)]).toEqual([[], []]);
  expect(route.from.api.list(statefulSets)).toEqual([set]);
});

test.each<[string, Situation]>([
  ['the Secret that the move brings lacks a key', { here: 'other' }],
  ["the target's Secret, which is kept, lacks a key", { here: 'pw', there: 'other' }],
  [
    'only the prepared set needs the key',
    { there: 'other', spec: specWith({ optional: true }), prepared: specWith() },
  ],
])('a move is refused if %s', async (_, situation) => {
  expect(await objectionTo(situation)).toContain('Secret auth lacks the key pw');
});

test.each<[string, Situation]>([
  ['it brings the Secret, and the target has no kube-root-ca.crt yet', { here: 'pw' }],
  ['only the target has the Secret', { there: 'pw' }],
  ['only the target has the key', { here: 'other', there: 'pw' }],
  ['the reference is optional', { spec: specWith({ optional: true }) }],
  ['the prepared set does not need the Secret', { prepared: specWith({ optional: true }) }],
  ['the user may not read the Secret', { isForbidden: true }],
  ['the member does not run anyway', { phase: 'Pending' }],
  ['it reverses an unfinished move', { settings: { isReversal: true } }],
  ['it resumes the move of a release', { settings: { isResumed: true } }],
])('a move is not refused if %s', async (_, situation) => {
  expect(await objectionTo(situation)).toBeUndefined();
});
