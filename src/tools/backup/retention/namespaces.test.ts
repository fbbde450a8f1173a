// Ninety nights of a cluster in which things break, beside the same nights of one namespace alone.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type BackupInfo, nextBackupName } from '../format/backup-format.ts';
import { leftOutFor } from '../format/left-out.ts';
import {
  DAY_MS,
  DEFAULT_POLICY,
  here,
  NightlyLocation,
  STATES,
  type State,
} from '../testing/nightly-location.ts';
import { unverifiedBackups } from './backup-age.ts';
import { type RetentionPolicy } from './retention.ts';
import { selectBackupsToList } from './select-listed.ts';

const story = fc
  .array(fc.tuple(fc.constantFrom(...STATES), fc.constantFrom(1, 1, 2, 9, 35)), {
    minLength: 2,
    maxLength: 12,
  })
  .map((spans) => spans.flatMap(([state, nights]) => Array<State>(nights).fill(state)))
  .map((states) => Array.from({ length: 90 }, (_, night) => states[night] ?? states.at(-1)!));
const policies = fc.constantFrom<RetentionPolicy>(
  DEFAULT_POLICY,
  { keep: 1 },
  { keep: 3, keepWeekly: 2 },
);

/**
 * Parts of the cases of a property. All of a full run would not fit in the time limit of one test.
 * The `path` skips the cases of the earlier parts.
 */
const partsOf = (numRuns: number, inFullRun: number) =>
  Array.from(
    { length: process.env['FULL_RUN'] === 'true' ? inFullRun / numRuns : 1 },
    (_, part) => ({
      numRuns,
      path: String(part * numRuns),
    }),
  );

test.for(partsOf(6, 150))(
  "other namespaces in the same backups do not affect a namespace's restore points or reported status (%#)",
  async (part) => {
    const property = fc.asyncProperty(story, story, story, policies, async (own, a, z, policy) => {
      const alone = new NightlyLocation();
      const together = new NightlyLocation();
      const withSameNights = new NightlyLocation();
      const everTaken: NightlyLocation['backups'] = [];
      let lastComplete: string | undefined;
      for (const [night, shop] of own.entries()) {
        const name = await alone.night({ shop }, policy);
        await together.night({ a: a[night]!, shop, z: z[night]! }, policy);
        if (['healthy', 'verified', 'failing'].includes(shop)) lastComplete = name;
        if (lastComplete) expect(together.names).toContain(lastComplete);
        expect(together.names).toEqual(expect.arrayContaining(alone.withDataOf('shop')));
        const expected = alone.answersFor('shop');
        // A backup that only another namespace has kept counts as if this one had kept it too.
        everTaken.push(alone.backups.at(-1)!);
        withSameNights.nowMs = alone.nowMs;
        withSameNights.backups = everTaken.filter((backup) => together.names.includes(backup.name));
        const { restored } = withSameNights.answersFor('shop');
        expect(together.answersFor('shop')).toEqual({ ...expected, restored });
        if (restored === expected.restored) continue;
        expect(shop).toMatch(/failing|excluded/);
        expect(together.names.filter((candidate) => !alone.names.includes(candidate))).toContain(
          restored,
        );
        expect(expected.restored === 'refused' || expected.restored < restored).toBe(true);
      }
    });
    await fc.assert(property, part);
  },
);

/** What else happens in the location after the backup of a night. */
const DISTURBANCES = ['none', 'rehearsal', 'wrong clock', 'only a rehearsal'] as const;
const KEPT_DAYS = 7;

test.for(partsOf(25, 300))(
  "a namespace's last good daily backups are kept, despite another cluster's backups and a wrong clock (%#)",
  async (part) => {
    const night = fc.record({
      shop: fc.constantFrom<State>('healthy', 'verified', 'unread', 'failing', 'excluded'),
      other: fc.constantFrom(...STATES),
      disturbance: fc.constantFrom(...DISTURBANCES),
    });
    const nights = fc
      .array(fc.tuple(night, fc.constantFrom(1, 2, 10)), { minLength: 5, maxLength: 9 })
      .map((spans) => spans.flatMap(([one, count]) => Array.from({ length: count }, () => one)));
    const property = fc.asyncProperty(nights, async (all) => {
      const location = new NightlyLocation();
      const policy = { keepDaily: KEPT_DAYS };
      // These lists are written from the story alone, without any code of the product.
      const goodDays = [await location.night({ shop: 'healthy', other: 'healthy' }, policy)];
      const rehearsals: string[] = [];
      for (const { shop, other, disturbance } of all) {
        const hasRun = disturbance !== 'only a rehearsal';
        const isGood = hasRun && ['healthy', 'verified'].includes(shop);
        const name = hasRun ? await location.night({ shop, other }, policy) : undefined;
        if (!hasRun) location.nowMs += DAY_MS;
        if (isGood) goodDays.push(name!);
        const { nowMs } = location;
        if (disturbance.endsWith('rehearsal')) {
          const run = { policy, nowMs: nowMs + 60_000, identity: { system: 'rehearsal' } };
          rehearsals.push(await location.backUp({ shop: 'healthy' }, run));
        } else if (disturbance === 'wrong clock') {
          const run = { policy: {}, nowMs: nowMs + 365 * DAY_MS, identity: here };
          await location.backUp({ shop: 'healthy', other: 'healthy' }, run);
        }
        // A backup counts as a good day until its verification fails, so it may push one day out.
        const certain = [...goodDays.slice(1 - KEPT_DAYS), ...rehearsals.slice(-KEPT_DAYS)];
        expect(location.names).toEqual(expect.arrayContaining(certain));
        expect(location.stale({ namespace: 'shop' })).toHaveLength(isGood ? 0 : 1);
        if (isGood) expect(location.answersFor('shop').restored).toBe(name);
      }
    });
    await fc.assert(property, part);
  },
);

test('a namespace keeps all its restore points after ten nightly backups that could not read it', async () => {
  const location = new NightlyLocation();
  const good: string[] = [];
  for (let night = 0; night < 20; night++) {
    const shop = night < 10 ? 'healthy' : 'unread';
    const name = await location.night({ shop, other: 'healthy' }, { keepDaily: KEPT_DAYS });
    if (shop === 'healthy') good.push(name);
  }
  expect(location.withDataOf('shop')).toEqual(good.slice(-KEPT_DAYS));
});

test.for(STATES)(
  'the number of kept backups stops growing while another namespace stays %s',
  async (state) => {
    const location = new NightlyLocation();
    const counts = [];
    for (let night = 0; night < 90; night++) {
      await location.night(
        { shop: 'verified', other: night < 10 ? 'verified' : state },
        { keepDaily: 3 },
      );
      counts.push(location.backups.length);
    }
    expect(new Set(counts.slice(20)).size).toBe(1);
    expect(counts.at(-1)).toBeLessThanOrEqual(6);
  },
);

test('the last backup of a deleted namespace is kept, even if one later backup could not list PVCs', async () => {
  const location = new NightlyLocation();
  const last = await location.night({ shop: 'changing', other: 'unread' }, { keep: 1 });
  for (const unlisted of [['persistentvolumeclaims'], ['API keda.sh/v1'], []])
    await location.night({ shop: 'deleted', other: 'unread' }, { keep: 1 }, unlisted);
  expect(location.withDataOf('shop')).toEqual([last]);
  expect(location.answersFor('shop').held).toEqual([last]);
});

test('the last backup of a deleted namespace is kept, even if an older Ordinal version missed the deletion', async () => {
  const location = new NightlyLocation();
  const last = await location.night({ shop: 'healthy', other: 'healthy' }, { keep: 1 });
  await location.night({ shop: 'deleted', other: 'unread' }, { keep: 1 });
  for (const { info } of location.backups)
    Object.assign(info!, { contains: undefined, breaks: undefined });
  await location.night({ shop: 'deleted', other: 'healthy' }, { keep: 1 });
  expect(location.withDataOf('shop')).toEqual([last]);
});

test('a backup held for two deleted namespaces is kept until both holds are released', async () => {
  const location = new NightlyLocation();
  const last = await location.night({ a: 'verified', b: 'healthy' }, { keep: 1 });
  const isKeptAfter = async (...releasedNamespaces: string[]) => {
    Object.assign(location.backups[0]!, { releasedNamespaces });
    await location.night({ a: 'deleted', b: 'deleted' }, { keep: 1 });
    return location.names.includes(last);
  };
  expect([await isKeptAfter(), await isKeptAfter('a'), await isKeptAfter('a', 'b')]).toEqual([
    true,
    true,
    false,
  ]);
});

test('only the namespace that has failed is restored from an older backup', async () => {
  const location = new NightlyLocation();
  const monday = await location.night({ shop: 'healthy', other: 'healthy' }, DEFAULT_POLICY);
  const tuesday = await location.night(
    { shop: 'healthy', other: 'failing', young: 'failing' },
    DEFAULT_POLICY,
  );
  expect(['shop', 'other', 'young'].map((one) => location.answersFor(one).restored)).toEqual([
    tuesday,
    monday,
    'refused',
  ]);
});

test("a manual backup of one set does not affect the age check of the cluster's backups", async () => {
  const location = new NightlyLocation();
  await location.night({ shop: 'healthy', other: 'unread' }, DEFAULT_POLICY);
  await location.night({ shop: 'healthy', other: 'excluded' }, DEFAULT_POLICY);
  expect(location.stale()).toEqual(['namespace other has no good backup']);
  expect(location.stale({ excludeNamespace: ['other'] })).toEqual([]);
  expect(location.stale({ namespace: 'shop' })).toEqual([]);
  const created = new Date((location.nowMs += 3 * DAY_MS)).toISOString();
  location.backups.push({
    name: nextBackupName(created, 'shop/db', []),
    info: { format: 1, created, ordinal: '' },
  });
  expect(location.stale({ excludeNamespace: ['other'] })).toEqual([
    'the last good backup of the cluster is 3d old',
  ]);
});

test('a namespace without a verified backup is reported only after its turn for verification has passed', async () => {
  const location = new NightlyLocation();
  const answers = [];
  for (let night = 0; night < 5; night++) {
    await location.night({ shop: 'verified', other: 'healthy' }, DEFAULT_POLICY);
    const { judged, scopes } = selectBackupsToList(location.backups, {});
    answers.push(unverifiedBackups(judged, { nowMs: location.nowMs, maxAgeMs: DAY_MS, scopes }));
  }
  expect(answers).toEqual([[], [], [], [], ['namespace other has no verified backup']]);
});

test.for<[string, string]>([
  ['data of PVC shop/data-db-0', 'shop.namespace.shop shop.db'],
  ['some files of PVC shop/uploads', 'shop.namespace.shop'],
  ['rollout of OrdinalSet shop/db', 'shop.namespace.shop shop.db'],
  ['StatefulSet blog/db and its PVCs', 'blog.db'],
  ['API shop/v1', 'all shop.namespace.shop'],
  ['secrets outside shop', 'all blog.db'],
  ['a text of a later version', 'all shop.namespace.shop shop.db blog.db'],
])(
  'a left-out item recorded as "%s" is reported only for the backup scopes %s',
  ([what, concerned]) => {
    const volumes = [
      { claim: 'shop/data-db-0', scopes: ['shop.db', 'shop.namespace.shop'] },
      { claim: 'shop/uploads', scopes: ['shop.namespace.shop'] },
    ];
    const info = { leftOut: [{ what }], volumes } as unknown as BackupInfo;
    const scopes = ['all', 'shop.namespace.shop', 'shop.db', 'blog.db'];
    expect(scopes.filter((scope) => leftOutFor(info, scope).length > 0).join(' ')).toBe(concerned);
  },
);
