// A cluster keeps its options and state: after `down`, after a reboot, at the next login.
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { isRunning, ordinal, type ReadyLine } from '../support/server.ts';
import { until } from '../support/until.ts';

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'ordinal-again-'));
  // There may be no systemd here, and that of the machine is not to know of our clusters.
  writeFileSync(join(home, 'systemctl'), `#!/bin/sh\necho "$@" >>'${home}/asked'\n`);
  chmodSync(join(home, 'systemctl'), 0o755);
});
afterEach(async () => {
  await run('down', '--wipe');
  rmSync(home, { recursive: true, force: true });
});

const run = (...args: string[]) => {
  const path = `${home}:${process.env['PATH']}`;
  const settings = { XDG_CONFIG_HOME: '', XDG_DATA_HOME: '', KUBECONFIG: '' };
  return ordinal(args, { env: { HOME: home, PATH: path, ...settings } });
};
const up = async (...more: string[]) => {
  const { code, stdout, stderr } = await run('up', '--detach', '--output', 'json', ...more);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return JSON.parse(stdout) as ReadyLine;
};

test('`up` without options reuses the previous ones, and refuses different ones while it runs', async () => {
  const given = ['--nodes', '2', '--runtime', 'process', '--images', 'host', '--port', '0'];
  const first = await up(...given, '--host-access', 'none');
  const refused = await run('up', '--host-access', 'all', '--link-local-access', 'all');
  expect(refused).toMatchObject({ code: 1, stdout: '' });
  expect(refused.stderr).toContain('with --host-access none, --link-local-access none (omit');

  const same = { server: first.server, dnsPort: first.dnsPort, nodes: 2, runtime: 'process' };
  expect(await run('down')).toMatchObject({ code: 0 });
  const second = await up();
  expect(second).toMatchObject(same);
  // As after a reboot: nobody has stopped it.
  process.kill(second.pid, 'SIGKILL');
  await until('it has ended', () => !isRunning(second.pid));
  expect(await up()).toMatchObject(same);
  expect((await run('up', '--host-access', 'all')).stderr).toContain('--host-access none');

  await run('down');
  expect(await up('--nodes', '0')).toMatchObject({ ...same, nodes: 0, runtime: 'none' });
});

test('`ls` lists clusters with a custom data directory until they are wiped', async () => {
  const place = ['--data-dir', join(home, 'own')];
  await up('--nodes', '0', '--port', '0', ...place);
  const { stdout } = await run('ls', '--output', 'json');
  expect(JSON.parse(stdout)).toMatchObject([{ state: 'running', dataDir: place[1] }]);
  await run('down', ...place);
  expect((await run('ls')).stdout).toContain('stopped');
  await run('down', '--wipe', ...place);
  expect((await run('ls')).stdout).toBe('no clusters found\n');
});

test('with --at-login the cluster starts at login until `down`, and again after the next `up`', async () => {
  const unit = join(home, '.config', 'systemd', 'user', 'ordinal.service');
  const link = join(home, '.config/systemd/user/default.target.wants/ordinal.service');
  await up('--nodes', '0', '--port', '0');
  expect(existsSync(unit)).toBe(false);
  expect(await run('up', '--at-login')).toMatchObject({ code: 0 });
  expect(readFileSync(link, 'utf8')).toMatch(/^ExecStart=".*" ".*ordinal\.js" "up"$/m);
  expect(readFileSync(join(home, 'asked'), 'utf8')).toContain('--user enable ordinal.service\n');

  expect((await run('down')).stderr).toContain('will not start at login until');
  expect([existsSync(unit), existsSync(link)]).toEqual([false, false]);
  await up();
  expect(existsSync(link)).toBe(true);
  await run('up', '--no-at-login');
  await run('down');
  await up();
  expect(existsSync(unit)).toBe(false);
});
