// Verifications of a whole namespace, with the account and the scratch namespace of its schedule.
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { VerifyResult } from '../../src/tools/backup/verify/verify.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { TIMEOUT } from './backups.ts';
import { outputOf } from './cluster.ts';
import { deploymentIn } from './installed-applications.ts';
import { resticVariables } from './restic-storage.ts';
import { apiOf } from './retained-copies.ts';
import type { Scenario, Stage } from './scenario.ts';

const SERVER = `trap exit TERM
  until [ -e /data/bad ]; do sleep 1; done; printf 'FATAL: bad page \\033[2J\\n'; exit 1`;

type Verify = (...options: string[]) => Promise<VerifyResult & { stderr: string }>;

/** Backs up the namespace with its schedule in it. */
async function withBackup(
  { cluster, namespace, directory, location }: Stage,
  use: (verify: Verify) => Promise<void>,
) {
  const { api } = cluster;
  const { name } = namespace;
  const subject = `namespace/${name}`;
  const scratch = `${name}-backup-verify`;
  const printed = await api.ordinal([
    'integration',
    'backup',
    'pvc/unused',
    subject,
    '--image=localhost/unused',
  ]);
  await api.apply(printed.replaceAll('  concurrencyPolicy:', '  suspend: true\n$&'));
  try {
    const job = await apiOf(cluster, [`${name}-backup`, '-n', name], join(directory, 'kubeconfig'));
    await job.ordinal(['backup', `${location}/backups/`, subject, ...TIMEOUT]);
    const words = [
      'backup',
      'verify',
      `${location}/backups/`,
      `--new-namespace=${scratch}`,
      '--output=json',
    ];
    if (cluster.kind === 'real') words.push('--without-isolation');
    await use(async (...options) => {
      const { code, stdout, stderr } = await job.tryOrdinal([...words, ...TIMEOUT, ...options]);
      const report = JSON.parse(stdout) as VerifyResult;
      expect({ code, stderr }).toMatchObject({ code: report.result === 'passed' ? 0 : 1 });
      expect(await api.kubectl(['get', 'all,pvc,netpol', '-n', scratch, '-o=name'])).toBe('');
      return { ...report, stderr };
    });
  } finally {
    await api.kubectl(['delete', '-f', '-', '--wait=false', '--ignore-not-found'], printed);
  }
}

/** That of the Deployment is among them. */
async function damageVolumes({ namespace, directory, location }: Stage): Promise<void> {
  if (location.startsWith('restic:')) {
    const repository = `${location.replace('restic:', '')}/backups/volumes-${namespace.name}`;
    const words = ['restic', '--no-cache', '-r', repository, 'forget', '--tag=pvc=files'];
    const env = resticVariables([location]);
    outputOf(words, await runCommand([...words, '--unsafe-allow-remove-all'], { env }));
    return;
  }
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  for (const file of files.filter((candidate) => candidate.includes('/files.tar')))
    appendFileSync(join(directory, file), 'x');
}

const common = {
  profiles: ['hardened'],
  images: ['node'],
  needsImages: true,
  withoutController: true,
} as const;

export const namespaceVerificationScenarios: readonly Scenario[] = [
  {
    ...common,
    name: 'verify-as-job',
    alsoWithRestic: true,
    async run(stage) {
      await stage.db.start(1);
      await withBackup(stage, async (verify) => {
        const { result, stderr, notExamined } = await verify();
        expect(`${result} ${stderr}`).toMatch(/^passed /);
        expect(notExamined.join()).toMatch(/not started: CronJob .*no readiness probe in db-0/);
      });
    },
  },
  {
    ...common,
    name: 'verify-results',
    alsoWithRestic: true,
    async run(stage) {
      const { db, namespace, location } = stage;
      await namespace.apply(deploymentIn(namespace, {}));
      await db.start(1, { container: { command: ['sh', '-c', SERVER] } });
      await namespace.kubectl('rollout', 'status', 'deploy/web', '--timeout=180s');
      const preview = (word: string) =>
        namespace.ordinal(
          'restore',
          `${location}/backups/`,
          word,
          '--new-namespace=unused',
          '--dry-run',
        );
      await withBackup(stage, async (verify) => {
        const crashed = await verify('--run=touch /data/bad', '--run-in=sts/db');
        expect(`${crashed.result} ${crashed.stderr}`).toMatch(/^failed .*bad page \\x1b/s);
        expect(await verify('--run=no-such-program')).toMatchObject({
          result: 'inconclusive',
          members: [{ exitCode: 127 }, { exitCode: 127 }],
        });
        await expect(preview('sts/db')).rejects.toThrow('ORD_BACKUP_FAILED');
        await preview('deploy/web');
        expect(await verify('deploy/web', '-n', namespace.name)).toMatchObject({
          result: 'passed',
          volumes: 1,
        });

        await damageVolumes(stage);
        expect(await verify()).toMatchObject({ result: 'failed' });
        await expect(preview('deploy/web')).rejects.toThrow('ORD_BACKUP_FAILED');
      });
    },
  },
];
