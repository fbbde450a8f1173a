// The requests and file calls of commands, which must not grow faster than their input.
import { createHook } from 'node:async_hooks';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import type { StatefulSet } from '../../src/core/api/generated/types.ts';
import { statefulSets } from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import { createClient } from '../../src/core/client/create-client.ts';
import { backup, openCluster } from '../../src/index.ts';
import { startControlPlane } from '../../src/testing.ts';
import { reviewApply } from '../../src/tools/apply/review.ts';
import { SUMS_FILE } from '../../src/tools/backup/format/backup-format.ts';
import { previewRestore } from '../../src/tools/backup/restore/restore-preview.ts';
import { folderLocation } from '../../src/tools/backup/storage/folder-location.ts';

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-budget-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

const setOf = (name: string, image: string): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name, namespace: 'default' },
  spec: {
    selector: { matchLabels: { name } },
    template: { metadata: { labels: { name } }, spec: { containers: [{ name, image }] } },
  },
});

/** For each command: its requests for collections, and all its requests. */
async function requestsFor(count: number) {
  const plane = await startControlPlane({ controllers: '' });
  onTestFinished(() => plane.stop());
  const opened = openCluster({ kubeconfig: plane.kubeconfig });
  const { transport } = opened.client;
  onTestFinished(() => transport.close());
  let paths: string[] = [];
  const client = createClient({
    request: (asked) => (paths.push(asked.path), transport.request(asked)),
    watch: (asked, handler) => transport.watch(asked, handler),
    close: async () => {},
  });
  const cluster = { ...opened, client };
  const counted = async (command: () => Promise<unknown>) => {
    paths = [];
    await command();
    return { lists: paths.filter((path) => path.endsWith('s')).length, all: paths.length };
  };
  const setsWith = (image: string) =>
    Array.from({ length: count }, (_, at) => setOf(`set-${at}`, image));
  for (const set of setsWith('app:1')) await client.resource(statefulSets).create(set);
  const from = temporaryFolder();
  return {
    unchanged: await counted(() => reviewApply(cluster, setsWith('app:1'), { clock })),
    changed: await counted(() => reviewApply(cluster, setsWith('app:2'), { clock })),
    backup: await counted(() => backup(cluster, { to: from })),
    restore: await counted(() => previewRestore(cluster, { from })),
  };
}

test('plan, apply, backup and restore list no more for ten times the sets', async () => {
  const few = await requestsFor(2);
  const many = await requestsFor(20);
  const requestsPerSet = { unchanged: 4, changed: 4, backup: 4, restore: 5 };
  for (const command of ['unchanged', 'changed', 'backup', 'restore'] as const) {
    expect(many[command].lists, command).toBe(few[command].lists);
    expect((many[command].all - few[command].all) / 18, command).toBeLessThanOrEqual(
      requestsPerSet[command],
    );
  }
});

async function fileCallsToDelete(count: number): Promise<number> {
  const root = temporaryFolder();
  const names = Array.from({ length: count }, (_, at) => `${2000 + at}0101T000000.000Z-all`);
  for (const name of names) {
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, SUMS_FILE), '');
  }
  const place = folderLocation(root, Date.now);
  expect(await place.list()).toEqual(names);
  let calls = 0;
  const hook = createHook({
    init: (_id, type) => void (calls += Number(type.startsWith('FSREQ'))),
  });
  hook.enable();
  for (const name of names.slice(0, -1)) await place.remove(name);
  hook.disable();
  expect(await place.list()).toEqual(names.slice(-1));
  return calls / (count - 1);
}

test('deleting a backup takes no more file calls beside ten times the backups', async () => {
  const few = await fileCallsToDelete(10);
  expect(few).toBeGreaterThan(0);
  expect(await fileCallsToDelete(100)).toBeLessThanOrEqual(1.1 * few);
});

test('V8 compiles the HTTP parser, but does not optimize it', async () => {
  const plane = await startControlPlane({ controllers: '' });
  onTestFinished(() => plane.stop());
  const program = `import { openCluster, namespaces } from 'ordinalset';
    const { client } = openCluster({ kubeconfig: process.argv[1] });
    for (let n = 0; n < 300; n++) await client.resource(namespaces).list({});
    await client.transport.close();`;
  const args = ['--trace-wasm-compilation-times', '--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, [...args, plane.kubeconfig]);
  expect(stdout).toContain('using Liftoff');
  expect(stdout).not.toContain('using TurboFan');
});

test('a command whose exit code reports a finding keeps its compiled code', async () => {
  const folder = temporaryFolder();
  const file = join(folder, 'db.json');
  writeFileSync(file, JSON.stringify(setOf('a-name-that-is-too-long-'.repeat(3) + 'db', 'app:1')));
  const env = { ...process.env, XDG_CACHE_HOME: folder };
  const args = ['bin/ordinal.js', 'lint', '-f', file];
  const lint = promisify(execFile)(process.execPath, args, { env });
  await expect(lint).rejects.toMatchObject({ code: 1 });
  expect(readdirSync(join(folder, 'ordinal'))).toEqual([expect.stringMatching(/^ordinallint-/)]);
});
