// What `expand` refuses or holds back, judged by the sizes afterwards.
import { expect, test } from 'vitest';
import { uidOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import {
  addressOf,
  CLAIM,
  forbid,
  onceAt,
  refusalWith,
  type Faults,
} from '../backup/small-application.ts';
import { CLASS, RECORD, sized, withExpandingSet, type ExpandingSet } from './expanding-set.ts';

const TWO = { spec: { replicas: 2 } };
const annotate = (key: string) => (db: ExpandingSet) =>
  db.app.site.patch(db.app.set, { metadata: { annotations: { [key]: 'x' } } });

const quota =
  (hard: object, used: object) =>
  async ({ app: { site } }: ExpandingSet) => {
    const created = await site.create({ ...addressOf('ResourceQuota', 'room'), spec: { hard } });
    await site.patch(created, { status: { hard, used } }, '/status');
  };

const rejecting = (request: RegExp): Faults => ({
  admit({ method, path }) {
    if (request.test(`${method} ${path}`)) throw statusError('Forbidden', 'not for this user');
  },
});

type Refusal = [string, string, (db: ExpandingSet) => Promise<unknown>, Faults?];
const nothing = () => Promise.resolve();
const owner = { apiVersion: 'example.com/v1', kind: 'Shop', name: 's', uid: 'u', controller: true };

test.for<Refusal>([
  [
    'a class without expansion',
    'does not allow volume expansion.*--storage-class CLASS',
    (db) => db.app.site.patch(CLASS, { allowVolumeExpansion: false }),
  ],
  [
    'a quota with room for one PVC',
    'only 1 of 2 PVCs',
    quota({ 'requests.storage': '3Gi' }, { 'requests.storage': '2Gi' }),
  ],
  [
    'a quota that allows no new set',
    'more StatefulSets than',
    quota({ 'count/statefulsets.apps': '0' }, { 'count/statefulsets.apps': '1' }),
  ],
  [
    'a set of an operator',
    'controlled by Shop s',
    (db) => db.app.site.patch(db.app.set, { metadata: { ownerReferences: [owner] } }),
  ],
  ['a set that is being moved', 'being moved', annotate('ordinal.dev/move')],
  ['a set that has moved', 'has moved', annotate('ordinal.dev/stands-for')],
  [
    'a set that is being restored',
    'being restored',
    (db) =>
      db.app.site.patch(CLAIM, { metadata: { annotations: { 'ordinal.dev/incomplete': 'b' } } }),
  ],
  ['a damaged record', 'not the record of an expansion', (db) => db.app.site.create(RECORD)],
  [
    'a set that the server would not create',
    'reject the recreation',
    nothing,
    rejecting(/^POST .*statefulsets/),
  ],
  [
    'a user who may not delete the set',
    'reject the recreation',
    nothing,
    rejecting(/^DELETE .*statefulsets/),
  ],
  [
    'a user who may not create ConfigMaps',
    'reject the ConfigMap',
    nothing,
    rejecting(/^POST .*configmaps/),
  ],
  [
    'a PVC that the server would not expand',
    'reject 2Gi for PVC data-db-1',
    nothing,
    rejecting(/^PATCH .*data-db-1/),
  ],
])('expand changes nothing for %s', ([, pattern, prepare, faults]) =>
  withExpandingSet(async (db) => {
    await db.apply(TWO);
    await prepare(db);
    const uid = uidOf((await db.set())!);
    expect(await db.expand({}, faults)).toMatch(refusalWith(pattern));
    expect(await db.sizes()).toBe('1Gi 1Gi / 1Gi');
    expect(uidOf((await db.set())!)).toBe(uid);
  }),
);

test('expand needs a larger size, and one claim template; a dry run writes nothing', () =>
  withExpandingSet(async (db) => {
    const volumeClaimTemplates = ['data', 'wal'].map((name) => ({
      metadata: { name },
      spec: sized('1Gi'),
    }));
    await db.apply({ spec: { volumeClaimTemplates } });
    await quota({ 'requests.storage': '3Gi' }, { 'requests.storage': '2Gi' })(db);
    expect(await db.expand()).toMatch(refusalWith('several claim templates.*data, wal'));
    expect(await db.expand({ volume: 'log' })).toMatch(refusalWith('no claim template log'));
    expect(await db.expand({ volume: 'wal', size: '20' })).toMatch(refusalWith('cannot shrink'));
    expect(await db.expand({ volume: 'wal', isDryRun: true }, forbid(/^(?!GET)/))).toBe('ok: ');
    expect(db.result).toMatchObject({ template: 'changed', claims: [{ state: 'to-expand' }] });
    expect(await db.expand({ volume: 'wal' })).toBe('ok: ');
    expect(await db.sizes()).toBe('1Gi 2Gi / 1Gi 2Gi');
  }));

test('a set in a rollout keeps its template and its current revision until the rollout has ended', () =>
  withExpandingSet(async (db) => {
    await db.apply({ spec: { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } } });
    await db.app.edit({ template: { metadata: { annotations: { release: '2' } } } });
    const before = await db.set();
    expect(await db.expand()).toBe('ok: ');
    expect(db.result?.problems[0]?.action).toContain('keep the old size in the values');
    expect(await db.sizes()).toBe('2Gi 2Gi / 1Gi');
    expect(await db.set()).toEqual(before);
    await db.app.edit({ updateStrategy: { rollingUpdate: { partition: 0 } } });
    await db.expand();
    expect([db.result?.problems, await db.sizes()]).toEqual([[], '2Gi 2Gi / 2Gi']);
  }));

test('the claim template changes only while Flux is suspended, and an unread deployer is active', () =>
  withExpandingSet(async (db) => {
    const { site } = db.app;
    const group = 'kustomize.toolkit.fluxcd.io';
    await db.apply(
      {},
      { labels: { [`${group}/name`]: 'shop', [`${group}/namespace`]: 'default' } },
    );
    await db.expand();
    expect(db.result?.notes.join()).toContain('--assume-suspended');
    const schema = {
      openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    };
    await site.create({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `kustomizations.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind: 'Kustomization', plural: 'kustomizations' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    });
    await db.app.settle();
    const flux = await site.create(addressOf('Kustomization', 'shop', `${group}/v1`));
    await db.expand({ assumeSuspended: true });
    expect([db.result?.problems, await db.sizes()]).toEqual([[], '2Gi / 1Gi']);
    await site.patch(flux, { spec: { suspend: true } });
    await db.expand();
    expect(await db.sizes()).toBe('2Gi / 2Gi');
    expect(db.result?.notes.join()).toMatch(/in Git.* before you resume/);
  }));

/** Answers the expansion of the PVC as another driver would. */
function stalling(db: ExpandingSet, status: object): Faults {
  const { site } = db.app;
  return onceAt(/^before PATCH \S+data-db-0/, async () => {
    const volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: (await db.claims())[0]?.spec?.volumeName },
    };
    await site.patch(volume, {
      metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'other' } },
    });
    await site.patch(
      CLAIM,
      { status: { allocatedResources: { storage: '2Gi' }, ...status } },
      '/status',
    );
  });
}

test('after two minutes of FileSystemResizePending, expand goes on and prints the restart', () =>
  withExpandingSet(async (db) => {
    await db.apply({});
    const survivors = await db.survivors();
    const { clock } = db.app.stage.time;
    const startMs = clock.now();
    await db.expand(
      {},
      stalling(db, { conditions: [{ type: 'FileSystemResizePending', status: 'True' }] }),
    );
    expect(Math.floor((clock.now() - startMs) / 60_000)).toBe(2);
    expect(db.result?.problems[0]?.action).toContain('delete pod db-0 -n default');
    expect([await db.sizes(), await db.survivors()]).toEqual(['1Gi / 2Gi', survivors]);
  }));

test.for([
  [{ allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' } }, 'cannot be expanded'],
  [{}, 'timed out'],
] as const)('a size that is not granted stays out of the claim template: %j', ([status, message]) =>
  withExpandingSet(async (db) => {
    await db.apply({});
    await db.expand({}, stalling(db, status));
    expect(db.result?.problems[0]?.message).toContain(message);
    expect(await db.sizes()).toBe('1Gi / 1Gi');
  }),
);
