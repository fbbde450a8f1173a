// Backups of what people install: a Deployment, a Helm release and a namespace, with commands
// around the snapshots, and the schedule that `ordinal integration backup` prints.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { TIMEOUT } from './backups.ts';
import { outputOf } from './cluster.ts';
import type { Scenario } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { manifestOf, sized } from './test-set.ts';

/** The Deployment `web` and its PVC. */
export function deploymentIn(namespace: TestNamespace, annotations: Record<string, string> = {}) {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'files' } }];
  const { selector, template } = manifestOf(namespace, 'web', { pod: { volumes } }).spec;
  const spec = {
    selector,
    strategy: { type: 'Recreate' },
    template: { ...template, metadata: { ...template.metadata, annotations } },
  };
  const claim = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'files' }, spec: claim },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec },
  ];
}

export async function inWeb(namespace: TestNamespace, script: string): Promise<string> {
  const find = () => namespace.podNames(isRunning).find((name) => name.startsWith('web-'));
  return await namespace.shell(await namespace.until('web is ready', find), script);
}

export async function deleteNamespace({ cluster, name }: TestNamespace): Promise<void> {
  await cluster.api.kubectl(['delete', 'namespace', name, '--timeout=180s']);
}

/** Returns a function that installs or upgrades the release `shop` with a value for `color`. */
function chartOf(namespace: TestNamespace, folder: string) {
  const data = { color: '{{ .Values.color }}' };
  const objects = [
    ...deploymentIn(namespace),
    manifestOf(namespace, 'db', { kind: 'StatefulSet' }),
    // No pod refers to it, so only the release shows that it belongs to the application.
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data },
  ];
  mkdirSync(join(folder, 'templates'), { recursive: true });
  writeFileSync(join(folder, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n');
  for (const [index, object] of objects.entries()) {
    writeFileSync(join(folder, `templates/${index}.yaml`), JSON.stringify(object, null, 2));
  }
  return async (color: string) => {
    const place = ['--kubeconfig', namespace.cluster.api.kubeconfig, '-n', namespace.name];
    const argv = ['helm', 'upgrade', '--install', 'shop', folder, `--set=color=${color}`, ...place];
    return outputOf(argv, await runCommand(argv, { timeoutMs: 180_000 }));
  };
}

const note = (word: string) => `echo ${word} >>/data/log; sync /data/log`;

export const installedApplicationScenarios: readonly Scenario[] = [
  {
    name: 'deployment-hooks',
    changing: /^log$/,
    alsoWithRestic: true,
    withoutController: true,
    profiles: ['hardened'],
    images: ['node'],
    async run({ namespace, location }) {
      const hook = (word: string) => JSON.stringify(['sh', '-c', note(word)]);
      await namespace.apply(
        deploymentIn(namespace, {
          'pre.hook.backup.velero.io/container': 'main',
          'pre.hook.backup.velero.io/command': hook('frozen'),
          'post.hook.backup.velero.io/container': 'main',
          'post.hook.backup.velero.io/command': hook('thawed'),
        }),
      );
      await inWeb(namespace, note('start'));
      const backup = (...more: string[]) =>
        namespace.ordinal('backup', location, 'deploy/web', ...more, ...TIMEOUT);
      await expect(backup('--before', 'exit 7', '--after', note('after'))).rejects.toThrow(
        /before the backup failed .*exited with code 7 and printed nothing/,
      );
      await backup();
      expect(await inWeb(namespace, 'xargs </data/log')).toBe('start after frozen thawed');

      await namespace.kubectl('delete', 'deploy/web', 'pvc/files', '--timeout=120s');
      await namespace.ordinal('restore', location, 'deploy/web', ...TIMEOUT);
      expect(await inWeb(namespace, 'xargs </data/log')).toBe('start after frozen');

      await inWeb(namespace, 'rm /data/log');
      await namespace.ordinal('restore', location, 'deploy/web', '--in-place', ...TIMEOUT);
      expect(await inWeb(namespace, 'xargs </data/log')).toBe('start after frozen');
    },
  },
  {
    name: 'helm-release',
    alsoWithRestic: true,
    withoutController: true,
    profiles: ['hardened'],
    images: ['node'],
    needsHelm: true,
    async run({ db, namespace, directory, location }) {
      const release = chartOf(namespace, join(directory, 'chart'));
      const target = `${location}/b/`;
      const setting = () => namespace.kubectl('get', 'cm/settings', '-o=jsonpath={.data.color}');
      await release('red');
      await db.running([0]);
      await db.writeData([0]);
      await inWeb(namespace, note('kept'));
      const subjects = { green: 'release/shop', blue: `namespace/${namespace.name}` };
      for (const [index, [color, subject]] of Object.entries(subjects).entries()) {
        const before = await setting();
        await namespace.ordinal('backup', target, subject, ...TIMEOUT);
        await deleteNamespace(namespace);
        await namespace.ordinal('restore', target, subject, ...TIMEOUT);
        expect(await setting()).toBe(before);
        expect(await release(color)).toContain(`REVISION: ${index + 2}`);
        expect(await setting()).toBe(color);
        await db.running([0]);
        await db.expectData([0]);
        expect(await inWeb(namespace, 'cat /data/log')).toBe('kept');
      }
    },
  },
  {
    name: 'backup-schedule',
    needsImages: true,
    images: ['node', 'controller'],
    profiles: ['hardened'],
    async run({ cluster, db, namespace }) {
      await db.start(1);
      const identity = await generateIdentity();
      const stringData = { identity, recipients: await identityToRecipient(identity) };
      const spec = { accessModes: ['ReadWriteOnce'], ...sized('64Mi') };
      await namespace.apply([
        { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'age' }, stringData },
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'backups' }, spec },
      ]);
      const options = ['--image=localhost/ordinal:test', '--key-secret=age'];
      options.push('--pod-security=restricted', '--run=test -s "$(echo /data/files/id)"');
      if (cluster.kind === 'real') options.push('--without-isolation');
      const words = ['integration', 'backup', 'pvc/backups', 'oset/db', ...options];
      const printed = await namespace.ordinal(...words);
      /** `succeeded/failed` and the log. */
      const runOnce = async (cronJob: string) => {
        await namespace.kubectl('create', 'job', 'now', `--from=cronjob/${cronJob}`);
        return await namespace.jobResult('now');
      };
      await cluster.api.apply(printed);
      try {
        expect(await runOnce('db-backup-age')).toMatch(/^\/1 .*there is no backup/s);
        expect(await runOnce('db-backup')).toMatch(/^1\/ .*the command succeeded\nverified /s);
        expect(await runOnce('db-backup-age')).toMatch(/^1\/ .* complete +passed/s);
      } finally {
        await cluster.api.kubectl(
          ['delete', '-f', '-', '--wait=false', '--ignore-not-found'],
          printed,
        );
      }
    },
  },
];
