// Which members a backup without snapshots stops, and what it does if one does not return.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import type {
  BackupOptions,
  BackupResult,
} from '../../../src/tools/backup/create/backup-options.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  hasGnuTar,
  play,
  refusalWith,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const EXCLUDE = 'ordinal.dev/exclude-from-backup';
const ACCEPT = 'lint.ordinal.dev/accept-data-not-on-pvc';

async function backUp(
  app: SmallApplication,
  options: Partial<BackupOptions> = {},
  faults?: Faults,
) {
  const before = app.site.pods.filter((pod) => nameOf(pod).startsWith('db-'));
  let result: BackupResult | undefined;
  const wanted = { to: app.location, set: 'sts/db', withoutSnapshots: true, ...options };
  const text = await app.run(async ({ cluster, work }) => {
    result = await backup(cluster, { ...wanted, ...work, timeoutMs: 60_000 });
  }, faults);
  expect(text).toMatch(/^ok/);
  const present = app.site.pods.map(uidOf);
  const stopped = before.filter((pod) => !present.includes(uidOf(pod))).map(nameOf);
  return { ...result!, text, stopped };
}

const volumeOf = (app: SmallApplication) => app.site.directoryOf('default', 'data-db-0');
const mounting = (mountPath: string, image: string, more = {}) => ({
  ...containersOf(image, { mountPath })[0],
  ...more,
});

describe.skipIf(!hasGnuTar)('a pod whose PVC has no file', () => {
  test('is not stopped, and costs no further helper pod', () =>
    play(async (app) => {
      await app.start();
      const volume = await volumeOf(app);
      for (const name of ['cache', 'lost+found'])
        mkdirSync(join(volume, name), { recursive: true });
      writeFileSync(join(volume, 'lost+found', '#12'), 'of the file system');
      symlinkSync('/elsewhere', join(volume, 'link'));
      let jobs = 0;
      const admit: Faults['admit'] = ({ method, path, query }) => {
        if (method === 'POST' && path.endsWith('/jobs') && !query?.['dryRun']) jobs++;
      };
      const { text, stopped, claims } = await backUp(app, {}, { admit });
      expect([stopped, claims.length, jobs]).toEqual([[], 1, 1]);
      expect(text).toMatch(
        new RegExp(`data-db-0 .* is empty, so the data may be elsewhere.*${ACCEPT}`),
      );
    }));

  test('is also named by a backup from snapshots', () =>
    play(async (app) => {
      await app.start();
      expect((await backUp(app, { withoutSnapshots: false })).text).toContain('is empty');
    }));

  test('is stopped with the annotation that the warning names', () =>
    play(async (app) => {
      await app.start();
      await app.site.patch(app.set, {
        metadata: { annotations: { [ACCEPT]: 'saves at its end' } },
      });
      expect((await backUp(app)).stopped).toEqual(['db-0']);
    }));

  test('is stopped if a file appears during the copy', () =>
    play(async (app) => {
      await app.start();
      const onScript = (script: string, volume: string) => {
        if (script.includes('tar ')) writeFileSync(join(volume, 'table'), 'new');
      };
      const { text, stopped } = await backUp(app, {}, { onScript });
      expect([stopped, text.includes('is empty')]).toEqual([['db-0'], false]);
    }));

  test('is stopped as before if its volume allows no look', () =>
    play(async (app) => {
      await app.start({ claim: { accessModes: ['ReadWriteOncePod'] } });
      expect((await backUp(app)).stopped).toEqual(['db-0']);
    }));

  const host = (...command: string[]) => mounting('/data', 'host', { command });

  test.for<[string, boolean, object[]]>([
    ['Redis', true, [mounting('/data', 'redis:7')]],
    ['KeyDB', true, [mounting('/data', 'eqalpha/keydb')]],
    ['Dragonfly by its command', true, [host('dragonfly', '--dir', '/data')]],
    ['Redis by its command', true, [host('redis-server', '--dir', '/data')]],
    ['Redis with another directory', false, [host('redis-server', '--dir', '/tmp')]],
    ['Redis at a wrong path', false, [mounting('/mnt', 'redis:7')]],
    ['Redis that never saves', false, [mounting('/data', 'redis:7', { args: ['--save', ''] })]],
    ['Redis without the PVC', false, [{ name: 'cache', image: 'redis:7' }, ...containersOf()]],
    [
      'Redis beside a server outside its PVC',
      false,
      [mounting('/data', 'redis:7'), { name: 'db', image: 'postgres:17' }],
    ],
  ])('with %s: stopped is %s', ([, isStopped, containers]) =>
    play(async (app) => {
      await app.start({ pod: { containers } });
      expect((await backUp(app)).stopped).toEqual(isStopped ? ['db-0'] : []);
    }),
  );
});

describe.skipIf(!hasGnuTar)('an excluded path', () => {
  test('shows that the volume is used, and is reported only if it exists', () =>
    play(async (app) => {
      await app.start();
      await app.write('rows', 'cache');
      await app.site.patch(CLAIM, {
        metadata: { annotations: { [EXCLUDE]: '/cache,/data/logs' } },
      });
      for (const withoutSnapshots of [true, false]) {
        const { text, stopped } = await backUp(app, { withoutSnapshots });
        expect(stopped).toEqual(withoutSnapshots ? ['db-0'] : []);
        expect(text).toMatch(/leaves out \/cache; warning: \/data\/logs in .* matches nothing/);
        expect(text).not.toContain('is empty');
      }
    }));
});

function breakNextStart({ site }: SmallApplication, name: string): void {
  site.onStart = (pod) => (nameOf(pod) === name ? new Promise(() => {}) : Promise.resolve());
}

const listed = async (location: string) => await (await openLocation(location, {})).place.list();

describe.skipIf(!hasGnuTar)('a member that does not return', () => {
  test('leaves a complete backup if it was the last one', () =>
    play(async (app) => {
      await app.start();
      await app.write('rows');
      breakNextStart(app, 'db-0');
      const { text, down, leftOut, claims } = await backUp(app);
      expect([down, leftOut, claims.length]).toEqual([['pod default/db-0'], [], 1]);
      expect(text).toMatch(/db-0 has been down since the backup stopped it.*`ordinal why /);
    }));

  test.for([
    ['sts/db', 'backups'],
    ['sts/db', 'db.tar'],
    ['ns/default', 'backups'],
    [undefined, 'backups'],
  ])('ends the stops, and harms no earlier backup of %s in %s', ([set, name = '']) =>
    play(async (app) => {
      const options = { set, to: join(app.stage.directory, name), keep: 1 };
      await app.start({ spec: { replicas: 3, podManagementPolicy: 'Parallel' } });
      const spec = { maxUnavailable: 3, selector: { matchLabels: { app: 'db' } } };
      await app.site.create({ ...addressOf('PodDisruptionBudget', 'db', 'policy/v1'), spec });
      await app.write('old');
      const earlier = await backUp(app, { ...options, withoutSnapshots: false });
      await app.write('new');
      breakNextStart(app, 'db-2');
      const short = await backUp(app, options);
      expect([short.stopped, short.claims.length, short.leftOut.length]).toEqual([['db-2'], 1, 2]);
      expect(await listed(options.to)).toEqual([earlier.name, short.name]);
      app.site.onStart = () => Promise.resolve();
      await app.remove(app.set, ...[0, 1, 2].map((at) => addressOf(CLAIM.kind, `data-db-${at}`)));
      expect(await app.restore({ from: options.to, set })).toMatch(
        new RegExp(`^ok: .*${short.name} lacks members.*using the older backup ${earlier.name}`),
      );
      expect(await app.read()).toBe('old');
    }),
  );

  test('leaves a backup that is restored only by its name, even if it is the only one', () =>
    play(async (app) => {
      await app.start({ spec: { replicas: 2 } });
      await app.write('rows');
      breakNextStart(app, 'db-1');
      const { name } = await backUp(app);
      expect(await app.restore()).toMatch(refusalWith(`add /${name} to the source`));
    }));
});
