// A copy in the namespace `staging` gets the data of its original in `default`.
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { viewNamespace } from '../../../src/tools/backup/objects/namespace-view.ts';
import {
  findUnfinishedRestores,
  finishOrUndoInstructions,
} from '../../../src/tools/backup/plan/unfinished-restore.ts';
import { listBackups } from '../../../src/tools/backup/read/read-backup.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { selectForAgeCheck } from '../../../src/tools/backup/retention/select-listed.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  setOf,
  type Faults,
  type SetShape,
  type SmallApplication,
} from './small-application.ts';
import { LEASE_OVER_MS } from './stage.ts';

const COPY = { newNamespace: 'staging' };
const REFRESH = { ...COPY, inPlace: true };
const COMMAND =
  /`ordinal restore \S+ statefulset\/db -n default --new-namespace staging --in-place`/;

const inStaging = <T extends Pick<KubernetesObject, 'metadata'>>(object: T) => ({
  ...object,
  metadata: { ...object.metadata, namespace: 'staging' },
});

const tableOf = async ({ site }: SmallApplication, claim = 'data-db-0', namespace = 'staging') =>
  join(await site.directoryOf(namespace, claim), 'table');
const read = async (...where: Parameters<typeof tableOf>) =>
  readFileSync(await tableOf(...where), 'utf8');

const replacedData = ({ location }: SmallApplication) =>
  readdirSync(location).filter((name) => name.includes('-staging.'));

async function startStaging(app: SmallApplication, shape?: SetShape, ...objects: object[]) {
  await app.site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'staging' } });
  for (const object of [...objects, setOf(shape)] as KubernetesObject[])
    await app.site.create(inStaging(object));
  await app.settle();
  writeFileSync(await tableOf(app), 'staging');
}

/** Production has `new`, its backup `old`, and staging `staging`. */
const withStaging = (story: (app: SmallApplication) => Promise<void>) => () =>
  play(async (app) => {
    await app.start();
    await app.backUp();
    await startStaging(app, { pod: { containers: containersOf('db:2') } });
    await story(app);
  });

const ONLY_IN_STAGING: Faults = {
  admit({ method, path }) {
    if (/\/namespaces\/(?!staging)|\/(nodes|persistentvolumes)/.test(path))
      throw statusError('Forbidden', `${method} ${path}`);
  },
};

/** Runs the arguments of a printed `ordinal restore SOURCE WHAT -n NAMESPACE … --in-place`. */
function runPrinted(app: SmallApplication, args: readonly string[]) {
  const [, from = '', set, , namespace = '', ...flags] = args;
  const options = { from, set, inPlace: flags.includes('--in-place'), minReadyMs: 1000 };
  const copy = flags[0] === '--new-namespace' && { newNamespace: flags[1] };
  return app.run(({ cluster, work }) =>
    restore({ ...cluster, namespace }, { ...options, ...copy, ...work }),
  );
}

describe.skipIf(!hasGnuTar)('a refresh', () => {
  test(
    'replaces only the data of the copy, with permissions only there, and can be undone',
    withStaging(async (app) => {
      const original = await app.site.get(addressOf('Pod', 'db-0'));
      let undo: readonly string[] = [];
      const onReplaced: RestoreOptions['onReplaced'] = (one) => void (undo = one.undo[0]!);
      const outcome = await app.restore({ ...REFRESH, onReplaced }, ONLY_IN_STAGING);
      expect(outcome).toMatch(/^ok: .*may not read Nodes/);
      expect([await read(app), app.images('staging')]).toEqual(['old', 'db:2']);
      expect(await runPrinted(app, undo)).toMatch(/^ok/);
      expect([await read(app), await app.read()]).toEqual(['staging', 'new']);
      expect(await app.site.get(addressOf('Pod', 'db-0'))).toEqual(original);
    }),
  );

  test.for([/^after PATCH .*unpacking/, /^after PATCH \S*claims\S* .*incomplete":"/])(
    'that is killed %s is finished with the printed command',
    (step) =>
      withStaging(async (app) => {
        expect(await app.restore(REFRESH, { interruption: { type: 'kill', step } })).toBe('killed');
        await app.stage.time.pass(LEASE_OVER_MS);
        const [unfinished] = findUnfinishedRestores(
          await viewNamespace(app.site.client, 'staging'),
        );
        const [finish, back] = finishOrUndoInstructions(unfinished!);
        expect(back.commands[0]?.args.join(' ')).toMatch(/ -n staging( --in-place)?$/);
        expect(await runPrinted(app, finish.commands[0]!.args)).toMatch(/^ok/);
        expect([await read(app), await app.read()]).toEqual(['old', 'new']);
      })(),
  );

  test('of a namespace creates nothing that the copy does without', () =>
    play(async (app) => {
      await app.start({ spec: { replicas: 2 } });
      await app.site.create({ ...setOf(), ...addressOf('StatefulSet', 'other', 'apps/v1') });
      await app.site.create({ ...addressOf('ConfigMap', 'settings'), data: { a: 'b' } });
      await app.settle();
      await app.backUp({ set: 'namespace/default' });
      await startStaging(app);
      const kinds = [
        ['apps/v1', 'StatefulSet'],
        ['v1', 'ConfigMap'],
        ['v1', CLAIM.kind],
      ] as const;
      const counts = () =>
        Promise.all(kinds.map(async ([at, kind]) => (await app.site.list(at, kind)).length));
      const before = await counts();
      expect(await app.restore({ ...REFRESH, set: 'namespace/default' })).toMatch(
        /^ok: .*does not have them: StatefulSet other.*--new-namespace staging --in-place/,
      );
      expect([await read(app), await counts()]).toEqual(['old', before]);
    }));

  test(
    'is refused for the namespace of the original, and for one without a copy',
    withStaging(async (app) => {
      expect(await app.restore({ ...REFRESH, newNamespace: 'default' })).toMatch(
        refusalWith('is the namespace of the original'),
      );
      expect(await app.restore({ ...REFRESH, newNamespace: 'empty' })).toMatch(
        refusalWith('has no copy.* --new-namespace empty`'),
      );
      expect(await app.read()).toBe('new');
    }),
  );

  test('names the Secrets that differ and the addresses of the original, and refuses shared files', () =>
    play(async (app) => {
      const secret = (password: string) => ({
        ...addressOf('Secret', 'login'),
        stringData: { password, host: 'db.default.svc' },
      });
      const [main] = containersOf();
      const volumeMounts = [...main!.volumeMounts, { name: 'files', mountPath: '/files' }];
      const pod = {
        containers: [{ ...main, volumeMounts, envFrom: [{ secretRef: { name: 'login' } }] }],
        volumes: [{ name: 'files', nfs: { server: 'nas', path: '/files' } }],
      };
      await app.site.create(secret('production'));
      await app.start({ pod });
      await app.backUp();
      await startStaging(app, { pod }, secret('staging'));
      expect(await app.restore(REFRESH)).toMatch(refusalWith('nfs volume files'));
      expect(await read(app)).toBe('staging');
      const outcome = await app.restore({ ...REFRESH, mayReachOriginal: true });
      expect(outcome).toMatch(/^ok: .*Secret staging\/login contains the original's address/);
      expect(outcome).toContain('Secret login of the copy differs');
    }));

  test('names a Secret of the original that the copy does not have', () =>
    play(async (app) => {
      const [main] = containersOf();
      await app.site.create({ ...addressOf('Secret', 'login'), stringData: { password: 'x' } });
      await app.start({
        pod: { containers: [{ ...main, envFrom: [{ secretRef: { name: 'login' } }] }] },
      });
      await app.backUp();
      await startStaging(app, {});
      expect(await app.restore(REFRESH)).toContain("the copy lacks the original's Secret login");
    }));

  test(
    'deletes the replaced data of earlier ones after seven days, but only if it succeeds',
    withStaging(async (app) => {
      const backdate = (name: string, days: number) => {
        const date = new Date(Date.now() - days * 24 * 3600 * 1000).toISOString();
        const earlier = date.replaceAll(/[-:]/g, '') + name.slice(name.indexOf('-'));
        renameSync(join(app.location, name), join(app.location, earlier));
        return earlier;
      };
      for (const keepPrevious of [true, false, false])
        await app.restore({ ...REFRESH, keepPrevious });
      const [kept, old, recent] = replacedData(app).map((one, at) => backdate(one, [9, 8, 6][at]!));
      expect(await app.restore(REFRESH, forbid(/^PATCH .*unpacking/))).toMatch(/^refused/);
      expect(replacedData(app)).toContain(old);
      expect(await app.restore(REFRESH)).toMatch(/^ok/);
      expect(replacedData(app).slice(0, 2)).toEqual([kept, recent]);
    }),
  );

  test(
    'leaves replaced data that counts for no decision about the original',
    withStaging(async (app) => {
      await app.restore(REFRESH);
      const all = await listBackups((await openLocation(app.location, {})).place);
      expect(selectForAgeCheck(all, {}, { nowMs: Date.now() + 3_600_000 }).scopes).toEqual([
        'default.db',
      ]);
      await app.remove(app.set, CLAIM);
      expect(await app.restore({ set: undefined })).not.toMatch(/^refused|staging/);
      expect(await app.read()).toBe('old');
    }),
  );

  test('recreates the missing workload of an isolated copy as an isolated one', () =>
    play(async (app) => {
      const [main] = containersOf();
      await app.start({
        pod: { containers: [{ ...main, ports: [{ containerPort: 1, hostPort: 1 }] }] },
      });
      await app.backUp();
      await app.restore({ ...COPY, isolated: true, mayReachOriginal: true });
      const policies = await app.site.list('networking.k8s.io/v1', 'NetworkPolicy');
      await app.remove(inStaging(app.set));
      expect(await app.restore(REFRESH)).toMatch(/^ok: .*stays isolated/);
      expect(app.images('staging')).toBe('db:1');
      expect(JSON.stringify(await app.site.get(inStaging(app.set)))).not.toContain('"hostPort"');
      expect(await app.site.list('networking.k8s.io/v1', 'NetworkPolicy')).toEqual(policies);
    }));
});

test.skipIf(!hasGnuTar)(
  'a copy of Cassandra that could reach its original is refreshed only on request',
  withStaging(async (app) => {
    const type = { apiVersion: 'databases.ordinal.dev/v1alpha1', kind: 'Cassandra' };
    const ownerReferences = [{ ...type, name: 'ring', uid: 'ring', controller: true }];
    await app.site.patch(inStaging(app.set), { metadata: { ownerReferences } });
    const pod = await app.site.get(inStaging(addressOf('Pod', 'db-0')));
    expect(await app.restore(REFRESH)).toMatch(refusalWith('--in-place --may-reach-original`'));
    expect(await app.site.get(inStaging(addressOf('Pod', 'db-0')))).toEqual(pod);
    expect(await read(app)).toBe('staging');
    expect(await app.restore({ ...REFRESH, mayReachOriginal: true })).toMatch(/^ok/);
    expect(await read(app)).toBe('old');
  }),
);

const PATRONI = { pod: { containers: containersOf('patroni:4') } };
const recordOf = (name: string, annotations: object) => ({
  ...addressOf('ConfigMap', name),
  metadata: { namespace: 'default', name, labels: { app: 'db' }, annotations },
});

describe.skipIf(!hasGnuTar)('a copy of Patroni', () => {
  test("with fewer members gets the leader's data, and none of the original's addresses", () =>
    play(async (app) => {
      await app.start({ ...PATRONI, spec: { replicas: 3 } });
      await app.site.create(recordOf('db-config', { config: 'production', initialize: '1' }));
      await app.site.create(recordOf('db-sync', { leader: 'db-2', sync_standby: 'db-1' }));
      await app.site.create(recordOf('db-failsafe', { 'db-2': 'http://10.0.0.2:8008/patroni' }));
      writeFileSync(`${await tableOf(app, 'data-db-2', 'default')}-of-leader`, '');
      await app.backUp({ set: 'namespace/default' });
      await startStaging(app, PATRONI, recordOf('db-config', { config: 'own', initialize: '2' }));
      expect(await app.restore(REFRESH)).toMatch(/^ok/);
      expect(readdirSync(await app.site.directoryOf('staging', 'data-db-0'))).toContain(
        'table-of-leader',
      );
      const records = (await app.site.list('v1', 'ConfigMap')).filter(
        ({ metadata }) => metadata.namespace === 'staging' && metadata.labels?.['app'],
      );
      expect(records.map(({ metadata }) => metadata.annotations)).toEqual([
        { config: 'own' },
        { leader: 'db-0' },
      ]);
    }));

  test('whose state is not in ConfigMaps is refreshed only while it is stopped', () =>
    play(async (app) => {
      await app.start(PATRONI);
      await app.backUp();
      await startStaging(app, PATRONI);
      expect(await app.restore(REFRESH)).toMatch(refusalWith('-n staging --replicas=0'));
      expect(await read(app)).toBe('staging');
      await app.site.patch(inStaging(app.set), { spec: { replicas: 0 } });
      await app.settle();
      expect([await app.restore(REFRESH), await read(app)]).toEqual([
        expect.stringMatching(/^ok/),
        'old',
      ]);
    }));

  test('whose state is in Endpoints is told to keep its own configuration', () =>
    play(async (app) => {
      await app.start(PATRONI);
      await app.backUp();
      const record = recordOf('db-config', { config: 'own', initialize: '2' });
      await startStaging(app, PATRONI, { ...record, kind: 'Endpoints' });
      expect(await app.restore(REFRESH)).toMatch(
        refusalWith(
          'delete endpoints .*name!=db-config.*patch endpoints/db-config .*"initialize":null',
        ),
      );
    }));

  test('beside the original is refused, also if the backup lacks the records', () =>
    play(async (app) => {
      await app.start();
      await app.site.create(recordOf('db-leader', { leader: 'db-0' }));
      await app.backUp();
      expect(await app.restore({ newName: 'old' })).toMatch(
        refusalWith('ConfigMap db-leader.*--new-namespace default-old --isolated'),
      );
      expect(await app.site.list('v1', CLAIM.kind)).toHaveLength(1);
      expect(await app.restore({ newName: 'old', mayReachOriginal: true })).toMatch(/^ok/);
    }));
});

describe.skipIf(!hasGnuTar)('a copy that is restored again without --in-place', () => {
  test(
    'is refused on PVCs with other data, and the refusal has the command of the refresh',
    withStaging(async (app) => {
      expect(await app.restore(COPY)).toMatch(COMMAND);
      expect(await app.restore({ ...COPY, set: undefined })).toMatch(COMMAND);
    }),
  );

  test('creates no workload on the data that an earlier one has used, but a refresh does', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await app.restore(COPY);
      for (let round = 0; round < 2; round++) {
        writeFileSync(await tableOf(app), 'staging');
        await app.remove(inStaging(app.set));
        expect(await app.restore(COPY)).toMatch(refusalWith(COMMAND.source));
        const preview = await app.run(async ({ cluster, work }) => {
          const { objects } = await previewRestore(cluster, {
            from: app.location,
            ...COPY,
            ...work,
          });
          expect(objects.map(({ action }) => action)).toContain('conflict');
        });
        expect([preview, app.images('staging')]).toEqual([expect.stringMatching(/^ok/), '']);
        expect(await app.restore(REFRESH)).toMatch(/^ok/);
        expect([await read(app), app.images('staging')]).toEqual(['old', 'db:1']);
      }
    }));

  test('is finished if its workload was refused, and gets a missing object back', () =>
    play(async (app) => {
      const service = {
        ...addressOf('Service', 'db'),
        spec: { selector: { app: 'db' }, clusterIP: 'None' },
      };
      await app.site.create(service);
      await app.start();
      await app.backUp();
      expect(await app.restore(COPY, forbid(/^POST \S*statefulsets/))).toMatch(/^refused/);
      expect([await app.restore(COPY), app.images('staging')]).toEqual([
        expect.stringMatching(/^ok/),
        'db:1',
      ]);
      await app.remove(inStaging(service));
      expect(await app.restore(COPY)).toMatch(/^ok/);
      expect(await app.site.get(inStaging(service))).toBeDefined();
    }));

  test('under a new name gets the deletion of its PVCs as advice, unless it is no copy', () =>
    play(async (app) => {
      await app.start();
      await app.site.create({ ...setOf(), ...addressOf('StatefulSet', 'other', 'apps/v1') });
      await app.settle();
      await app.backUp();
      await app.restore({ newName: 'old' });
      await app.remove(addressOf('StatefulSet', 'old', 'apps/v1'));
      expect(await app.restore({ newName: 'old' })).toMatch(
        refusalWith('`kubectl delete pvc data-old-0 -n default'),
      );
      expect(await app.restore({ newName: 'other' })).toMatch(/^refused: [^`]*another name$/);
    }));
});
