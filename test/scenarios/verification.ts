// Scenarios of `ordinal backup verify`. The embedded cluster enforces NetworkPolicies and the
// real one does not, so together they cover both answers of the isolation check.
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import type { Scenario } from './scenario.ts';

const SCRATCH = 'ordinal.dev/scratch';
const HAS_ROW = 'grep -q kept /data/row';

export const verificationScenarios: readonly Scenario[] = [
  {
    name: 'restore-verify',
    alsoWithRestic: true,
    alsoWithoutController: true,
    needsImages: true,
    images: ['node'],
    profiles: ['hardened'],
    async run({ cluster, db, namespace, location }) {
      await db.start(2);
      for (const ordinal of [0, 1]) await db.shell(ordinal, 'echo kept >/data/row; sync /data/row');
      await db.shell(0, 'httpd -p 8080 -h /data </dev/null >/dev/null 2>&1');
      const fetch = `timeout 2 wget -q -O - http://${db.pod(0)?.status?.podIP}:8080/row`;
      expect(await db.shell(1, fetch)).toBe('kept');
      // Only db-1 runs the new template, and the copy must have both.
      await db.apply({
        version: 'new',
        spec: { updateStrategy: { rollingUpdate: { partition: 1 } } },
      });
      await namespace.until(
        'db-1 is updated',
        () => db.pod(1)?.spec?.containers[0]?.env?.[0]?.value === 'new',
      );
      await db.running([0, 1]);
      for (const _ of [1, 2]) await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
      const before = db.identities([0, 1]);

      const verify = ['backup', 'verify', location, db.word, '--keep=1', ...TIMEOUT];
      if (cluster.kind === 'real') {
        await expect(namespace.ordinal(...verify)).rejects.toThrow(
          'does not enforce NetworkPolicies',
        );
        verify.push('--without-isolation');
      }
      const isCutOff = cluster.kind === 'real' ? 'true' : `! ${fetch}`;
      const run = `${HAS_ROW} && ${isCutOff} && [ "$VERSION" != new ]`;
      await expect(namespace.ordinal(...verify, '--run', run)).rejects.toThrow(
        /db-0 is ready, and the command succeeded.*the command failed in db-1 /s,
      );
      await expect(namespace.ordinal(...verify)).rejects.toThrow('only a pass with --run');
      const listed = await namespace.ordinal('backup', 'list', location, '--output=json');
      expect(JSON.parse(listed)).toMatchObject({ backups: [{}, {}] });
      expect(db.identities([0, 1])).toEqual(before);
      // Other scenarios may have such a namespace at this moment.
      await namespace.until('no temporary namespace is left', async () => {
        return (
          (await namespace.kubectl('get', 'ns', '-l', `${SCRATCH}=temporary`, '-o=name')) === ''
        );
      });
    },
  },
  {
    name: 'nightly-backup',
    // Its restore stores this file in a backup on a PVC, which the ledger does not open.
    changing: /^row$/,
    alsoWithoutController: true,
    needsImages: true,
    images: ['node', 'controller'],
    profiles: ['hardened'],
    async run({ cluster, db, namespace, otherNamespace }) {
      await db.start(1);
      await db.shell(0, 'echo kept >/data/row; sync /data/row');
      const scratch = await otherNamespace();
      const isolation = cluster.kind === 'real' ? '\n                - --without-isolation' : '';
      const example = (name: string) =>
        readFileSync(new URL(`../../examples/${name}.yaml`, import.meta.url), 'utf8')
          .replaceAll('namespace: default', `namespace: ${namespace.name}`)
          .replaceAll('localhost/ordinal:backup', 'localhost/ordinal:test')
          .replaceAll('sts/web', db.word);
      await cluster.api.apply(
        example('backup')
          .replaceAll('backup-verify', scratch.name)
          .replaceAll('backup-classes', namespace.name)
          .replace('--run=true', `--run=${HAS_ROW}${isolation}`),
      );
      await namespace.kubectl('create', 'job', 'now', '--from=cronjob/backup');
      expect(await namespace.jobResult('now')).toMatch(
        /^1\/ .*db-0 is ready, and the command succeeded\nverified /s,
      );
      expect(
        await scratch.kubectl('get', `${namespace.setKind},pods,pvc,jobs,netpol`, '-o', 'name'),
      ).toBe('');

      const restore = async (option: string, account = 'restore') => {
        await cluster.api.apply(
          example('restore')
            .replace(/- backup(\s+)- list/, `- restore$1- ${option}`)
            .replace('serviceAccountName: restore', `serviceAccountName: ${account}`),
        );
        return await namespace.jobResult('restore');
      };
      await cluster.api.apply(example('restore'));
      expect(await namespace.jobResult('restore')).toMatch(/^1\/ NAME.*\.db .* complete/s);
      await db.shell(0, 'echo lost >/data/row; sync /data/row');
      expect(await restore('--ordinal=0', 'backup')).toMatch(
        /^\/1 .*grant this permission.*\[ORD_FORBIDDEN]/s,
      );
      expect(await restore('--ordinal=0')).toMatch(/^1\/ .*restored the data of db-0 /s);
      await db.running([0]);
      expect(await db.shell(0, 'cat /data/row')).toBe('kept');
    },
  },
];
