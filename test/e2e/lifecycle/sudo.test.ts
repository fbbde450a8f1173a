// `sudo ordinal up`: root runs the cluster, and the user who called sudo works with it.
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { kubectlPath, noKubectl, runCommand } from '../support/kubectl.ts';
import { describeUnless, noMounts, ordinalWords } from '../support/server.ts';

const UID = 61234;

/** $1 has the passwd file that everybody sees. */
const WITH_USERS = 'mount --bind "$1/passwd" /etc/passwd && shift && exec "$@"';

let folder: string;
let home: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-sudo-'));
  chmodSync(folder, 0o755);
  home = join(folder, 'ann');
  for (const name of ['root', 'ann']) mkdirSync(join(folder, name));
  chownSync(home, UID, UID);
  const users = [`root:x:0:0::${folder}/root:/bin/sh`, `ann:x:${UID}:${UID}::${home}:/bin/sh`];
  writeFileSync(join(folder, 'passwd'), `${users.join('\n')}\n`);
});
afterEach(async () => {
  await sudo('down', '--wipe');
  rmSync(folder, { recursive: true, force: true });
});

const NOTHING_SET = { XDG_CACHE_HOME: '', XDG_DATA_HOME: '', XDG_CONFIG_HOME: '', KUBECONFIG: '' };
const run = (argv: readonly string[], env: Record<string, string>) =>
  runCommand(['unshare', '--mount', 'sh', '-c', WITH_USERS, 'sh', folder, ...argv], {
    env: { ...NOTHING_SET, ...env },
  });

/** sudo keeps HOME, or it does not. */
let rootsHome = '';
const sudo = (...args: string[]) =>
  run([...ordinalWords, ...args], { HOME: rootsHome, SUDO_UID: `${UID}`, SUDO_GID: `${UID}` });
const ann = (...argv: string[]) => {
  const user = ['setpriv', `--reuid=${UID}`, `--regid=${UID}`, '--clear-groups'];
  return run([...user, ...argv], { HOME: home });
};

const refusal = noMounts ?? noKubectl;

describeUnless(refusal, 'with sudo', () => {
  test.each(['root', 'ann'])(
    'with the HOME of %s, the invoking user gets a kubeconfig, sees the cluster and can stop it',
    async (who) => {
      rootsHome = join(folder, who);
      expect(await sudo('up', '--detach', '--nodes', '0', '--port', '0')).toMatchObject({
        code: 0,
      });
      const names = await ann(kubectlPath ?? '', 'get', 'ns', 'default', '-o', 'name');
      expect(names).toMatchObject({ stdout: 'namespace/default\n' });
      const status = await ann(...ordinalWords, 'status');
      expect(status).toMatchObject({ code: 0 });
      expect(status.stdout).toContain(`data        ${folder}/root/.local/share/ordinal\n`);
      expect((await runCommand(['find', home, '-user', 'root'], {})).stdout).toBe('');

      const wipe = await ann(...ordinalWords, 'down', '--wipe');
      expect(wipe.stderr).toMatch(/belongs to root \(use `sudo .* down --wipe`\)/);
      expect(await ann(...ordinalWords, 'down')).toMatchObject({ stdout: 'ordinal stopped\n' });
      expect(await sudo('status')).toMatchObject({ code: 3 });
      expect((await ann(...ordinalWords, 'ls')).stdout).toBe('no clusters found\n');
    },
  );

  test('a cluster that root has stopped is no longer listed for the user', async () => {
    rootsHome = join(folder, 'root');
    const data = join(folder, 'data');
    const place = ['--data-dir', data];
    await sudo('up', '--detach', '--nodes', '0', '--port', '0', ...place);
    expect(await ann(...ordinalWords, 'status', ...place)).toMatchObject({ code: 0 });
    expect(await sudo('down', ...place)).toMatchObject({ code: 0 });
    expect((await ann(...ordinalWords, 'ls')).stdout).toBe('no clusters found\n');
    const { stderr } = await ann(...ordinalWords, 'status', ...place);
    expect(stderr).toContain(
      `${data} belongs to another user (if it belongs to root, run ordinal with sudo`,
    );
  });
});
