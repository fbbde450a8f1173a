// The columns for a Redis that has its newest keys only in memory.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../scenarios/backups.ts';
import { backUp, BY_STOP, PARTIAL_EXIT_CODE, restoredRows } from './backup-cells.ts';
import { MEMBER, ROWS } from './stock-databases.ts';
import { newWord, type Edit, type StockSet } from './stock-set.ts';
import { expectQuietSuccess, untouched, type Cell } from './verdicts.ts';

/** The test's own client reads it from there, and the backup does not know that name. */
const env = { CLIENT_SECRET: 'for tests' };
const shell = (script: string) => ({ command: ['sh', '-c', script], env });

async function expectRestored(set: StockSet, ...options: string[]): Promise<string> {
  const backup = await backUp(set, ...options);
  expectQuietSuccess(backup);
  expect(backup.text).not.toContain(env.CLIENT_SECRET);
  expect(await restoredRows(set, backup), 'the restored rows').toBe(ROWS);
  return 'restores the rows';
}

const restoredWith =
  (edit: Edit, ...options: string[]): Cell =>
  async (set) => {
    await set.apply(edit);
    return await expectRestored(set, ...options).finally(() => set.apply());
  };

/** Requires a partial backup that has not stopped the server, and returns what it has printed. */
async function partialBackup(set: StockSet): Promise<string> {
  const backup = await untouched(set, await set.write(), () => backUp(set, BY_STOP));
  expect(backup.exitCode, 'the exit code').toBe(PARTIAL_EXIT_CODE);
  expect(backup.text).toContain('ordinal.dev/exclude-from-backup');
  return backup.text;
}

const counter = async (set: StockSet, key: string) =>
  Number(await set.namespace.shell(MEMBER, `redis-cli -e get ${key}`));

/**
 * Runs `act` while a client counts up a key, and requires that the server keeps each acknowledged
 * write. The client is in the server's container, so that it writes until the server is gone.
 */
async function whileWriting(set: StockSet, act: () => Promise<unknown>) {
  const key = newWord();
  const loop = `until [ -e /tmp/${key} ]; do redis-cli -e incr ${key} || exit; sleep 0.02; done`;
  const { cluster, name } = set.namespace;
  const writing = cluster.api.tryOrdinal(['exec', MEMBER, '-n', name, '--', 'sh', '-c', loop]);
  await set.namespace.until('the client writes', async () => (await counter(set, key)) > 0);
  await act().finally(() => set.namespace.shell(MEMBER, `touch /tmp/${key}`));
  const { code, stdout } = await writing;
  const acknowledged = Math.max(...stdout.match(/^\d+$/gm)!.map(Number));
  expect(await counter(set, key), 'the writes in production').toBeGreaterThanOrEqual(acknowledged);
  return { acknowledged, hasFailed: code !== 0 };
}

export const REDIS_CELLS: Readonly<Record<string, Cell>> = {
  'password-argument': restoredWith({ args: ['--requirepass', '$(CLIENT_SECRET)'], env }),
  'password-script': restoredWith(shell('exec redis-server --requirepass "$CLIENT_SECRET"')),
  'password-file': restoredWith(
    shell(
      `printenv CLIENT_SECRET | sed 's/.*/requirepass "&"/' >/tmp/a.conf; exec redis-server /tmp/a.conf`,
    ),
  ),
  'disabled-config': restoredWith({ args: ['--rename-command', 'CONFIG', ''] }),
  'unrelated-hook': restoredWith({}, '--before', 'true'),
  async 'swallowed-signal'(set) {
    await set.apply({ command: ['sh', '-c', 'redis-server; sleep 1'], graceSeconds: 12 });
    const { acknowledged } = await whileWriting(set, () => expectRestored(set, BY_STOP));
    await set.apply();
    return `restores the rows, and keeps all ${acknowledged} acknowledged writes`;
  },
  async 'full-volume'(set) {
    const fill = `head -c 8000000 /dev/urandom | redis-cli -e -x set large
      redis-cli -e save
      free=$(df -k --output=avail /data | tail -n 1)
      fallocate -l $((free - 4000))KiB /data/filler`;
    await set.namespace.shell(MEMBER, `set -e; ${fill}`);
    const { hasFailed } = await whileWriting(set, async () =>
      expect(await partialBackup(set)).toContain('Expand the PVC, or free space on it'),
    );
    expect(hasFailed, 'a write was refused').toBe(false);
    await set.namespace.shell(MEMBER, 'rm /data/filler');
    await expectRestored(set);
    await set.namespace.shell(MEMBER, 'redis-cli -e del large; redis-cli -e save');
    return 'is partial, leaves the server writable, and restores the rows once there is room';
  },
  async 'unknown-password'(set) {
    const hook = 'REDISCLI_AUTH=lost redis-cli -e save';
    const mark = await set.write();
    await set.namespace.shell(MEMBER, 'redis-cli -e config set requirepass lost');
    const pod = await set.podUid();
    const folder = mkdtempSync(join(set.stage.directory, 'backups-'));
    const backup = (...options: string[]) =>
      set.ordinal('backup', folder, set.word, ...options, ...TIMEOUT);
    const [without, withHook] = [await backup(), await backup('--before', hook)];
    expect([without.exitCode, await set.podUid()]).toEqual([PARTIAL_EXIT_CODE, pod]);
    expect(without.text).toContain('--before');
    expectQuietSuccess(withHook);
    expect(await restoredRows(set, { ...withHook, folder, mark }), 'the restored rows').toBe(ROWS);
    // The restart also removes the password.
    await set.namespace.shell(MEMBER, 'REDISCLI_AUTH=lost redis-cli -e set unsaved 1');
    expectQuietSuccess(await backup(BY_STOP));
    expect(await counter(set, 'unsaved'), 'the key that only the stop has saved').toBe(1);
    return 'is partial, and is complete with the advised hook or a stop';
  },
  async appendonly(set) {
    const earlier = await set.write();
    await set.namespace.shell(MEMBER, 'redis-cli -e config set appendonly yes');
    await set.apply({ args: ['--appendonly', 'yes'] });
    expect(await set.count(earlier), 'the rows from before the change').toBe(ROWS);
    return await expectRestored(set);
  },
};
