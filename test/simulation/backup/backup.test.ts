// Backup and restore of random clusters; `npm run sim -- --backup --seeds 1000` runs more.
import { expect, test, describe } from 'vitest';
import { runBackup } from './run-backup.ts';
import { runCrashing, type CrashingStory } from './run-crashing.ts';
import { runOwned, type OwnedStory } from './run-owned.ts';
import { runStatic, type StaticStory, runBlindBackup } from './run-static.ts';
import { hasGnuTar } from './small-application.ts';
import type { BackupRun } from './stage.ts';

/**
 * `sign` shows in the trace that a script has reached its situation. A failure prints the trace.
 */
async function passes(running: Promise<BackupRun>, sign = /^/): Promise<void> {
  const { violation, trace } = await running;
  expect(violation, trace.join('\n')).toBeUndefined();
  expect(trace.join('\n')).toMatch(sign);
}

const killed = (step: RegExp) => ({ interruption: { type: 'kill', step } as const });
const UNPACKS = /^during .*tar --extract/s;
const OUTAGE = { outage: { of: 'apiserver', step: UNPACKS, durationMs: 120_000 } } as const;
const actions = [] as const;

describe.skipIf(!hasGnuTar)('random stories', () => {
  test.each([1, 2, 3])(
    'seed %i: a restored cluster differs from the original only in ways that were reported',
    (seed) => passes(runBackup(seed)),
  );
  test.each([1, 2, 3])(
    'seed %i: a restore brings the data back while a GitOps tool manages the objects',
    (seed) => passes(runOwned(seed)),
  );
  test('a verification reports the true result, and a restore can be undone', () =>
    passes(runCrashing(1)));
  test('a restore goes on while the Job of a killed one still has a new PVC', () =>
    passes(runOwned(64192362), /waiting for PVC .*, which is being filled/));
});

describe.skipIf(!hasGnuTar)('scripted stories', () => {
  test.for<[string, OwnedStory, RegExp]>([
    [
      'an outage interrupts the unpacking',
      { loss: 'files', attempts: [{ actions, ...OUTAGE }] },
      /has left unpacked files/,
    ],
    [
      'the members only have to be released',
      {
        loss: 'everything',
        attempts: [
          { actions, ...killed(/^before POST \S*claims /), thenApplies: true },
          { actions, ...killed(/^after PATCH \S*data-db-1 .*"ordinal.dev\/restoring":null/) },
        ],
      },
      /only the missing PVCs of db-0/,
    ],
    [
      'a backup runs while the members are kept down',
      {
        loss: 'files',
        attempts: [{ actions, ...killed(/^after .*filled-from/), thenBacksUp: true }],
      },
      /a restore is replacing the data/,
    ],
    [
      'the schedule has backed up the empty application',
      { loss: 'everything', emptyBackups: 2, attempts: [] },
      /restore --in-place/,
    ],
    [
      'a PVC that the restore keeps is pruned',
      {
        loss: 'everything',
        attempts: [
          { actions, ...killed(/^after PATCH \S*data-db-0 .*restored-uid/) },
          {
            actions,
            prunes: { claim: 'data-db-1', step: /^before/ },
            ...killed(/^before POST \S*claims /),
            thenApplies: true,
          },
          { actions, prunes: { claim: 'data-db-0', step: UNPACKS } },
        ],
      },
      /data-db-0 was not restored, because it was deleted/,
    ],
  ])('the data comes back if %s', async ([, story, sign]) => {
    await passes(runOwned(1, story), sign);
  });

  test.for<[string, CrashingStory]>([
    [
      'a broken connection or a lack of memory does not count against a backup',
      {
        isBad: false,
        verifications: [{ trouble: 'dropped command' }, { trouble: 'memory' }],
        restores: [],
      },
    ],
    [
      'one moment of readiness is no success, and retention keeps the way back',
      { isBad: true, verifications: [{}], restores: [{}], thenRunsRetention: true },
    ],
    [
      'a restore is undone after a kill and an outage during its unpacking',
      { isBad: false, verifications: [], restores: [killed(UNPACKS), OUTAGE] },
    ],
  ])('no invariant is violated: %s', ([, story]) => passes(runCrashing(1, story)));

  test('an abort continues when an outage loses the answer to its takeover of a pod', () => {
    const TAKEN_OVER = /^after PATCH \S*pods\/db-0 .*restored-by/;
    const wayBack = { outage: { ...OUTAGE.outage, step: TAKEN_OVER } };
    const story = { isBad: false, verifications: [], restores: [killed(TAKEN_OVER)], wayBack };
    return passes(runCrashing(1, story), /^restore --abort [^]*waiting .* for the API server/m);
  });

  test.for([undefined, killed(/^after .*"schedulingGates":\[\]/).interruption])(
    'no volume is reclaimed if the backup was not allowed to list PersistentVolumes (%#)',
    (interruption) => passes(runBlindBackup(interruption), /only when PersistentVolume media has/),
  );

  test.for<StaticStory & { when: string }>([
    { gets: 'any volume', when: 'before the look', ...killed(/^after POST \S*claims /) },
    { gets: 'any volume', when: 'while it gives it back', ...killed(/^after DELETE \S*claims/) },
    {
      gets: 'reused folder',
      when: 'before the look',
      ...killed(/^after .*"schedulingGates":\[\]/),
    },
    { gets: 'own volume', when: 'before it binds it', ...killed(/^after POST \S*claims /) },
    { gets: 'own volume', when: 'before it keeps the data', ...killed(/^before .*kept-uid/) },
    {
      gets: 'own empty volume',
      when: 'while it writes',
      ...killed(/^before .*unfinished-copy":null/),
    },
  ])('no file is lost if a restore onto $gets is killed $when', async (story) => {
    await passes(
      runStatic(1, story),
      story.gets === 'own volume' ? /That data was kept/ : /^(?!.*was kept)/s,
    );
  });

  test("another's volume is refused if the answer to the creation of the PVC is lost", async () => {
    const outage = { of: 'apiserver', step: /^after POST \S*claims /, durationMs: 20_000 } as const;
    await passes(runStatic(1, { gets: 'any volume', outage }), /^(?!.*was kept)/s);
  });

  test.for(['before', 'after'])(
    'a restore that is killed %s it unmarks a filled volume is not said to have written nothing',
    async (when) => {
      const { interruption } = killed(new RegExp(`^${when} .*unfinished-copy":null`));
      const written = /^(?![^]*the backup's was not written)[^]*the PVC has the volume (spare|own)/;
      await passes(runStatic(1, { gets: 'any volume', onSpare: interruption }), written);
      await passes(runStatic(1, { gets: 'own empty volume', interruption }), written);
    },
  );
});
