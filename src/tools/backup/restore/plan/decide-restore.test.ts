// Each combination of the options, in the cluster of the backup and in another.
import { describe, expect, test } from 'vitest';
import type { ClusterIdentity } from '../../format/plan/cluster-identity.ts';
import {
  originalsOf,
  originalsText,
  withOriginals,
  ORIGINALS_ANNOTATION,
  type Original,
} from './copy-record.ts';
import {
  decideRestore,
  isForCopy,
  isRefreshOfCopy,
  selectionOf,
  type ClaimPair,
  type RestoreFacts,
} from './decide-restore.ts';
import { requestOf, targetWord, type RestoreFlags } from './restore-request.ts';

const HERE = { system: 'here' };
const CLUSTERS = { own: HERE, other: { system: 'other' }, unknown: {} };
const DB = { kind: 'StatefulSet', namespace: 'shop', name: 'db' };

type Circumstances = Partial<Omit<RestoreFacts, 'claims'>> &
  Partial<Pick<ClaimPair, 'inBackup' | 'onSource' | 'onTarget'>>;

/** The backup has `shop/db` with one PVC. */
function decide(flags: RestoreFlags, cluster: ClusterIdentity = HERE, given: Circumstances = {}) {
  const { inBackup = [], onSource = [], onTarget = [] } = given;
  const target = { namespace: flags.newNamespace ?? 'shop', name: `data-${flags.newName ?? 'db'}` };
  return decideRestore(requestOf(flags), {
    source: { cluster, namespace: 'shop', subject: DB },
    here: HERE,
    claims: [
      { source: { namespace: 'shop', name: 'data-db' }, target, inBackup, onSource, onTarget },
    ],
    isReplacedData: false,
    isTargetBackedUp: false,
    isUnfinished: false,
    isOnlyMember: false,
    ...given,
  });
}

const original = (namespace: string, more: Partial<Original> = {}): Original => ({
  cluster: HERE,
  namespace,
  name: 'data-db',
  isInSameCluster: true,
  ...more,
});
const recordAfter = (...given: Parameters<typeof decide>) =>
  [...decide(...given).originals.values()][0];

const IN_PLACE = { inPlace: true };
const STAGING = { newNamespace: 'staging' };
const SHOP = { newNamespace: 'shop' };
const RENAMED = { newName: 'two' };
const SAME_NAME = { newName: 'db' };
const UNRECORDED = 'refresh-copy target-is-unrecorded';

// The options, the target, and the decision in the same cluster and in another.
const TABLE: [RestoreFlags, string, string, string][] = [
  [{}, 'shop/db', 'recover', 'recover'],
  [SHOP, 'shop/db', 'recover', 'create-copy'],
  [SAME_NAME, 'shop/db', 'recover', 'create-copy'],
  [{ ...SHOP, ...SAME_NAME }, 'shop/db', 'recover', 'create-copy'],
  [RENAMED, 'shop/two', 'create-copy', 'create-copy'],
  [{ ...SHOP, ...RENAMED }, 'shop/two', 'create-copy', 'create-copy'],
  [STAGING, 'staging/db', 'create-copy', 'create-copy'],
  [{ ...STAGING, ...SAME_NAME }, 'staging/db', 'create-copy', 'create-copy'],
  [{ ...STAGING, ...RENAMED }, 'staging/two', 'create-copy', 'create-copy'],
  [{ ordinal: 0 }, 'shop/db', 'recover', 'recover'],
  [IN_PLACE, 'shop/db', 'recover', 'recover'],
  [{ ...IN_PLACE, ...SHOP }, 'shop/db', 'recover target-is-source', UNRECORDED],
  [{ ...IN_PLACE, ...SAME_NAME }, 'shop/db', 'recover target-is-source', UNRECORDED],
  [{ ...IN_PLACE, ...SHOP, ...SAME_NAME }, 'shop/db', 'recover target-is-source', UNRECORDED],
  [{ ...IN_PLACE, ...RENAMED }, 'shop/two', 'refresh-copy target-is-neighbour', UNRECORDED],
  [
    { ...IN_PLACE, ...SHOP, ...RENAMED },
    'shop/two',
    'refresh-copy target-is-neighbour',
    UNRECORDED,
  ],
  [{ ...IN_PLACE, ...STAGING }, 'staging/db', UNRECORDED, UNRECORDED],
  [{ ...IN_PLACE, ...STAGING, ...SAME_NAME }, 'staging/db', UNRECORDED, UNRECORDED],
  [{ ...IN_PLACE, ...STAGING, ...RENAMED }, 'staging/two', UNRECORDED, UNRECORDED],
];

describe.for(['own', 'unknown', 'other'] as const)(
  'if the cluster of the backup is %s',
  (origin) => {
    test.for(TABLE)('%o restores into %s', ([flags, target, inSame, inOther]) => {
      const cluster = CLUSTERS[origin];
      const expected = origin === 'other' ? inOther : inSame;
      const isCopy = !expected.startsWith('recover');
      const [namespace, name] = target.split('/');
      for (const isolated of flags.newNamespace ? [false, true] : [false]) {
        const decision = decide({ ...flags, isolated }, cluster);
        expect([decision.purpose, decision.objection].join(' ').trim()).toBe(expected);
        expect(decision).toMatchObject({
          origin,
          isolated,
          isPromotion: false,
          keepsNames: target === 'shop/db',
        });
        expect(decision.from).toEqual({ cluster, namespace: 'shop', subject: DB });
        expect(decision.to).toEqual({
          cluster: HERE,
          namespace,
          subject: { ...DB, namespace, name },
        });
        const record = [original('shop', { cluster, isInSameCluster: origin !== 'other' })];
        expect([...decision.originals]).toEqual([
          [`${namespace}/data-${name}`, isCopy ? record : []],
        ]);
        expect(isForCopy(decision)).toBe(isCopy);
        expect(isRefreshOfCopy(decision)).toBe(expected.startsWith('refresh'));
        const { newName, newNamespace } = flags;
        expect(selectionOf(decision)).toEqual({ set: DB, newName, newNamespace, isolated, isCopy });
      }
    });

    test.for(TABLE)(
      '%o needs no consent for a recorded copy, or to be finished',
      ([flags, , inSame]) => {
        const isSource = origin !== 'other' && inSame.endsWith('target-is-source');
        for (const given of [{ onTarget: [original('third')] }, { isUnfinished: true }]) {
          const { objection } = decide(flags, CLUSTERS[origin], {
            ...given,
            isTargetBackedUp: true,
          });
          expect(objection).toBe(isSource ? 'target-is-source' : undefined);
        }
      },
    );
  },
);

test('the extent follows the options, but the only member of a database is all its data', () => {
  expect(decide({}).extent).toEqual({ of: 'missing' });
  expect(decide(IN_PLACE).extent).toEqual({ of: 'all-data' });
  expect(decide({ ordinal: 0 }).extent).toEqual({ of: 'member', ordinal: 0 });
  expect(decide({ ordinal: 0 }, HERE, { isOnlyMember: true }).extent).toEqual({ of: 'all-data' });
});

test('a namespace, or a backup without a named subject, goes to the new namespace', () => {
  const namespace = { kind: 'Namespace', namespace: 'shop', name: 'shop' };
  const from = (subject?: typeof DB) => ({ source: { cluster: HERE, namespace: 'shop', subject } });
  expect(decide(STAGING, HERE, from(namespace)).to.subject).toEqual({
    ...namespace,
    namespace: 'staging',
    name: 'staging',
  });
  expect(decide(STAGING, HERE, from())).toMatchObject({
    purpose: 'create-copy',
    to: { namespace: 'staging' },
  });
  expect(decide(RENAMED, HERE, from())).toMatchObject({
    purpose: 'create-copy',
    to: { namespace: 'shop' },
  });
  expect(decide({}, HERE, from())).toMatchObject({ purpose: 'recover', to: { namespace: 'shop' } });
  expect(targetWord('ns/shop', { namespace: 'staging' })).toBe('namespace/staging');
  expect(targetWord('ns/shop')).toBe('ns/shop');
  expect(targetWord('sts/db', { namespace: 'staging' })).toBe('sts/db');
  expect(['sts/db', 'db'].map((word) => targetWord(word, { name: 'two' }))).toEqual([
    'sts/two',
    'two',
  ]);
});

describe('a backup of a copy', () => {
  const OVER_PROD = { ...IN_PLACE, newNamespace: 'prod' };
  const PROD = original('prod');
  const ELSEWHERE = { cluster: { system: 'third' }, isInSameCluster: false };
  const { other } = CLUSTERS;

  test.for<[string, RestoreFlags, ClusterIdentity, Circumstances]>([
    ['that records the target', OVER_PROD, HERE, { inBackup: [PROD] }],
    ['from before it became one', OVER_PROD, HERE, { onSource: [PROD] }],
    ['of a copy of the target', OVER_PROD, HERE, { inBackup: [original('staging'), PROD] }],
    [
      'of an unknown cluster',
      OVER_PROD,
      HERE,
      { inBackup: [original('prod', { ...ELSEWHERE, cluster: {} })] },
    ],
    [
      'that was recovered here with it',
      OVER_PROD,
      HERE,
      { inBackup: [original('prod', { cluster: other })] },
    ],
    [
      'with another name',
      { ...IN_PLACE, ...RENAMED },
      HERE,
      { inBackup: [original('shop', { name: 'data-two' })] },
    ],
    ['in another cluster', { ...IN_PLACE, ...SHOP }, other, { inBackup: [original('shop')] }],
    ['that is restored as a recovery', IN_PLACE, other, { inBackup: [original('shop')] }],
    ['of which one member is restored', { ordinal: 0 }, other, { inBackup: [original('shop')] }],
  ])('%s needs consent to overwrite its original, and does not mark it', ([, ...given]) => {
    const decision = decide(...given);
    expect(decision).toMatchObject({ isPromotion: true, objection: 'target-is-original' });
    expect(isRefreshOfCopy(decision)).toBe(false);
    expect(recordAfter(...given)).toEqual([]);
  });

  test.for<[string, ClusterIdentity, Original]>([
    ['namespace', HERE, original('third')],
    ['name', HERE, original('prod', { name: 'data-two' })],
    ['cluster', HERE, original('prod', ELSEWHERE)],
    ['cluster, in which it is itself', other, original('prod', { cluster: other })],
  ])('whose original has another %s refreshes the target', ([, cluster, recorded]) => {
    expect(decide(OVER_PROD, cluster, { inBackup: [recorded] }).isPromotion).toBe(false);
  });

  test('is recognized by any one of its PVCs', () => {
    const pairOf = (name: string, inBackup: Original[]) => ({
      source: { namespace: 'shop', name },
      target: { namespace: 'prod', name },
      inBackup,
      onSource: [],
      onTarget: [],
    });
    const claims = [pairOf('added', []), pairOf('data-db', [PROD])];
    expect(decide(OVER_PROD, HERE, { claims } as Circumstances).isPromotion).toBe(true);
    const recorded = [
      pairOf('added', []),
      { ...pairOf('data-db', []), onTarget: [original('shop')] },
    ];
    expect(
      decide(OVER_PROD, HERE, { claims: recorded } as Circumstances).objection,
    ).toBeUndefined();
  });

  test('leaves its original what that was, also after an interruption or a deletion', () => {
    const first = original('first');
    expect(recordAfter(OVER_PROD, HERE, { inBackup: [PROD], onTarget: [first] })).toEqual([first]);
    expect(recordAfter(OVER_PROD, HERE, { inBackup: [PROD], onTarget: [PROD] })).toEqual([]);
    expect(recordAfter(OVER_PROD, HERE, { inBackup: [first], onSource: [PROD] })).toEqual([]);
    expect(recordAfter({ newNamespace: 'prod' }, HERE, { inBackup: [PROD, first] })).toEqual([
      first,
    ]);
    expect(decide({ newNamespace: 'prod' }, HERE, { inBackup: [PROD] }).objection).toBeUndefined();
    expect(
      decide(OVER_PROD, HERE, { inBackup: [PROD], isUnfinished: true }).objection,
    ).toBeUndefined();
  });

  test('passes its originals on to its own copy', () => {
    for (const given of [{ inBackup: [PROD], onSource: [original('later')] }, { onSource: [PROD] }])
      expect(recordAfter(STAGING, HERE, given)).toEqual([original('shop'), PROD]);
    const records = recordAfter(STAGING, other, { inBackup: [PROD] });
    expect(records?.map(({ isInSameCluster }) => isInSameCluster)).toEqual([false, false]);
  });
});

test("another cluster's backup needs consent for a target that this cluster backs up", () => {
  const given = { isTargetBackedUp: true };
  expect(decide({ ...IN_PLACE, ...SHOP }, CLUSTERS.other, given).objection).toBe(
    'target-has-own-backups',
  );
  expect(decide({ ...IN_PLACE, ...STAGING }, HERE, given).objection).toBe('target-is-unrecorded');
  expect(decide(IN_PLACE, CLUSTERS.other, given).objection).toBeUndefined();
});

test('a recovery keeps the record, and an undo brings the earlier one back without a question', () => {
  const now = [original('now')];
  const earlier = [original('shop', { cluster: {} })];
  expect(recordAfter(IN_PLACE, HERE, { onTarget: now })).toEqual(now);
  expect(recordAfter(IN_PLACE, HERE, { onTarget: now, inBackup: earlier })).toEqual(now);
  expect(recordAfter({}, HERE, { inBackup: earlier })).toEqual(earlier);
  expect(recordAfter(IN_PLACE, CLUSTERS.other, { onTarget: now, isReplacedData: true })).toEqual(
    now,
  );
  for (const inBackup of [earlier, []]) {
    const undo = { onTarget: now, inBackup, isReplacedData: true };
    expect(recordAfter(IN_PLACE, HERE, undo)).toEqual(inBackup);
    expect(decide(IN_PLACE, HERE, undo).objection).toBeUndefined();
  }
});

test('the record is read back as it was written, has a limit, and is ignored if malformed', () => {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { annotations: { a: 'b' } },
  };
  const marked = withOriginals(claim, [original('prod')]);
  expect(originalsOf(marked)).toEqual([original('prod')]);
  expect(withOriginals(marked, [])).toEqual(claim);
  expect(withOriginals(claim, [])).toBe(claim);
  expect(
    JSON.parse(originalsText(Array.from({ length: 20 }, () => original('prod')))!),
  ).toHaveLength(8);
  const broken = ['cluster', 'namespace', 'name'].map((key) =>
    JSON.stringify([{ ...original('prod'), [key]: 1 }]),
  );
  for (const text of ['{', '{}', '[null]', ...broken])
    expect(originalsOf({ metadata: { annotations: { [ORIGINALS_ANNOTATION]: text } } })).toEqual(
      [],
    );
});
