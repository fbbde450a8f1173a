// A restore knows whose data it replaces. Production is `default/db`.
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { type Warning, warningLine } from '../../../src/core/base/pure/warning.ts';
import { operationContextOf } from '../../../src/core/volume-copy/operation-context.ts';
import { sha256 } from '../../../src/tools/backup/format/backup-format.ts';
import { abortRestores } from '../../../src/tools/backup/restore/abort-restore.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { finishAsPrinted, Place, runPrinted } from './place.ts';
import {
  addressOf,
  CLAIM,
  CLAIM_SPEC,
  containersOf,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  setOf,
  SmallApplication,
  type Faults,
  type SetShape,
} from './small-application.ts';
import { LEASE_OVER_MS, Stage } from './stage.ts';

/** A terminal whose user gives this answer. */
function terminal(answer: boolean) {
  const questions: string[] = [];
  const confirm = async (question: string) => questions.push(question) > 0 && answer;
  return { questions, confirm };
}

const OK = /^ok/;
const IS_ORIGINAL = /^refused: [^`]*would overwrite its original[^`]*-n names the source[^`]*$/;
const KILLED: Faults = {
  interruption: { type: 'kill', step: /^after PATCH \S*claims\S* .*incomplete":"/ },
};

const withCopy = (story: (production: Place, staging: Place) => Promise<void>) => () =>
  play(async (app) => {
    const production = await new Place(app, 'default').start();
    await production.backUp('production');
    expect(await production.restore({ newNamespace: 'staging' })).toMatch(OK);
    const staging = new Place(app, 'staging');
    await staging.backUp('staging');
    await story(production, staging);
  });

async function expectOneDirection(production: Place, staging: Place): Promise<void> {
  await production.backUp('later');
  expect(await production.over(staging, terminal(false))).toContain(
    'replaces the data of StatefulSet staging/db with that of StatefulSet default/db',
  );
  expect(await staging.read()).toBe('later');
  await staging.backUp('test data');
  expect(await staging.over(production)).toMatch(IS_ORIGINAL);
  expect(await production.read()).toBe('later');
  expect(await production.originals()).toEqual([]);
}

describe.skipIf(!hasGnuTar)('a copy', () => {
  test(
    'does not overwrite its original by a slip, and no command for that is printed',
    withCopy(async (production, staging) => {
      const { app } = production;
      expect(await staging.originals()).toEqual(['default/data-db-0']);
      expect(await staging.over(production)).toMatch(IS_ORIGINAL);
      expect(await staging.over(production, terminal(false))).toMatch(refusalWith('declined'));
      expect(await staging.restore({ newNamespace: 'default' })).toMatch(
        /^refused: [^`]*-n names the source[^`]*$/,
      );
      const options = { from: app.location, set: 'sts/db', inPlace: true, newNamespace: 'default' };
      expect(
        await app.run(({ cluster }) =>
          previewRestore({ ...cluster, namespace: 'staging' }, options),
        ),
      ).toMatch(IS_ORIGINAL);
      expect(await production.read()).toBe('production');
    }),
  );

  test(
    'is promoted on request, which can be undone, and each leaves one direction',
    withCopy(async (production, staging) => {
      expect(await staging.over(production, terminal(true))).toMatch(OK);
      const { undo } = staging;
      expect(await production.read()).toBe('staging');
      expect(readFileSync(join(undo[1]!, 'backup.yaml'), 'utf8')).not.toContain('isOfCopy');
      await expectOneDirection(production, staging);
      expect(await runPrinted(production.app, undo, terminal(false))).toMatch(OK);
      expect(await production.read()).toBe('production');
      await expectOneDirection(production, staging);
    }),
  );

  test(
    'whose promotion is killed is finished with the printed command',
    withCopy(async (production, staging) => {
      expect(await staging.over(production, { allowDataLoss: true }, KILLED)).toBe('killed');
      expect(await finishAsPrinted(production)).toMatch(OK);
      expect([await production.read(), await production.originals()]).toEqual(['staging', []]);
    }),
  );

  test(
    'stays one after the undo of a refresh, and after its recovery',
    withCopy(async (production, staging) => {
      expect(await production.over(staging)).toMatch(OK);
      expect(await runPrinted(staging.app, production.undo, terminal(false))).toMatch(OK);
      expect(await staging.originals()).toEqual(['default/data-db-0']);
      expect(await staging.restore({ inPlace: true })).toMatch(OK);
      expect(await staging.originals()).toEqual(['default/data-db-0']);
      const inStaging = ({ metadata, ...rest }: KubernetesObject) => ({
        ...rest,
        metadata: { ...metadata, namespace: 'staging' },
      });
      await staging.app.remove(inStaging(setOf()), inStaging(CLAIM));
      expect(await staging.restore({})).toMatch(OK);
      expect(await staging.originals()).toEqual(['default/data-db-0']);
      await expectOneDirection(production, staging);
    }),
  );

  test('without a record is asked about in a terminal, and an undo takes the record back', () =>
    play(async (app) => {
      const production = await new Place(app, 'default').start();
      const staging = await new Place(app, 'staging').start();
      await production.backUp('production');
      await staging.backUp('staging');
      const user = terminal(false);
      expect(await staging.over(production, user)).toMatch(refusalWith('declined'));
      expect(user.questions).toEqual([
        'Restore although StatefulSet default/db is not recorded as a copy?',
      ]);
      expect(await staging.over(production)).toMatch(OK);
      expect(await runPrinted(app, staging.undo, user)).toMatch(OK);
      expect([await production.read(), await production.originals()]).toEqual(['production', []]);
      expect(await production.over(staging)).toMatch(OK);
      // The last backup of staging is from before it became a copy.
      expect(await staging.over(production)).toMatch(IS_ORIGINAL);
      await expectOneDirection(production, staging);
    }));

  test('whose PVCs cannot be marked as used after a failure says so', () =>
    play(async (app) => {
      const production = await new Place(app, 'default').start();
      await production.backUp('production');
      const warnings: string[] = [];
      const options = {
        from: app.location,
        newNamespace: 'staging',
        warn: (...warning: Warning) => void warnings.push(warningLine(...warning)),
      };
      await app.run(
        ({ cluster, work }) => restore(cluster, { ...work, ...options }),
        forbid(/started-uid/),
      );
      expect(warnings).toContainEqual(expect.stringContaining('could not be marked as used'));
    }));
});

describe.skipIf(!hasGnuTar)('a set with another name', () => {
  test('is refreshed in another namespace, finished after a kill, and undone', () =>
    play(async (app) => {
      const production = await new Place(app, 'default').start();
      const staging = await new Place(app, 'staging', 'other').start({
        kind: 'OrdinalSet',
        pod: { containers: containersOf('db:2') },
      });
      await production.backUp('production');
      await staging.write('staging');
      expect(await production.over(staging)).toMatch(OK);
      expect([await staging.read(), app.images('staging')]).toEqual(['production', 'db:2']);
      expect(await runPrinted(app, production.undo)).toMatch(OK);
      expect([await staging.read(), await staging.originals()]).toEqual(['staging', []]);
      expect(await production.over(staging, {}, KILLED)).toBe('killed');
      expect(await finishAsPrinted(staging)).toMatch(OK);
      expect([await staging.read(), await staging.originals()]).toEqual([
        'production',
        ['default/data-db-0'],
      ]);
      expect(await app.site.list('v1', CLAIM.kind)).toHaveLength(2);
    }));

  test('beside the original is refreshed only if it is a recorded copy', () =>
    play(async (app) => {
      const production = await new Place(app, 'default').start();
      const labels = { app: 'other' };
      const template = { metadata: { labels }, spec: { containers: containersOf() } };
      const neighbour = await new Place(app, 'default', 'other').start({
        spec: { selector: { matchLabels: labels }, template },
      });
      await neighbour.write('neighbour');
      await production.backUp('first');
      expect(await production.over(neighbour, { allowDataLoss: true })).toMatch(
        refusalWith('not recorded as a copy'),
      );
      expect(await neighbour.read()).toBe('neighbour');
      const copy = new Place(app, 'default', 'copy');
      expect(await production.restore({ newName: 'copy' })).toMatch(OK);
      await app.backUp({ set: 'namespace/default' });
      await production.backUp('second');
      expect(await production.restore({ newName: 'copy', inPlace: true })).toMatch(OK);
      expect(await copy.read()).toBe('second');
      expect(await copy.over(production)).toMatch(IS_ORIGINAL);
    }));

  const WAL = { metadata: { name: 'wal' }, spec: CLAIM_SPEC };
  const running = (image: string) => ({ pod: { containers: containersOf(image) } });
  test.for<[string, SetShape, SetShape]>([
    [
      'claim templates .* do not match',
      {},
      { spec: { volumeClaimTemplates: [...setOf().spec.volumeClaimTemplates, WAL] } },
    ],
    ['Patroni .* holds the names', running('patroni:4'), running('patroni:4')],
    ['MongoDB .* holds the names', running('mongo:8'), {}],
    ['Cassandra .* holds the names', {}, running('cassandra:5')],
  ])('is refused before anything stops: %s', ([reason, ofProduction, ofStaging]) =>
    play(async (app) => {
      const production = await new Place(app, 'default').start(ofProduction);
      const staging = await new Place(app, 'staging', 'other').start(ofStaging);
      await production.backUp('production');
      expect(await production.over(staging, {}, forbid(/^(POST|PATCH|DELETE)/))).toMatch(
        refusalWith(reason),
      );
    }),
  );
});

describe.skipIf(!hasGnuTar)('a refresh that a version without records of copies has begun', () => {
  /** Leaves the member stopped, with the record as that version has written it. */
  const begunUntil = (step: RegExp, story: (staging: Place) => Promise<void>) => () =>
    play(async (app) => {
      const production = await new Place(app, 'default').start();
      const staging = await new Place(app, 'staging').start();
      await production.backUp('production');
      await staging.write('staging');
      expect(await production.over(staging, {}, { interruption: { type: 'kill', step } })).toBe(
        'killed',
      );
      expect(await staging.originals()).toEqual([]);
      const name = readdirSync(app.location).find((one) => one.endsWith('default.db'));
      const record = `{"source":"${app.location}/${name}","set":"sts/db","flags":["--in-place"],"original":"default"}`;
      const metadata = {
        namespace: 'staging',
        name: 'db-0',
        annotations: { 'ordinal.dev/restore-record': record },
      };
      await app.site.patch({ apiVersion: 'v1', kind: 'Pod', metadata }, { metadata });
      await story(staging);
      expect(app.images('staging')).toBe('db:1');
    });

  test(
    'is finished without a question, and the copy gets its record',
    begunUntil(/^after PATCH \S*claims\S* .*incomplete":"/, async (staging) => {
      expect(await finishAsPrinted(staging, terminal(false))).toMatch(OK);
      expect([await staging.read(), await staging.originals()]).toEqual([
        'production',
        ['default/data-db-0'],
      ]);
    }),
  );

  test(
    'is aborted',
    begunUntil(/^after PATCH .*unpacking/, async (staging) => {
      const { app, namespace } = staging;
      await app.stage.time.pass(LEASE_OVER_MS);
      const aborting = app.run(({ cluster, work }) =>
        abortRestores({ ...cluster, namespace }, 'sts/db', operationContextOf(work)),
      );
      expect(await aborting).toMatch(OK);
      expect([await staging.read(), await staging.originals()]).toEqual(['staging', []]);
    }),
  );
});

/** Production and staging have the same names in two clusters, and share a location. */
const inTwoClusters = (story: (production: Place, staging: Place) => Promise<void>) => async () => {
  const stage = new Stage(1, { isScripted: true });
  const first = new SmallApplication(stage, await stage.startSite('source', 1));
  const second = new SmallApplication(stage, await stage.startSite('target', 2));
  const { violation, trace } = await stage.play(async () => {
    const production = await new Place(first, 'default').start();
    await production.backUp('production');
    await story(production, new Place(second, 'default'));
  });
  expect(violation?.message, trace.join('\n')).toBeUndefined();
};

describe.skipIf(!hasGnuTar)('in another cluster', () => {
  test(
    "a copy with the original's names takes the original's backup, and cannot overwrite it",
    inTwoClusters(async (production, staging) => {
      expect(await staging.restore({ newNamespace: 'default' })).toMatch(OK);
      await production.backUp('later');
      await staging.backUp('staging');
      expect(await staging.over(staging, terminal(false))).toMatch(
        /^ok: .*with that of StatefulSet default\/db of another cluster/,
      );
      expect(await staging.read()).toBe('later');
      expect(await production.over(production)).toMatch(IS_ORIGINAL);
      expect(await runPrinted(production.app, staging.undo)).toMatch(IS_ORIGINAL);
      expect(await runPrinted(staging.app, staging.undo)).toMatch(OK);
      expect([await production.read(), await staging.read()]).toEqual(['later', 'staging']);
    }),
  );

  test(
    'a wrong context does not overwrite production, although staging has no record yet',
    inTwoClusters(async (production, staging) => {
      await staging.start();
      await production.backUp('production');
      await staging.backUp('staging');
      expect(await production.over(production)).toMatch(refusalWith("this cluster's own backups"));
      expect(await staging.over(staging, { allowDataLoss: true })).toMatch(OK);
      expect(await staging.over(staging)).toMatch(OK);
      expect([await production.read(), await staging.read()]).toEqual(['production', 'production']);
    }),
  );

  test(
    'plain --in-place is a recovery, and the refresh that it names keeps the configuration',
    inTwoClusters(async (production, staging) => {
      const record = (config: string) => ({
        ...addressOf('ConfigMap', 'db-config'),
        metadata: {
          namespace: 'default',
          name: 'db-config',
          labels: { app: 'db' },
          annotations: { config },
        },
      });
      await staging.start();
      const outcome = await staging.restore({ inPlace: true });
      expect([await staging.read(), await staging.originals()]).toEqual(['production', []]);
      const [, ...args] = /recovers the original.*`(.*)`/.exec(outcome)![1]!.split(' ');
      await staging.app.site.create(record('staging'));
      expect(await runPrinted(staging.app, args)).toMatch(OK);
      expect((await staging.app.site.get(record('')))?.metadata.annotations).toEqual({
        config: 'staging',
      });
      expect(await staging.originals()).toEqual(['default/data-db-0']);
      expect(await production.read()).toBe('production');
    }),
  );

  test(
    'a refresh needs the name of the backup if two other clusters have one',
    inTwoClusters(async (production, staging) => {
      const { location } = production.app;
      await staging.start();
      const [name = ''] = readdirSync(location).filter((one) => one.endsWith('default.db'));
      const third = join(location, name.replace(/^\d{4}/, '2020'));
      cpSync(join(location, name), third, { recursive: true });
      const before = readFileSync(join(third, 'backup.yaml'), 'utf8');
      const after = before.replace(/system: \S+/, 'system: third');
      writeFileSync(join(third, 'backup.yaml'), after);
      const sums = join(third, 'SHA256SUMS');
      writeFileSync(sums, readFileSync(sums, 'utf8').replace(sha256(before), sha256(after)));
      expect(await staging.over(staging)).toMatch(refusalWith('backups of 2 other clusters'));
      expect(await staging.over(staging, { from: join(location, name) })).toMatch(OK);
    }),
  );
});

test.skipIf(!hasGnuTar).for([
  ['postgres:17', 'primary_conninfo', '/var/lib/postgresql/data'],
  ['mariadb:11', 'MASTER_HOST', '/var/lib/mysql'],
] as const)(
  'a copy of %s with replicas is warned of until it is cut off',
  ([image, setting, mountPath]) =>
    play(async (app) => {
      const production = await new Place(app, 'default').start({
        spec: { replicas: 2 },
        pod: { containers: containersOf(image, { mountPath }) },
      });
      await production.backUp('production');
      expect(
        await production.restore({
          newNamespace: 'isolated',
          isolated: true,
          mayReachOriginal: true,
        }),
      ).not.toContain(setting);
      expect(await production.restore({ newNamespace: 'staging' })).toContain(setting);
      const outcome = await production.over(new Place(app, 'staging'));
      const [, command = '', policy = ''] =
        /refresh the copy with `ordinal (.*?)`: (\{.*\})/.exec(outcome) ?? [];
      await app.site.create(JSON.parse(policy) as object);
      expect(await runPrinted(app, command.split(' '))).toMatch(new RegExp(`^ok(?!.*${setting})`));
    }),
);
