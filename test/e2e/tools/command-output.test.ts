// What commands read and print without a working cluster.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ordinalWords } from '../support/server.ts';

const [program = '', ...firstWords] = ordinalWords;
/** Accepts connections and never answers. */
const silentServer = createServer((socket) => socket.on('error', () => {}).resume());
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-output-'));
  await once(silentServer.listen(0, '127.0.0.1'), 'listening');
  const { port } = silentServer.address() as AddressInfo;
  const kubeconfig = {
    'current-context': 'a',
    contexts: ['a', 'b'].map((name) => ({ name, context: { cluster: 'silent', user: 'me' } })),
    clusters: [{ name: 'silent', cluster: { server: `http://127.0.0.1:${port}` } }],
    users: [{ name: 'me', user: {} }],
  };
  writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(kubeconfig));
});
afterAll(() => {
  silentServer.close();
  rmSync(folder, { recursive: true, force: true });
});

test.each([
  ['backup backups sts/web', 'backing up sts/web in context a'],
  ['backup verify backups sts/web', 'verifying the backup in context a'],
  ['restore backups sts/web --context b', 'restoring sts/web in context b'],
  ['restore --abort sts/web', 'calling off the restore in context a'],
  ['move sts/web --to b', 'moving sts/web from context a to context b'],
  ['reassign old --to new', 'reassigning the volume of PVC old to PVC new in context a'],
  ['rollout undo sts/web', 'changing the rollout of web in context a'],
  ['adopt sts/web', 'converting sts/web in context a'],
  ['uninstall', 'uninstalling the controller in context a'],
  ['link b', 'creating the link to b in context a'],
  ['break pod/web-0 --kill', 'injecting faults in context a'],
  ['heal', 'healing faults in context a'],
])('`%s` names its context before the cluster has answered', async (command, line) => {
  const words = [...firstWords, ...command.split(' '), '--kubeconfig', 'kubeconfig'];
  const child = spawn(program, words, { cwd: folder });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [first] = (await once(child.stderr, 'data')) as [Buffer];
  expect(
    String(first)
      .split('\n')[0]
      ?.replaceAll(/ \(http:\S+\)/g, ''),
  ).toBe(line);
});

test('`post-render` reads UTF-16', () => {
  const manifest = 'apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: web}\n';
  const input = Buffer.from(`\ufeff${manifest}`, 'utf16le');
  const { stdout } = spawnSync(program, [...firstWords, 'post-render'], { input });
  expect(String(stdout)).toContain('kind: OrdinalSet\n');
});
