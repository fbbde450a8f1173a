// A restore in place ends with the backup's data: which version and settings open it, and what the
// stop of the pods would lose.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import {
  containersOf,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  type SmallApplication,
} from './small-application.ts';

const IN_PLACE = { inPlace: true };
const withImage = (image: string, more: object = {}) => ({
  template: { spec: { containers: containersOf(image), ...more } },
});

/** The set has the backup's template again, and its three members still have `image`. */
async function beginRollback(app: SmallApplication, hold: object, image = 'db:2') {
  await app.start({ kind: 'OrdinalSet', spec: { replicas: 3 } });
  await app.backUp();
  await app.edit(withImage(image));
  await app.stage.time.pass(60_000);
  await app.edit({ ...hold, ...withImage('db:1') });
  expect(app.images()).toBe(`${image} ${image} ${image}`);
}

describe.skipIf(!hasGnuTar)('a restore in place', () => {
  test.for([
    ['its revisions', undefined],
    ['its pods, if the user may not list the revisions', forbid(/controllerrevisions/)],
  ] as const)('finishes the rollback of an OrdinalSet by %s', ([, faults]) =>
    play(async (app) => {
      await beginRollback(app, { paused: true });
      expect(await app.restore(IN_PLACE, faults)).toMatch(/^ok.*so the restore finishes it/);
      expect([app.images(), await app.read()]).toEqual(['db:1 db:1 db:1', 'old']);
    }),
  );

  test('of one member rolls only that member back', () =>
    play(async (app) => {
      await beginRollback(app, { paused: true });
      expect(await app.restore({ ordinal: 0 })).toMatch(/^ok/);
      expect(app.images()).toBe('db:1 db:2 db:2');
    }));

  test('is refused if a partition keeps a member at a higher major version', () =>
    play(async (app) => {
      await beginRollback(app, { updateStrategy: { rollingUpdate: { partition: 3 } } });
      expect(await app.restore(IN_PLACE)).toMatch(refusalWith('has db:2.*below its partition'));
      expect(await app.read()).toBe('new');
    }));

  test('does not spread an edit that leaves the images as they are', () =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet', spec: { replicas: 2 } });
      await app.backUp();
      await app.edit({ paused: true, ...withImage('db:1', { hostname: 'edited' }) });
      expect(await app.restore(IN_PLACE)).toMatch(/^ok/);
      expect(
        app.site.pods.map(({ metadata }) => metadata.labels?.['controller-revision-hash']),
      ).not.toContain(
        ((await app.site.get(app.set)) as { status?: { updateRevision?: string } }).status
          ?.updateRevision,
      );
    }));

  test('only warns of a higher major version in a container without the PVC', () =>
    play(async (app) => {
      const withProxy = (image: string) => [...containersOf(), { name: 'proxy', image }];
      await app.start({ pod: { containers: withProxy('proxy:1') } });
      await app.backUp();
      await app.edit({ template: { spec: { containers: withProxy('proxy:2') } } });
      expect(await app.restore(IN_PLACE)).toMatch(/^ok.*has proxy:2, but had proxy:1/);
    }));

  test('lets Redis start on a dump that has an append-only file beside it', () =>
    play(async (app) => {
      const [redis] = containersOf('redis:7');
      await app.start({ pod: { containers: [{ ...redis, args: ['--appendonly', 'yes'] }] } });
      for (const file of ['dump.rdb', 'appendonly.aof']) await app.write('keys', file);
      await app.backUp();
      expect(await app.restore(IN_PLACE)).toMatch(/^ok(?!.*would start empty)/s);
    }));
});

describe.skipIf(!hasGnuTar)('a restore in place of Galera', () => {
  async function backUpGalera(app: SmallApplication, mark: number) {
    const [server] = containersOf('mariadb:11.4', { mountPath: '/var/lib/mysql' });
    const containers = [{ ...server, args: ['--wsrep-cluster-address=gcomm://db-0.db,db-1.db'] }];
    await app.start({ pod: { containers }, spec: { replicas: 2 } });
    await app.write(`seqno:   7\nsafe_to_bootstrap: ${mark}\n`, 'grastate.dat');
    await app.write('', 'ibdata1');
    await app.backUp();
  }
  const WITH_STEP = /^ok.*bootstrap the cluster from it/s;

  test('needs consent, but its undo only gets the step', () =>
    play(async (app) => {
      await backUpGalera(app, 0);
      expect(await app.restore(IN_PLACE)).toMatch(refusalWith('kubectl exec db-0 .*highest seqno'));
      let from = '';
      const onReplaced = ({ source }: { source: string }) => void (from = source);
      expect(await app.restore({ ...IN_PLACE, allowDataLoss: true, onReplaced })).toMatch(
        WITH_STEP,
      );
      expect(await app.restore({ ...IN_PLACE, from })).toMatch(WITH_STEP);
    }));

  test('only gets the step if it resumes a killed restore', () =>
    play(async (app) => {
      await backUpGalera(app, 0);
      const interruption = { type: 'kill', step: /^after DELETE .*pods\/db-\d/ } as const;
      const agreed = { ...IN_PLACE, allowDataLoss: true };
      expect(await app.restore(agreed, { interruption })).toBe('killed');
      expect(await app.restore(IN_PLACE)).toMatch(WITH_STEP);
    }));

  test('only gets the step if the cluster is down', () =>
    play(async (app) => {
      await backUpGalera(app, 0);
      for (const pod of app.site.pods) {
        const conditions = [{ type: 'Ready', status: 'False' }];
        await app.site.patch(pod, { status: { conditions } }, '/status');
      }
      expect(await app.restore(IN_PLACE)).toMatch(WITH_STEP);
    }));

  test('passes with a member that is safe to bootstrap', () =>
    play(async (app) => {
      await backUpGalera(app, 1);
      expect(await app.restore(IN_PLACE)).toMatch(/^ok(?!.*bootstrap)/s);
    }));

  test('says if that member cannot start before the others', () =>
    play(async (app) => {
      await backUpGalera(app, 0);
      const directory = await app.site.directoryOf('default', 'data-db-1');
      writeFileSync(join(directory, 'grastate.dat'), 'safe_to_bootstrap: 1');
      await app.backUp();
      expect(await app.restore(IN_PLACE)).toMatch(/^ok.*only db-1 can bootstrap.*Parallel/s);
    }));

  test('passes for one member, which joins the other', () =>
    play(async (app) => {
      await backUpGalera(app, 0);
      expect(await app.restore({ ordinal: 1 })).toMatch(/^ok(?!.*bootstrap)/s);
    }));
});

describe.skipIf(!hasGnuTar)('a restore in place of a pod whose PVC is empty', () => {
  /** `outside` is what the look outside the mounts prints. */
  async function emptyPvc(app: SmallApplication, outside: string) {
    rmSync(join(await app.site.directoryOf('default', 'data-db-0'), 'table'));
    const pod = app.site.pods.find(({ metadata }) => metadata.name === 'db-0')!;
    const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
    const containerStatuses = [{ ...pod.status!.containerStatuses![0], state }];
    await app.site.patch(pod, { status: { containerStatuses } }, '/status');
    app.site.search = (script) => (script.includes('SQLite') ? outside : 'end-of-search\n');
  }
  const FOUND = '/srv/notes.db\nend-of-search\n';

  test.for([
    ['is refused for a database in its container', FOUND, refusalWith('/srv/notes.db')],
    ['passes without one', 'end-of-search\n', /^ok/],
    ['passes if the look fails', '', /^ok/],
  ] as const)('%s', ([, outside, outcome]) =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await emptyPvc(app, outside);
      expect(await app.restore(IN_PLACE)).toMatch(outcome);
    }),
  );

  test('passes if the backup is empty too, because the pod keeps running', () =>
    play(async (app) => {
      await app.start();
      await app.write('');
      await emptyPvc(app, FOUND);
      const wanted = { to: app.location, set: 'sts/db' };
      await app.run(({ cluster, work }) => backup(cluster, { ...wanted, ...work }));
      expect(await app.restore(IN_PLACE)).toMatch(/^ok.*is left running/s);
    }));
});
