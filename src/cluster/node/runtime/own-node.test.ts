import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { nodeInstallation } from './own-node.ts';

const home = mkdtempSync(join(tmpdir(), 'ordinal-home-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

function install(place: string): string {
  mkdirSync(join(home, place, 'lib/node_modules/npm'), { recursive: true });
  mkdirSync(join(home, place, 'bin'), { recursive: true });
  writeFileSync(join(home, place, 'bin/node'), '');
  return join(home, place, 'bin/node');
}

test("a version manager's Node.js installation is mounted, unless a standard PATH folder has node", () => {
  const program = install('.nvm/versions/node/v22.0.0');
  const found = (folders: string[]) => nodeInstallation(program, { folders, home });
  expect(found(['/nowhere'])).toBe(join(home, '.nvm/versions/node/v22.0.0'));
  expect(found(['/nowhere', join(program, '..')])).toBeUndefined();
});

test('the home folder is never mounted just because Node.js is installed in it', () => {
  const folders: string[] = [];
  expect(nodeInstallation(install('.'), { folders, home })).toBeUndefined();
  mkdirSync(join(home, 'tools/bin'), { recursive: true });
  const copied = join(home, 'tools/bin/node');
  expect(nodeInstallation(copied, { folders, home })).toBeUndefined();
});
