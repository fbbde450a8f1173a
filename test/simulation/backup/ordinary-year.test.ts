// 400 nights of an ordinary cluster, with the real rules of retention. The expectations come from
// the story alone.
import { expect, test } from 'vitest';
import { replaceCommands } from '../../../src/core/base/pure/command.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import { timeOfName } from '../../../src/tools/backup/format/backup-format.ts';
import { smallerVolumeWarnings } from '../../../src/tools/backup/retention/backup-age.ts';
import { planHoldRelease } from '../../../src/tools/backup/retention/many-holds.ts';
import { overdueBackups } from '../../../src/tools/backup/retention/overdue-backups.ts';
import type { RetentionPolicy } from '../../../src/tools/backup/retention/retention.ts';
import { selectForAgeCheck } from '../../../src/tools/backup/retention/select-listed.ts';
import {
  DAY_MS,
  DEFAULT_POLICY,
  here,
  NightlyLocation,
  type State,
} from '../../../src/tools/backup/testing/nightly-location.ts';

const NIGHTS = 400;
const MB = 1e6;
const SEEDS = process.env['FULL_RUN'] === 'true' ? [1, 2, 3] : [1];

interface Story {
  readonly policy: RetentionPolicy;
  /** The most backups that the policy keeps by itself. */
  readonly keptMax: number;
  /** By how many days the clock is wrong in one night. */
  readonly wrongDays: number;
  /** What happens to the volume of the namespace `shop`, which nobody repairs. */
  readonly loss?: 'emptied' | 'wiped';
  readonly storesPreviews?: boolean;
}

const ofSize = (bytes: number) => ({
  storedBytes: 200 + bytes / 4,
  compression: '',
  files: bytes > 0 ? 3 : 0,
  fileBytes: bytes,
});

/** Takes the backup of each night, and yields what has happened. */
async function* year(location: NightlyLocation, story: Story, seed: number) {
  const { policy, wrongDays, loss, storesPreviews } = story;
  const random = seededRandom(seed);
  const wrongNight = 40 + random.integer(60);
  const lossNight = 101 + random.integer(20);
  let log = 2 * MB;
  let queue = MB;
  for (let night = 0; night < NIGHTS; night++) {
    const isCompacted = log > 64 * MB;
    const isDrained = night % 14 === 13;
    log = isCompacted ? 2 * MB : log + (2 + random.integer(8)) * MB;
    queue = isDrained ? 4096 : queue + (3 + random.integer(3)) * MB;
    const isLost = !!loss && night >= lossNight;
    const left = loss === 'wiped' ? 200 * night : 0;
    const sizes = { log, queue, shop: isLost ? left : (50 + night) * MB };
    for (const [one, bytes] of Object.entries(sizes)) location.contents.set(one, ofSize(bytes));
    const states: Record<string, State> = { log: 'healthy', queue: 'healthy', shop: 'healthy' };
    for (const one of [night, night + 1])
      states[`pr-${one}`] = storesPreviews ? 'healthy' : 'excluded';
    const isWrong = night === wrongNight;
    const nowMs = (location.nowMs += DAY_MS) + (isWrong ? (wrongDays - 0.25) * DAY_MS : 0);
    const name = await location.backUp(states, { policy, nowMs, identity: here });
    yield { name, isWrong, isLost, hasShrunk: isCompacted || isDrained };
  }
}

async function ageCheck(location: NightlyLocation, policy: RetentionPolicy) {
  const { backups: all, nowMs } = location;
  const question = { excludeNamespace: ['pr-*'] };
  const { judged, scopes } = selectForAgeCheck(all, question, { nowMs, here });
  const limit = { nowMs, maxAgeMs: DAY_MS / 2, scopes, all, policy };
  const alarms = [...location.stale(question), ...(await overdueBackups(judged, limit))];
  return { alarms, warnings: smallerVolumeWarnings(judged, limit).join() };
}

const USUAL = { policy: DEFAULT_POLICY, keptMax: 17 };
const STORIES: Record<string, Story> = {
  'nothing is lost': { ...USUAL, wrongDays: -20 },
  'a volume is emptied': { policy: { keep: 2 }, keptMax: 2, wrongDays: 100, loss: 'emptied' },
  'a wiped Redis writes fresh files': { ...USUAL, wrongDays: 100, loss: 'wiped' },
  'the policy is --keep-within': { policy: { keepWithin: 5 * DAY_MS }, keptMax: 7, wrongDays: 365 },
};

test.for(SEEDS.flatMap((seed) => Object.keys(STORIES).map((title) => [title, seed] as const)))(
  'only a real loss raises an alarm, and few backups stay, in a year in which %s (seed %i)',
  async ([title, seed]) => {
    const location = new NightlyLocation();
    const story = STORIES[title]!;
    const { policy, keptMax, loss } = story;
    const isWithin = (ms: number) => (name: string) => location.nowMs - timeOfName(name) <= ms;
    const taken: string[] = [];
    const larger: string[] = [];
    let beforeLoss = '';
    for await (const { name, isWrong, isLost, hasShrunk } of year(location, story, seed)) {
      if (hasShrunk) larger.push(taken.at(-1)!);
      const promised = [
        ...larger.filter(isWithin(30 * DAY_MS)),
        ...taken.filter(isWithin(policy.keepWithin ?? 0)),
        ...(isLost ? [beforeLoss] : []),
      ];
      expect(location.names).toEqual(expect.arrayContaining(promised));
      // The two more are the backup with the wrong time, and the one before the loss.
      const most = keptMax + larger.filter(isWithin(35 * DAY_MS)).length + 2;
      expect(location.names.length).toBeLessThanOrEqual(most);
      if (isWrong) continue;
      taken.push(name);
      if (!isLost) beforeLoss = name;
      const { alarms, warnings } = await ageCheck(location, policy);
      const isEmpty = isLost && loss === 'emptied';
      expect(alarms).toEqual(isEmpty ? [expect.stringContaining(beforeLoss)] : []);
      if (isLost && !isEmpty) expect(warnings).toContain(beforeLoss);
      expect(location.answersFor('log').restored).toBe(name);
      expect(location.answersFor('shop').restored).toBe(isEmpty ? 'refused' : name);
    }
  },
);

test('previews that are not excluded hold their backups until the printed command releases them', async () => {
  const location = new NightlyLocation();
  const story = { ...USUAL, wrongDays: 365, loss: 'emptied', storesPreviews: true } as const;
  let unreleased: string[] = [];
  let beforeLoss: string = '';
  const released = new Set<string>();
  for await (const { name, isLost, isWrong } of year(location, story, 1)) {
    if (!isLost) beforeLoss = name;
    expect(location.names).toEqual(expect.arrayContaining([...unreleased, beforeLoss]));
    expect(location.names.length).toBeLessThanOrEqual(2 * story.keptMax + 2);
    if (isWrong) continue;
    const { breaks = [] } = location.backups.find((backup) => backup.name === name)!.info!;
    expect(breaks.filter(({ group }) => released.has(group))).toEqual([]);
    const warning = location.remarks.find((text) => text.startsWith('warning')) ?? '';
    replaceCommands(warning, ({ args }) => {
      expect(args).toEqual(['backup', 'release', 'SOURCE', '-n', 'pr-*']);
      for (const one of location.release('pr-*')) released.add(`${one}/data`);
      unreleased = [];
      return undefined;
    });
    unreleased.push(name);
  }
});

test('a pattern releases no namespace that is still backed up, and the advice takes the narrowest', async () => {
  const location = new NightlyLocation();
  const night = (...names: string[]) =>
    location.night(Object.fromEntries(names.map((name) => [name, 'healthy'])), { keep: 1 });
  await night('shop-live', 'shop-production');
  location.contents.set('shop-live', ofSize(0));
  for (const number of [1, 2, 3, 4, 5]) await night('shop-live', `shop-pr-${number}`);
  expect(location.remarks.at(-1)).toMatch(/5 backups are held.*-n 'shop-pr-\*'$/s);
  expect(planHoldRelease(location.backups, 'shop-*').spared).toEqual(['shop-live']);
  expect(location.release('shop-live')).toEqual(['shop-live']);
});

test('the advice never singles out one deleted namespace', async () => {
  const location = new NightlyLocation();
  for (const name of ['billing', 'pr-1', 'shop'])
    await location.night({ [name]: 'healthy' }, { keep: 1 });
  expect(location.remarks.at(-1)).toMatch(/2 backups are held.*the reason for each$/);
});
