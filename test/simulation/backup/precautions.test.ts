// Shows each precaution of a restore at work. Production is `default/db`, and nothing is restored.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { notInstalled, skipFor } from '../../../src/cluster/node/runtime/skip-reasons.fixture.ts';
import { isSet } from '../../../src/core/api/ordinal/any-set.ts';
import { dataRecordAnnotations } from '../../../src/core/api/ordinal/data-records.ts';
import { operationContextOf } from '../../../src/core/volume-copy/operation-context.ts';
import { decideRestore } from '../../../src/tools/backup/restore/plan/decide-restore.ts';
import { requestOf } from '../../../src/tools/backup/restore/plan/restore-request.ts';
import { takePrecautions } from '../../../src/tools/backup/restore/precautions/take-precautions.ts';
import {
  fitToTarget,
  openSource,
  type PreparedRestore,
} from '../../../src/tools/backup/restore/prepare/prepare-restore.ts';
import { readFacts } from '../../../src/tools/backup/restore/read-facts.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { stepsFor } from '../../../src/tools/databases/databases.ts';
import { manifestsOf } from '../../sound/sound-sets.ts';
import { at } from '../../support/source-files.ts';
import { Place } from './place.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  hasGnuTar,
  play,
  refusalWith,
  SmallApplication,
  type SetShape,
} from './small-application.ts';

interface Row {
  readonly title: string;
  readonly production?: SetShape;
  /** A set in the namespace `staging`, which is not recorded as a copy. */
  readonly staging?: SetShape & { readonly name?: string };
  readonly beforeBackup?: (app: SmallApplication) => Promise<unknown>;
  readonly afterBackup?: (app: SmallApplication) => Promise<unknown>;
  readonly isInOtherCluster?: boolean;
  /** The value of `-n`. */
  readonly namespace?: string;
  readonly options: Partial<RestoreOptions>;
  /** Replaces what the earlier steps of the restore have found. */
  readonly prepared?: Partial<PreparedRestore>;
  /** Pod fields that a later Kubernetes has put into the backup. */
  readonly laterFields?: object;
  readonly outcome: RegExp;
}

const IN_PLACE = { inPlace: true };
const COPY = { newNamespace: 'staging' };
const REFRESH = { ...COPY, ...IN_PLACE };

const reportOf = (pattern: string) => new RegExp(`^ok: .*${pattern}`, 's');

const running = (image: string, mountPath = '/data') => ({
  pod: { containers: containersOf(image, { mountPath }) },
});
const withTwoMembers = (shape: SetShape) => ({ ...shape, spec: { replicas: 2 } });

const ON_SHARE = {
  pod: {
    containers: [
      ...containersOf(),
      { name: 'web', image: 'web:1', volumeMounts: [{ name: 'uploads', mountPath: '/uploads' }] },
    ],
    volumes: [{ name: 'uploads', nfs: { server: 'files', path: '/uploads' } }],
  },
};
const WITH_ADDRESS = {
  pod: { containers: [{ ...containersOf()[0], args: ['--peer=db.default.svc'] }] },
};

async function operate({ site, set }: SmallApplication): Promise<void> {
  const { apiVersion, kind, metadata } = await site.create(addressOf('ConfigMap', 'owner'));
  const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true };
  const annotations = dataRecordAnnotations({});
  await site.patch(set, { metadata: { annotations, ownerReferences: [owner] } });
}

async function releaseVolume(app: SmallApplication): Promise<void> {
  const [volume] = await app.site.list('v1', 'PersistentVolume');
  await app.site.patch(volume!, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  await app.remove(app.set, CLAIM);
}

/** In the order of the product's list. */
const ROWS: readonly Row[] = [
  {
    title: 'data that holds the name of its set does not go to a set with another name',
    production: running('mongo:8', '/data/db'),
    staging: { name: 'other' },
    options: { ...REFRESH, newName: 'other' },
    outcome: refusalWith('MongoDB .* holds the names'),
  },
  {
    title: 'a refresh says whose data replaces whose',
    staging: {},
    options: REFRESH,
    outcome: reportOf('data of StatefulSet staging/db with that of StatefulSet default/db'),
  },
  {
    title: 'a copy does not overwrite its original',
    beforeBackup: async (app) => {
      const production = new Place(app, 'default');
      await production.backUp('production');
      await production.restore(COPY);
      await new Place(app, 'staging').backUp('staging');
    },
    namespace: 'staging',
    options: { ...IN_PLACE, newNamespace: 'default' },
    outcome: refusalWith('is a copy, and would overwrite its original, StatefulSet default/db'),
  },
  {
    title: 'a recovery in another cluster names the command for a refresh',
    isInOtherCluster: true,
    options: IN_PLACE,
    outcome: reportOf('this restore recovers the original; to refresh a copy'),
  },
  {
    title: "the only member of an operator's database is restored with its records",
    afterBackup: operate,
    options: { ordinal: 0 },
    outcome: reportOf('only member of its database, so it is restored as with --in-place'),
  },
  {
    title: 'a backup with much less data than an earlier one is asked about',
    options: { ...IN_PLACE, confirm: async (question) => !question.includes('much more data') },
    prepared: { isSmaller: true },
    outcome: refusalWith('declined'),
  },
  {
    title: 'a PVC that its set no longer mounts is not restored',
    afterBackup: (app) =>
      app.edit({ template: { spec: { containers: [{ name: 'main', image: 'db:1' }] } } }),
    options: {},
    outcome: refusalWith('no longer uses PVC data-db-0'),
  },
  {
    title: 'an isolated copy does not cut off another application',
    staging: { name: 'other' },
    options: { ...COPY, isolated: true },
    outcome: refusalWith('would also cut off StatefulSet staging/other'),
  },
  {
    title: "a new copy may not write to the original's share",
    production: ON_SHARE,
    options: COPY,
    outcome: refusalWith("the copy could change or delete the original's files"),
  },
  {
    title: "a copy of Patroni may not share the original's coordination records",
    production: running('patroni:4'),
    options: { newName: 'copy' },
    outcome: refusalWith("would share the original's coordination records"),
  },
  {
    title: "a copy whose data holds the addresses of the original's members is refused",
    production: withTwoMembers(running('cassandra:5', '/var/lib/cassandra')),
    options: COPY,
    outcome: refusalWith('could join the original and damage it'),
  },
  {
    title: "a new object with the original's address is warned of",
    production: WITH_ADDRESS,
    options: { newName: 'copy' },
    outcome: reportOf("contains the original's address db.default.svc"),
  },
  {
    title: 'a copy of Patroni whose state cannot be reset is not refreshed',
    production: running('patroni:4'),
    staging: running('patroni:4'),
    options: REFRESH,
    outcome: refusalWith('Patroni has no state in its ConfigMaps'),
  },
  {
    title: "an existing copy that writes to the original's share is not refreshed",
    production: ON_SHARE,
    staging: ON_SHARE,
    options: REFRESH,
    outcome: refusalWith("with the original's data, the copy could change or delete"),
  },
  {
    title: "replicas that may connect to the original's primary are warned of",
    production: withTwoMembers(running('postgres:17', '/var/lib/postgresql/data')),
    options: COPY,
    outcome: reportOf('may connect to the primary of the original'),
  },
  {
    title: 'a primary is not restored without the set of its replicas',
    production: running('postgres:17', '/var/lib/postgresql/data'),
    async afterBackup({ site }) {
      const [service, , , replicas] = manifestsOf('pg-read-set');
      await site.create({ ...service, ...addressOf('Service', 'db') });
      await site.create({ ...replicas, ...addressOf('StatefulSet', 'read', 'apps/v1') });
    },
    options: IN_PLACE,
    outcome: refusalWith('would keep their newer data'),
  },
  {
    title: 'an autoscaler of the set is reported',
    afterBackup: ({ site, set: { apiVersion, kind } }) =>
      site.create({
        ...addressOf('HorizontalPodAutoscaler', 'db', 'autoscaling/v2'),
        spec: { maxReplicas: 3, scaleTargetRef: { apiVersion, kind, name: 'db' } },
      }),
    options: IN_PLACE,
    outcome: reportOf('HorizontalPodAutoscaler db may keep running'),
  },
  {
    title: 'a set with fewer members than its backup is warned of',
    production: withTwoMembers({}),
    afterBackup: (app) => app.edit({ replicas: 1 }),
    options: IN_PLACE,
    outcome: reportOf('the backup has 2 members of StatefulSet default/db, but the set now has 1'),
  },
  {
    title: 'a higher major version does not get the data of the backup',
    afterBackup: (app) => app.edit({ template: { spec: running('db:2').pod } }),
    options: IN_PLACE,
    outcome: refusalWith('StatefulSet default/db has db:2, but had db:1 in the backup'),
  },
  {
    title: 'a Redis that would ignore the restored dump is not stopped',
    production: {
      pod: { containers: [{ ...containersOf('redis:7')[0], args: ['--appendonly', 'yes'] }] },
    },
    beforeBackup: (app) => app.write('keys', 'dump.rdb'),
    options: IN_PLACE,
    outcome: refusalWith('would start empty.*CONFIG SET appendonly yes'),
  },
  {
    title: 'a Galera cluster that would not start again is not stopped',
    production: withTwoMembers(running('bitnami/mariadb-galera:11.4', '/bitnami/mariadb')),
    options: IN_PLACE,
    outcome: refusalWith('none in the backup is safe to bootstrap'),
  },
  {
    title: 'the objects whose addresses change are named',
    production: { pod: { containers: [{ ...containersOf()[0], args: ['queue.default.svc'] }] } },
    options: COPY,
    outcome: reportOf('in these objects: StatefulSet db. Certificates'),
  },
  {
    title: 'a PVC that returns without its data source is warned of',
    production: { isShared: true },
    beforeBackup: ({ site }) => {
      const applied = JSON.stringify({ spec: { dataSource: { name: 'seed' } } });
      const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': applied };
      return site.patch(CLAIM, { metadata: { annotations } });
    },
    afterBackup: (app) => app.remove(app.set, CLAIM),
    options: {},
    outcome: reportOf('PVC default/data-db-0 is restored without spec.dataSource'),
  },
  {
    title: 'a Released volume that may have newer data is warned of',
    afterBackup: releaseVolume,
    options: {},
    outcome: reportOf('is Released, and still has the data of PVC default/data-db-0'),
  },
  {
    title: 'a database that is outside its PVC is not stopped',
    production: running('postgres:17'),
    options: IN_PLACE,
    outcome: refusalWith('db-0 loses its data.*--allow-data-loss'),
  },
  {
    title: "a copy with the cluster IP of one of the original's Services is refused",
    production: { pod: { containers: [{ ...containersOf()[0], args: ['--queue=10.96.0.77'] }] } },
    beforeBackup: ({ site }) =>
      site.create({
        ...addressOf('Service', 'queue'),
        spec: { clusterIP: '10.96.0.77', ports: [{ port: 1 }] },
      }),
    options: COPY,
    outcome: refusalWith('contains the cluster IP of Service default/queue'),
  },
  {
    title: 'a pod field that the cluster would drop is a loss',
    laterFields: { podNetwork: 'Isolated' },
    options: COPY,
    outcome: refusalWith('would lose spec.template.spec.podNetwork'),
  },
];

/** Takes the steps of a restore up to its precautions, and returns only what those report. */
function outcomeOf(app: SmallApplication, row: Omit<Row, 'title' | 'outcome'>): Promise<string> {
  return app.run(async ({ cluster: given, work: { signal, warn } }) => {
    const cluster = { ...given, namespace: row.namespace ?? given.namespace };
    const options = { from: app.location, set: 'sts/db', signal, warn: () => {}, ...row.options };
    const request = requestOf(options);
    const source = await openSource(cluster, request, options);
    const decision = decideRestore(request, await readFacts(cluster.client, request, source));
    const quiet = operationContextOf(options);
    const prepared = await fitToTarget(cluster, { source, decision, options }, quiet);
    for (const set of prepared.parts.flatMap(({ objects }) => objects).filter(isSet))
      Object.assign(set.spec!.template.spec!, row.laterFields);
    await takePrecautions(cluster, { ...prepared, ...row.prepared }, { ...quiet, warn });
  });
}

const WITH_TAR = skipFor(hasGnuTar ? undefined : notInstalled(['tar']));

test.for(ROWS.map((row) => [row.title, row] as const))('%s', WITH_TAR, ([, row]) =>
  play(async (app) => {
    await app.start(row.production);
    await row.beforeBackup?.(app);
    await app.backUp();
    if (row.staging) await new Place(app, 'staging', row.staging.name).start(row.staging);
    await row.afterBackup?.(app);
    const { stage } = app;
    const target = row.isInOtherCluster
      ? new SmallApplication(stage, await stage.startSite('target', 2))
      : app;
    expect(await outcomeOf(target, row)).toMatch(row.outcome);
  }),
);

test('a sound set passes them all in silence', WITH_TAR, () =>
  play(async (app) => {
    await app.start();
    await app.backUp();
    for (const options of [{}, IN_PLACE, COPY])
      expect(await outcomeOf(app, { options })).toBe('ok: ');
  }),
);

test('the table has a row for each precaution', () => {
  // The product does not export its list.
  const path = at('src/tools/backup/restore/precautions/take-precautions.ts');
  const [, list = ''] = /Precaution\[\] = \[([^\]]*)\]/.exec(readFileSync(path, 'utf8')) ?? [];
  // `restoredDatabases` stands for the step of each database.
  const general = list.match(/^ *(?!restoredDatabases)\b\w+,$/gm) ?? [];
  expect([...general, ...stepsFor('beforeRestore')]).toHaveLength(ROWS.length);
});
