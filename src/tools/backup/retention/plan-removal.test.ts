// Each reason for which retention keeps a backup that `--keep 1` would delete.
import { describe, expect, test } from 'vitest';
import type { DescribedBackup } from '../format/backup-description.ts';
import { planRemoval } from './plan-removal.ts';
import { expiredBackups } from './retention.ts';

const here = { system: 'cluster' };
const nameOf = (day: number) => `202612${day}T020000.000Z-shop.db`;
const backupOf = (day: number, more: object = {}): DescribedBackup => ({
  name: nameOf(day),
  info: { format: 1, created: '', ordinal: '', identity: here, ...more },
});
const PARTIAL = { leftOut: [{ what: 'secrets of shop', reason: 'forbidden' }] };

type IsIntact = Parameters<typeof planRemoval>[1]['isIntact'];
const dayOf = (name: string) => Number(name.slice(6, 8));

/** What follows the backup of the 20th, with the days of the backups that are deleted. */
async function planned(related: readonly DescribedBackup[], isIntact: IsIntact = async () => true) {
  const { name, info } = related.find((backup) => dayOf(backup.name) === 20)!;
  const { removable, remarks } = await planRemoval(
    { name, info: info!, here, policy: { keep: 1 } },
    { related, nowMs: Date.UTC(2026, 11, 22), isIntact },
  );
  return { days: removable.map((backup) => dayOf(backup.name)), remarks };
}

const deleted = async (related: readonly DescribedBackup[], damaged: readonly number[] = []) =>
  (await planned(related, async (backup) => !damaged.includes(dayOf(backup)))).days;

const keptBecause = (day: number, reason: string) =>
  expect.stringMatching(new RegExp(`^the backup 202612${day}\\S+ is kept, because ${reason}$`));

test('the last good and intact backup stays if the new one is partial', async () => {
  const all = [backupOf(17), backupOf(18), backupOf(19), backupOf(20, PARTIAL)];
  expect([await deleted(all), await deleted(all, [19])]).toEqual([
    [17, 18],
    [17, 19],
  ]);
});

test('the last verified backup stays', async () => {
  const verifications = [{ scope: 'shop.db', time: '' }];
  const verified = [17, 18].map((day) => ({ ...backupOf(day), verifications }));
  expect(await deleted([...verified, backupOf(19), backupOf(20)])).toEqual([17, 19]);
});

test('only a verified backup displaces a verified one', async () => {
  const passed = (day: number) => ({
    ...backupOf(day),
    verifications: [{ scope: 'shop.db', time: '' }],
  });
  const deletedAfter = async (related: readonly DescribedBackup[]) => {
    const { name, info } = related.at(-1)!;
    const location = { related, nowMs: Date.UTC(2026, 11, 22), isIntact: async () => true };
    const { removable } = await planRemoval(
      { name, info: info!, here, policy: { keep: 2 } },
      location,
    );
    return removable.map((backup) => dayOf(backup.name));
  };
  const earlier = [passed(15), passed(16), ...[17, 18, 19].map((day) => backupOf(day, PARTIAL))];
  expect(await deletedAfter(earlier)).toEqual([17]);
  expect(await deletedAfter([...earlier, backupOf(20)])).toEqual([17, 18]);
  expect(await deletedAfter([...earlier, passed(20)])).toEqual([15, 16, 17, 18]);
});

test('a backup is kept if it was restored after the newest backup was taken', async () => {
  const replaced = backupOf(21, { previous: { replacedBy: nameOf(18), isKept: false } });
  expect(await deleted([backupOf(18), backupOf(19), backupOf(20), replaced])).toEqual([19]);
});

test("a PVC's pre-restore backup expires only after a later good backup that includes this PVC", async () => {
  const previous = { replacedBy: nameOf(10), isKept: false };
  const replaced = { ...backupOf(11, { previous }), name: nameOf(11).replace('db', 'pvc.share') };
  const volumes = [{ claim: 'shop/share', group: 'shop/share', scopes: ['shop.db'], ids: [] }];
  expect(await deleted([replaced, backupOf(20)])).toEqual([]);
  expect(await deleted([replaced, backupOf(20, { volumes })])).toEqual([11]);
});

test('backups that have failed their verification do not count for --keep', () => {
  const verifications = [{ scope: 'shop.db', time: '', failure: 'no rows' }];
  const failed = [19, 20].map((day) => ({ ...backupOf(day), verifications }));
  const all = [backupOf(16), backupOf(17), backupOf(18), ...failed];
  expect(expiredBackups(all, { keep: 2 })).toEqual([all[0]]);
});

test('a backup from the future expires no others', async () => {
  const related = [backupOf(19), backupOf(20), backupOf(31)];
  const plan = await planRemoval(
    { name: nameOf(31), info: related[2]!.info!, here, policy: { keep: 1 } },
    { related, nowMs: Date.UTC(2026, 11, 22), isIntact: async () => true },
  );
  expect(plan).toEqual({ removable: [], remarks: [] });
});

test.for<[string, DescribedBackup]>([
  ['of another cluster', backupOf(18, { identity: { system: 'other' } })],
  ['of another set with a name like it', backupOf(18, { set: 'shop.db' })],
  ['of another kind of object', backupOf(18, { setKind: 'example.com/Database' })],
  ['of another application', { ...backupOf(18), name: nameOf(18).replace('db', 'web') }],
  ['of data that a restore has replaced', backupOf(18, { previous: { isKept: true } })],
  ['that was taken in the meantime', backupOf(21)],
])('a backup %s is neither deleted nor counted', async ([, other]) => {
  const all = [backupOf(17), other, backupOf(20)].toSorted((a, b) => dayOf(a.name) - dayOf(b.name));
  expect(await planned(all)).toEqual({ days: [17], remarks: [] });
});

test('backups that do not tell their cluster are left to the user', async () => {
  const unknown = [{ name: nameOf(17), info: undefined }, backupOf(18, { identity: {} })];
  expect(await planned([...unknown, backupOf(19), backupOf(20)])).toEqual({
    days: [19],
    remarks: [expect.stringMatching(`delete them yourself .*: ${nameOf(17)}, ${nameOf(18)}$`)],
  });
});

test('a backup that cannot be read now stays, but is not trusted as the last complete one', async () => {
  const all = [backupOf(17), backupOf(18), backupOf(19), backupOf(20, PARTIAL)];
  expect(await planned(all, async (name) => (name === nameOf(19) ? undefined : true))).toEqual({
    days: [17],
    remarks: [
      keptBecause(19, 'it may be the last complete one'),
      keptBecause(18, 'it is the last complete one'),
    ],
  });
});

test('no backup is read if the new one is good, or if no good one would be deleted', async () => {
  const unread = () => Promise.reject(new Error('a backup was read'));
  expect((await planned([backupOf(19), backupOf(20)], unread)).days).toEqual([19]);
  expect((await planned([backupOf(19, PARTIAL), backupOf(20, PARTIAL)], unread)).days).toEqual([
    19,
  ]);
});

test('if the good backup that --keep keeps is damaged, the one before it stays', async () => {
  const failed = { ...backupOf(20), verifications: [{ scope: 'shop.db', time: '', failure: 'x' }] };
  expect(await planned([backupOf(18), backupOf(19), failed])).toEqual({ days: [18], remarks: [] });
  expect(await deleted([backupOf(18), backupOf(19), failed], [19])).toEqual([]);
});

test('a partial backup stays if it is the last one with the data of a PVC', async () => {
  const volumes = [{ claim: 'shop/data', scopes: ['shop.db'], measure: {} }];
  const lacking = { leftOut: [{ what: 'data of PVC shop/data' }] };
  expect(await planned([backupOf(19, { ...PARTIAL, volumes }), backupOf(20, lacking)])).toEqual({
    days: [],
    remarks: [keptBecause(19, 'it is the last one of PVC shop/data')],
  });
});

test('a restore holds its backup only until the next backup, and a refresh of a copy not at all', async () => {
  const previous = { replacedBy: nameOf(18), isKept: true };
  const ofCopy = backupOf(21, { previous: { ...previous, isOfCopy: true } });
  expect(await deleted([backupOf(18), backupOf(19, { previous }), backupOf(20)])).toEqual([18]);
  expect(await deleted([backupOf(18), backupOf(20), ofCopy])).toEqual([18]);
});

describe('in the backups of a whole cluster', () => {
  const scope = (namespace: string) => `${namespace}.namespace.${namespace}`;
  const ofCluster = (day: number, namespaces: string[] | undefined, more: object = {}) => ({
    ...backupOf(day, { contains: namespaces?.map(scope), ...more }),
    name: nameOf(day).replace('shop.db', 'all'),
  });
  const BOTH = ['shop', 'blog'];
  const NO_SHOP = { leftOut: [{ what: 'all objects of the namespace shop' }] };
  const EXCLUDED = { excluded: ['shop'] };

  test('a namespace that keeps failing keeps its last complete backup', async () => {
    const failing = [19, 20].map((day) => ofCluster(day, ['blog'], NO_SHOP));
    expect(await planned([ofCluster(17, BOTH), ofCluster(18, BOTH), ...failing])).toEqual({
      days: [17, 19],
      remarks: [keptBecause(18, 'it is the last complete one of namespace shop')],
    });
  });

  test('a backup from before a namespace existed is no backup of it, unless it does not tell', async () => {
    const failing = ofCluster(20, ['blog'], NO_SHOP);
    expect(await deleted([ofCluster(19, ['blog']), failing])).toEqual([19]);
    expect(await deleted([ofCluster(19, undefined), failing])).toEqual([]);
  });

  test('an excluded namespace keeps its last backup, and a deleted one does not', async () => {
    const before = [ofCluster(17, ['blog']), ofCluster(18, BOTH), ofCluster(19, BOTH)];
    expect(await deleted([...before, ofCluster(20, ['blog'], EXCLUDED)])).toEqual([17, 18]);
    expect(await deleted([...before, ofCluster(20, ['blog'])])).toEqual([17, 18, 19]);
    expect(await deleted([before[0]!, ofCluster(20, ['blog'], EXCLUDED)])).toEqual([17]);
  });

  test.for<[string, string[] | undefined, object, number[]]>([
    ['exists', BOTH, {}, [19]],
    ['could not be read', ['blog'], NO_SHOP, []],
    ['is excluded', ['blog'], EXCLUDED, []],
    ['may exist', undefined, {}, [19]],
    ['was deleted', ['blog'], {}, [18, 19]],
  ])(
    'the last verified backup of a namespace that %s stays only while that may exist',
    async ([, namespaces, more, days]) => {
      const verifications = [{ scope: scope('shop'), time: '' }];
      const all = [{ ...ofCluster(18, BOTH), verifications }, ofCluster(19, BOTH)];
      expect(await deleted([...all, ofCluster(20, namespaces, more)])).toEqual(days);
    },
  );

  const breakOf = (namespace: string, cause: string, day = 18) => ({
    before: ofCluster(day, []).name,
    after: ofCluster(day + 1, []).name,
    group: `${namespace}/data`,
    scopes: [scope(namespace)],
    losses: [{ claim: `${namespace}/data`, cause }],
    state: 'partial',
  });
  const after = (...breaks: object[]) =>
    planned([...[17, 18, 19].map((day) => ofCluster(day, BOTH)), ofCluster(20, BOTH, { breaks })]);

  test('the last backup before a loss stays, and the user learns how to release it', async () => {
    const release = 'run `ordinal backup release SOURCE/20261218\\S+ -n shop`';
    const reason = `PVC shop/data has lost most of its data after it; .* ${release}`;
    expect(await after(breakOf('blog', 'smaller'), breakOf('shop', 'shrunk'))).toEqual({
      days: [17, 19],
      remarks: [keptBecause(18, reason)],
    });
    expect((await after(breakOf('shop', 'shrunk'), breakOf('blog', 'gone'))).remarks).toEqual([
      keptBecause(18, `${reason}; other namespaces hold it too`),
    ]);
    expect((await after(breakOf('blog', 'smaller'))).remarks).toEqual([
      keptBecause(18, 'PVC blog/data has shrunk .* held only until 30 days .*'),
    ]);
  });

  test('a warning says when most backups stay only for a loss', async () => {
    const { days, remarks } = await after(breakOf('shop', 'shrunk'), breakOf('blog', 'gone', 19));
    expect(days).toEqual([17]);
    expect(remarks.at(-1)).toContain('2 backups are held, and only 1 is kept otherwise');
  });
});

describe('a backup that was cut short', () => {
  const CUT_SHORT = { leftOut: [{ what: 'data of PVC shop/a', reason: '', isCutShort: true }] };

  test('starts no retention', async () => {
    expect(await deleted([backupOf(18), backupOf(19), backupOf(20, CUT_SHORT)])).toEqual([]);
  });

  test('takes no place of another, and stays as long as an older one does', async () => {
    const related = [15, 16, 17, 18, 19, 20].map((day) =>
      backupOf(day, [16, 19].includes(day) ? CUT_SHORT : {}),
    );
    const { removable } = await planRemoval(
      { name: nameOf(20), info: related.at(-1)!.info!, here, policy: { keep: 2 } },
      { related, nowMs: Date.UTC(2026, 11, 22), isIntact: async () => true },
    );
    expect(removable.map(({ name }) => dayOf(name))).toEqual([15, 16, 17]);
  });
});

test('the newest backup after which all members were ready stays, until they are ready again', async () => {
  const unready = [19, 20].map((day) => backupOf(day, { unready: ['shop.db'] }));
  expect(await planned([backupOf(17), backupOf(18), ...unready])).toEqual({
    days: [17, 19],
    remarks: [keptBecause(18, 'it is the last one after which all members were ready')],
  });
  expect(await deleted([backupOf(18), unready[0]!, backupOf(20)])).toEqual([18, 19]);
});

test('a workload that is always down does not cost another its last ready backup', async () => {
  const covers = ['shop.web', 'shop.cache'];
  const [earlier, later] = [['shop.cache'], covers].map((unready) => ({ covers, unready }));
  const all = [
    backupOf(17, earlier),
    backupOf(18, earlier),
    backupOf(19, later),
    backupOf(20, later),
  ];
  expect(await deleted(all)).toEqual([17, 19]);
});
