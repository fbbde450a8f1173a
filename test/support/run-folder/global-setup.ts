// Gives each run of Vitest one temporary folder, and cleans up after the run however it ends. Tests
// need not know of it: `tmpdir()` returns the folder, to them and to the programs that they start.
import { spawn, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

const CLEAN_UP = fileURLToPath(new URL('clean-up.mjs', import.meta.url));

export function setup(project: TestProject): (() => void) | undefined {
  // Vitest also calls this for each project that extends the configuration.
  if (!project.isRootProject()) return undefined;
  // The name is short, because the path of a Unix socket has room for about 100 bytes.
  const folder = mkdtempSync(join(tmpdir(), 'ordt-'));
  // Root runs some programs as other users, who need a temporary folder too.
  chmodSync(folder, process.getuid?.() === 0 ? 0o1777 : 0o755);
  const foldersOfVitest = [project, ...project.vitest.projects].map(({ tmpDir }) => tmpDir);
  cleanUpAtEnd([folder, ...foldersOfVitest]);

  const variables = {
    // Marks the processes of this run, also those that are given another temporary folder.
    TEST_RUN_FOLDER: folder,
    [process.platform === 'win32' ? 'TEMP' : 'TMPDIR']: folder,
    // Servers of tests leave the images of whoever runs the tests alone.
    XDG_DATA_HOME: join(folder, 'data'),
  };
  const before = { ...process.env };
  Object.assign(process.env, variables);
  // In watch mode, a change of the configuration starts another run in this process.
  return () => {
    for (const name of Object.keys(variables)) delete process.env[name];
    Object.assign(process.env, before);
  };
}

function cleanUpAtEnd(folders: readonly string[]): void {
  const args = [CLEAN_UP, ...folders];
  const options = { env: { ...process.env }, windowsHide: true };
  // This also runs after SIGINT and SIGTERM, so the prompt returns to a clean machine.
  process.once('exit', () => {
    spawnSync(process.execPath, args, { ...options, stdio: ['ignore', 'ignore', 'inherit'] });
  });
  // For SIGKILL and a second Ctrl-C. The watcher is outside of the process group, and acts when
  // its input closes, which only this process holds open.
  const watcher = spawn(process.execPath, args, {
    ...options,
    detached: true,
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  watcher.unref();
  (watcher.stdin as Socket).unref();
}
