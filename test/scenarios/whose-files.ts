// Restores that meet files which the backup lacks: another application's on a shared volume, and
// newer ones on a Released volume. The user follows the advice, and the ledger counts the files.
import { expect } from 'vitest';
import { deleteWithClaims, TIMEOUT } from './backups.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { sized, TestSet } from './test-set.ts';

/** A printed command of ours, whose first words depend on how the tests were started. */
const OUR_COMMAND = /^ {2}(?:ordinal|npx ordinalset|node .*ordinal\.js'?) (.*)$/m;

/** Runs the indented commands that follow `heading` in the output. */
async function follow({ cluster }: TestNamespace, output: string, heading: string) {
  const [, lines = ''] = new RegExp(`${heading}\n((?: {2}.*\n)+)`).exec(output) ?? [];
  expect(lines).not.toBe('');
  for (const line of lines.trimEnd().replaceAll("'", '').split('\n')) {
    const ours = OUR_COMMAND.exec(line)?.[1];
    if (ours) await cluster.api.ordinal(ours.split(' '));
    else await cluster.api.kubectl(line.trim().split(' ').slice(1));
  }
}

export const whoseFilesScenarios: readonly Scenario[] = [
  {
    name: 'released-volume',
    withoutController: true,
    onlyInFullRun: true,
    images: ['node'],
    profiles: ['plain'],
    async run({ cluster, db, namespace, location }) {
      const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
      await db.start(1, { spec: { persistentVolumeClaimRetentionPolicy } });
      const volume = `pv/${namespace.claim('data-db-0')?.spec?.volumeName}`;
      const retain = '--patch={"spec":{"persistentVolumeReclaimPolicy":"Retain"}}';
      await namespace.kubectl('patch', volume, retain);
      await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
      await db.writeData([0]);
      const restore = async (...more: string[]) => {
        const words = ['restore', location, db.word, '-n', namespace.name, ...TIMEOUT, ...more];
        const { code, stdout, stderr } = await cluster.api.tryOrdinal(words);
        expect({ code, stderr }).toMatchObject({ code: 0 });
        return stderr + stdout;
      };
      const loseClaim = async () => {
        await deleteWithClaims(db);
        await namespace.kubectl('wait', volume, '--for=jsonpath={.status.phase}=Released');
      };

      await loseClaim();
      const plan = await restore('--dry-run');
      expect(plan).not.toContain('must be empty');
      await follow(namespace, plan, 'which then keeps it:');
      await restore();
      await db.running([0]);
      await db.expectData([0]);

      await loseClaim();
      const output = await restore();
      await db.running([0]);
      await follow(namespace, output, 'instead, run:');
      await db.running([0]);
      await db.expectData([0]);
      await namespace.kubectl('patch', volume, retain.replace('Retain', 'Delete'));
    },
  },
  {
    name: 'shared-sub-paths',
    withoutController: true,
    alsoWithRestic: true,
    onlyInFullRun: true,
    images: ['node'],
    profiles: ['plain'],
    async run({ namespace, location }) {
      const spec = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
      await namespace.apply([
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'share' }, spec },
      ]);
      const user = (name: string) =>
        new TestSet(namespace, name).start(1, {
          claims: {},
          pod: { volumes: [{ name: 'share', persistentVolumeClaim: { claimName: 'share' } }] },
          container: {
            volumeMounts: [{ name: 'share', mountPath: '/data', subPath: `apps/${name}` }],
          },
        });
      const wiki = await user('wiki');
      const saved = wiki.copyIn(namespace);
      await namespace.ordinal('backup', location, wiki.word, ...TIMEOUT);
      const restore = (word: string) =>
        namespace.ordinal('restore', location, word, '--in-place', '--min-ready=1s', ...TIMEOUT);
      await wiki.writeData([0]);
      await restore(wiki.word);
      await saved.running([0]);
      await saved.expectData([0]);

      const photos = await user('photos');
      await namespace.kubectl('scale', photos.word, '--replicas=0');
      await photos.running([]);
      await wiki.writeData([0]);
      await expect(restore(wiki.word)).rejects.toThrow(/replace "apps\/photos".* pvc\/share/);
      await wiki.expectData([0]);

      const [, undo = ''] = OUR_COMMAND.exec(await restore('pvc/share')) ?? [];
      await saved.running([0]);
      await saved.expectData([0]);
      await namespace.ordinal(...undo.split(' '), '--min-ready=1s');
      await namespace.kubectl('scale', photos.word, '--replicas=1');
      for (const set of [wiki, photos]) {
        await set.running([0]);
        await set.expectData([0]);
      }
    },
  },
];
