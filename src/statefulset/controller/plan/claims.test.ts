// Which PVCs a member gets, and when it is taken down for its volumes.
import { describe, expect, test } from 'vitest';
import type { PersistentVolumeClaim, Pod, Volume } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  buildClaims,
  hasExpectedVolumes,
  hasOutdatedClass,
  isLeftByMigration,
  mountedClaim,
  needsMigration,
  OLD_VOLUME_ANNOTATION,
  storageMatches,
  undeclaredVolumes,
  volumesOfRemovedClaims,
  volumesWithClaims,
} from './claims.ts';
import type { Snapshot } from './snapshot.ts';

const template = (name: string, spec: object = {}) => ({ metadata: { name }, spec });
const setWith = (spec: object, kind = 'OrdinalSet') =>
  ({
    kind,
    metadata: { name: 'web', namespace: 'shop' },
    spec: { template: {}, volumeClaimTemplates: [template('data')], ...spec },
  }) as AnySet;
const pvc = (name: string, claimName: string) => ({ name, persistentVolumeClaim: { claimName } });
const podWith = (volumes: Volume[] | undefined, name = 'web-1') =>
  ({ metadata: { name }, spec: { volumes } }) as Pod;
const DATA = pvc('data', 'data-web-1');

describe('the PVCs of a new member', () => {
  test("keep the template's metadata, and the selector's labels win", () => {
    const metadata = { name: 'data', labels: { app: 'x', tier: 'gold' }, finalizers: ['a.b/keep'] };
    const selector = { matchLabels: { app: 'web' } };
    const [claim] = buildClaims(setWith({ selector, volumeClaimTemplates: [{ metadata }] }), 1);
    expect(claim?.metadata).toMatchObject({
      labels: { app: 'web', tier: 'gold' },
      finalizers: ['a.b/keep'],
    });
  });

  test('are mounted in place of an emptyDir of the same name', () => {
    const volumes = ['tmp', 'data'].map((name) => ({ name, emptyDir: {} }));
    expect(volumesWithClaims(setWith({}), 1, volumes)).toEqual([DATA, volumes[0]]);
  });

  test('of two claim templates with one name, the later one counts', () => {
    const volumeClaimTemplates = [
      template('data', { storageClassName: 'slow' }),
      template('log'),
      template('data', { storageClassName: 'fast' }),
    ];
    const claims = buildClaims(setWith({ volumeClaimTemplates }), 1);
    expect(claims.map(({ metadata, spec }) => [metadata.name, spec?.storageClassName])).toEqual([
      ['log-web-1', undefined],
      ['data-web-1', 'fast'],
    ]);
  });

  test("Argo CD is told not to delete an OrdinalSet's PVCs, and a StatefulSet's stay as written", () => {
    const [ofOrdinalSet] = buildClaims(setWith({}), 1);
    expect(ofOrdinalSet?.metadata.annotations).toMatchObject({
      'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
    });
    const [ofStatefulSet] = buildClaims(setWith({}, 'StatefulSet'), 1);
    expect(ofStatefulSet?.metadata).toEqual({ name: 'data-web-1', namespace: 'shop' });
  });

  test('a pod of an earlier revision still gets the PVCs of removed claim templates', () => {
    const mounts = (...names: string[]) => names.map((name) => ({ name, mountPath: `/${name}` }));
    const spec = {
      initContainers: [{ name: 'init', volumeMounts: mounts('seed', 'log') }],
      containers: [
        { name: 'main', volumeMounts: mounts('log', 'tmp') },
        { name: 'disk', volumeDevices: [{ name: 'raw', devicePath: '/dev/raw' }] },
      ],
      volumes: [DATA, { name: 'tmp', emptyDir: {} }],
    };
    expect(volumesOfRemovedClaims(setWith({}), 1, spec)).toEqual([
      pvc('seed', 'seed-web-1'),
      pvc('log', 'log-web-1'),
      pvc('raw', 'raw-web-1'),
    ]);
    expect(undeclaredVolumes(undefined)).toEqual([]);
  });
});

describe('the volumes of a running member', () => {
  const set = setWith({});

  test.for([
    ['another member', 'data-web-2'],
    ['another template', 'logs-web-1'],
    ['another set', 'data-old-web-1'],
    ['a similar name', 'data.web-1'],
  ])("the PVC of %s is not the member's own", ([, claimName]) => {
    expect(storageMatches(set, podWith([pvc('data', claimName!)]), 1)).toBe(false);
  });

  test('the ordinal says which PVC is right, however the pod spells it', () => {
    expect(storageMatches(set, podWith([pvc('data', 'data-web-0')], 'web-0'), 0)).toBe(true);
    expect(storageMatches(set, podWith([DATA], 'web-01'), 1)).toBe(true);
    expect(storageMatches(set, podWith([pvc('data', 'data-web-01')], 'web-01'), 1)).toBe(false);
    expect(storageMatches(setWith({ volumeClaimTemplates: [] }), podWith([], 'web'), -1)).toBe(
      false,
    );
  });

  test("a template's PVC is found among other volumes", () => {
    const pod = podWith([DATA, pvc('log', 'log-web-1'), { name: 'tmp', emptyDir: {} }]);
    expect(['data', 'log', 'tmp', 'other'].map((name) => mountedClaim(pod, name))).toEqual([
      'data-web-1',
      'log-web-1',
      undefined,
      undefined,
    ]);
  });

  test('a member is replaced if a claim template was added or removed', () => {
    expect(hasExpectedVolumes(set, podWith([DATA]), 1)).toBe(true);
    expect(hasExpectedVolumes(set, podWith(undefined), 1)).toBe(false);
    expect(hasExpectedVolumes(set, podWith([DATA, pvc('log', 'log-web-1')]), 1)).toBe(false);
  });

  test('a member is not replaced for volumes that no claim template gave it', () => {
    const injected = [pvc('share', 'share'), { name: 'token', projected: {} }];
    expect(hasExpectedVolumes(set, podWith([DATA, ...injected]), 1)).toBe(true);
    const log = pvc('log', 'log-web-1');
    const declaring = setWith({ template: { spec: { volumes: [log] } } });
    expect(hasExpectedVolumes(declaring, podWith([DATA, log]), 1)).toBe(true);
    const bare = setWith({ volumeClaimTemplates: undefined });
    expect(hasExpectedVolumes(bare, podWith(undefined), 1)).toBe(true);
  });
});

describe('a change of the StorageClass', () => {
  const FAST = template('data', { storageClassName: 'fast' });
  const MIGRATING = { volumeMigration: {}, volumeClaimTemplates: [template('log'), FAST] };
  const slow = (more: object = {}) =>
    ({
      metadata: {},
      spec: { storageClassName: 'slow' },
      status: { phase: 'Bound' },
      ...more,
    }) as PersistentVolumeClaim;
  const snapshotOf = (spec: object, found: PersistentVolumeClaim | undefined) =>
    ({
      set: setWith({ ...MIGRATING, ...spec }),
      claim: (name) => (name.startsWith('data-web-') ? found : undefined),
    }) as Snapshot;

  test('takes down each member that has a PVC of the old class, and no other pod', () => {
    const snapshot = snapshotOf({}, slow());
    expect([0, 1, -1].map((one) => needsMigration(snapshot, one))).toEqual([true, true, false]);
  });

  const wanting = (spec: object) => ({ volumeClaimTemplates: [template('data', spec)] });
  test.for<[string, object, PersistentVolumeClaim | undefined]>([
    ['the set has no volumeMigration', { volumeMigration: undefined }, slow()],
    ['the template names no class', wanting({}), slow()],
    ['it is a block device', wanting({ storageClassName: 'fast', volumeMode: 'Block' }), slow()],
    ['the PVC has that class', {}, slow({ spec: FAST.spec })],
    ['the PVC is missing', {}, undefined],
    ['the PVC has lost its volume', {}, slow({ status: { phase: 'Lost' } })],
    ['the PVC is being deleted', {}, slow({ metadata: { deletionTimestamp: '2026-01-01' } })],
  ])('moves no data if %s', ([, spec, found]) => {
    const snapshot = snapshotOf(spec, found);
    expect(needsMigration(snapshot, 0)).toBe(false);
    expect(hasOutdatedClass(snapshot, 0)).toBe(false);
    const wanted = snapshot.set.spec!.volumeClaimTemplates!.at(-1)!;
    if (found) expect(isLeftByMigration(snapshot.set, found, wanted)).toBe(false);
  });

  test('waits while the old volume of an earlier migration is still kept', () => {
    const annotations = { [OLD_VOLUME_ANNOTATION]: 'pv-1' };
    const snapshot = snapshotOf({}, slow({ metadata: { annotations } }));
    expect(needsMigration(snapshot, 0)).toBe(false);
    expect(hasOutdatedClass(snapshot, 0)).toBe(true);
  });

  test('replaces the volume in a rolling update, but OnDelete leaves it in use', () => {
    const isLeft = (type: string) =>
      isLeftByMigration(setWith({ ...MIGRATING, updateStrategy: { type } }), slow(), FAST);
    expect(['RollingUpdate', 'OnDelete'].map(isLeft)).toEqual([true, false]);
  });
});
