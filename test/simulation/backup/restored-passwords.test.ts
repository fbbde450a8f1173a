// After a reinstallation, a restore in place gives the Secret the password of the restored data,
// and never loses the present one.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { describe, expect, test } from 'vitest';
import type { Secret } from '../../../src/core/api/generated/types.ts';
import { controllerReference, nameOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { operationContextOf } from '../../../src/core/volume-copy/operation-context.ts';
import { abortRestores } from '../../../src/tools/backup/restore/abort-restore.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  forbid,
  hasGnuTar,
  onceAt,
  play,
  setOf,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const SECRET = addressOf('Secret', 'db');
const env = [
  { name: 'POSTGRES_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
  { name: 'PGDATA', value: '/data' },
];
const POSTGRES = { pod: { containers: [{ ...containersOf('postgres:17')[0], env }] } };
const IN_PLACE = { inPlace: true };
const STAYS = /^ok: .*Secret db has changed since the backup and stays/s;
const WRITING = /^before PATCH \S*secrets\/db /;
const WRITTEN = /^after PATCH \S*secrets\/db /;
const killedAt = (step: RegExp): Faults => ({ interruption: { type: 'kill', step } });

async function install(app: SmallApplication, password: string, fields: object = {}) {
  await app.site.create({ ...SECRET, stringData: { password, token: password }, ...fields });
  await app.start(POSTGRES);
}

async function reinstall(app: SmallApplication, fields?: object, options?: object) {
  await install(app, 'first');
  await app.backUp(options);
  await app.remove(app.set, CLAIM, SECRET);
  await install(app, 'second', fields);
  await app.write('new');
}

/** Each Secret's name, password and token. */
async function secretsOf({ site }: SmallApplication): Promise<string[]> {
  return ((await site.list('v1', 'Secret')) as Secret[]).map((secret) => {
    const values = Object.values(secret.data ?? {}).map((value) => atob(value));
    return [nameOf(secret).replace(/-\w{8}$/, ''), ...values].join(' ');
  });
}

const rotate = ({ site }: SmallApplication, password: string) =>
  site.patch(SECRET, { stringData: { password } });
const lastBackup = ({ location }: SmallApplication) =>
  join(
    location,
    readdirSync(location).findLast((name) => /^\d/.test(name))!,
  );
const undo = (app: SmallApplication, options?: object) =>
  app.restore({ ...IN_PLACE, from: lastBackup(app), ...options });

function startClient({ site }: SmallApplication) {
  const labels = { app: 'web' };
  const containers = [{ name: 'web', image: 'web', env: env.slice(0, 1) }];
  const template = { metadata: { labels }, spec: { containers } };
  const spec = { selector: { matchLabels: labels }, template };
  return site.create({ ...addressOf('Deployment', 'web', 'apps/v1'), spec });
}

describe.skipIf(!hasGnuTar)('after a reinstallation', () => {
  test('the password returns before the database starts, and each undo swaps it', () =>
    play(async (app) => {
      await reinstall(app);
      await startClient(app);
      await app.settle();
      let running: string | undefined;
      const isUp = ({ metadata }: (typeof app.site.pods)[number]) =>
        metadata.name === 'db-0' && !metadata.deletionTimestamp;
      const watch = onceAt(WRITTEN, async () => (running = `${app.site.pods.some(isUp)}`));
      const outcome = await app.restore(IN_PLACE, watch);
      expect(outcome).toMatch(/^ok: .*restart: web-\S+ .*kubectl rollout restart deployment\/web/s);
      expect(outcome).not.toMatch(/first|second|Zmlyc3Q|c2Vjb25k|has changed since/);
      expect([running, await app.read(), await secretsOf(app)]).toEqual([
        'false',
        'old',
        ['db first second'],
      ]);
      expect(await undo(app)).toMatch(/^ok/);
      expect([await app.read(), await secretsOf(app)]).toEqual(['new', ['db second second']]);
      expect(await undo(app)).toMatch(/^ok/);
      expect([await app.read(), await secretsOf(app)]).toEqual(['old', ['db first second']]);
    }));

  test('the undo has the present password although the set was missing', () =>
    play(async (app) => {
      await reinstall(app);
      await app.remove(app.set);
      expect(await app.restore(IN_PLACE)).toMatch(/^ok/);
      expect(await secretsOf(app)).toEqual(['db first second']);
      await undo(app);
      expect(await secretsOf(app)).toEqual(['db second second']);
    }));

  test('the replaced data of an encrypted backup has no password in clear text', () =>
    play(async (app) => {
      const identity = await generateIdentity();
      const options = { identityFiles: [join(app.stage.directory, 'key')] };
      writeFileSync(options.identityFiles[0]!, identity);
      await reinstall(app, {}, { recipients: [await identityToRecipient(identity)] });
      expect(await app.restore({ ...IN_PLACE, ...options })).toMatch(/^ok/);
      const files = readdirSync(app.location, { recursive: true, withFileTypes: true });
      for (const file of files.filter((entry) => entry.isFile()))
        expect(readFileSync(join(file.parentPath, file.name), 'latin1')).not.toMatch(
          /second|c2Vjb25k/,
        );
      await undo(app, options);
      expect(await secretsOf(app)).toEqual(['db second second']);
    }));

  test.for([WRITING, WRITTEN])('a restore that is killed at %s continues, and is undone', (step) =>
    play(async (app) => {
      await reinstall(app);
      await startClient(app);
      await app.settle();
      expect(await app.restore(IN_PLACE, killedAt(step))).toBe('killed');
      expect(await app.restore(IN_PLACE)).toMatch(/^ok: .*rollout restart deployment\/web/s);
      expect(await secretsOf(app)).toContain('db first second');
      await undo(app);
      expect([await app.read(), (await secretsOf(app))[0]]).toEqual(['new', 'db second second']);
    }),
  );

  test('an unfinished restore is undone', () =>
    play(async (app) => {
      await reinstall(app);
      await app.restore(IN_PLACE, killedAt(WRITTEN));
      expect(await undo(app)).toMatch(/^ok/);
      expect([await app.read(), (await secretsOf(app))[0]]).toEqual(['new', 'db second second']);
    }));

  test('a preview and an aborted restore leave the Secret as it is', () =>
    play(async (app) => {
      await reinstall(app);
      await app
        .run(async ({ cluster, work }) => {
          const options = { from: app.location, set: 'sts/db', ...IN_PLACE, ...work };
          const { objects } = await previewRestore(cluster, options);
          const rows = objects.map(({ action, object }) => `${action} ${object.kind}`);
          expect(rows).toEqual(['overwrite PersistentVolumeClaim', 'overwrite Secret']);
        })
        .then((outcome) => expect(outcome).toMatch(/^ok/));
      expect(await app.restore(IN_PLACE, killedAt(/^after PATCH .*unpacking/))).toBe('killed');
      await app.run(({ cluster, work }) => abortRestores(cluster, 'db', operationContextOf(work)));
      expect([app.images(), await app.read(), await secretsOf(app)]).toEqual([
        'postgres:17',
        'new',
        ['db second second'],
      ]);
    }));

  test('with --discard-previous, another Secret keeps the present password', () =>
    play(async (app) => {
      await reinstall(app);
      expect(await app.restore({ ...IN_PLACE, discardPrevious: true })).toMatch(
        /is kept in Secret/,
      );
      expect(await secretsOf(app)).toEqual(['db first second', 'db-replaced second']);
    }));

  test('a password that is set during the restore is kept too', () =>
    play(async (app) => {
      await reinstall(app);
      await app.restore(
        IN_PLACE,
        onceAt(WRITING, () => rotate(app, 'third')),
      );
      expect(await secretsOf(app)).toEqual(['db first second', 'db-replaced third']);
    }));

  const READ_ONLY: Faults = {
    admit({ method, path }) {
      if (method !== 'GET' && path.includes('/secrets')) throw statusError('Forbidden', 'no');
    },
  };
  const shareWithOther = ({ site }: SmallApplication) => {
    const { spec } = setOf(POSTGRES);
    const labels = { app: 'other' };
    const template = { ...spec.template, metadata: { labels } };
    return site.create({
      ...addressOf('StatefulSet', 'other', 'apps/v1'),
      spec: { ...spec, selector: { matchLabels: labels }, template },
    });
  };
  const giveOwner = async ({ site }: SmallApplication) => {
    const owner = await site.create(addressOf('ConfigMap', 'owner'));
    await site.patch(SECRET, { metadata: { ownerReferences: [controllerReference(owner)] } });
  };
  interface Story {
    readonly since?: (app: SmallApplication) => Promise<unknown>;
    readonly options?: object;
    readonly faults?: Faults;
  }
  const UNTOUCHED: Record<string, Story> = {
    'it is immutable': { since: ({ site }) => site.patch(SECRET, { immutable: true }) },
    'a controller owns it': { since: giveOwner },
    'another database shares it': { since: shareWithOther },
    'it may not be written': { faults: READ_ONLY },
    'only the write itself is refused': { faults: forbid(/^PATCH \S*secrets/) },
    'its password can be kept nowhere': {
      options: { ...IN_PLACE, discardPrevious: true },
      faults: forbid(/^POST \S*secrets/),
    },
    'one member is restored': { options: { ordinal: 0 } },
  };
  test.for(Object.entries(UNTOUCHED))('the Secret stays if %s', ([, story]) =>
    play(async (app) => {
      await reinstall(app);
      await story.since?.(app);
      await app.settle();
      expect(await app.restore(story.options ?? IN_PLACE, story.faults)).toMatch(STAYS);
      expect([await app.read(), await secretsOf(app)]).toEqual(['old', ['db second second']]);
    }),
  );
});

describe.skipIf(!hasGnuTar)('a rotated password stays', () => {
  test('in an old Secret, also with a new PVC and in the undo', () =>
    play(async (app) => {
      await install(app, 'first');
      await app.backUp();
      await app.remove(app.set, CLAIM);
      await rotate(app, 'second');
      await app.start(POSTGRES);
      await app.write('new');
      expect(await app.restore(IN_PLACE)).toMatch(STAYS);
      await rotate(app, 'third');
      expect(await undo(app)).toMatch(STAYS);
      expect(await secretsOf(app)).toEqual(['db third first']);
    }));

  test('on an old PVC, also in a new Secret', () =>
    play(async (app) => {
      await install(app, 'first');
      await app.backUp();
      await app.remove(app.set, SECRET);
      await install(app, 'second');
      expect(await app.restore(IN_PLACE)).toMatch(STAYS);
      expect(await secretsOf(app)).toEqual(['db second second']);
    }));
});
