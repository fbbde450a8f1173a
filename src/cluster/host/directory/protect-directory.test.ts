// The modes of a data directory. Root passes everywhere, so only modes tell what others can do.
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { dataDirectory } from './data-directory.ts';
import { protectDirectory } from './protect-directory.ts';

test('protectDirectory() sets the mode 0700 on folders and 0600 on the kubeconfig', () => {
  const directory = dataDirectory(mkdtempSync(join(tmpdir(), 'ordinal-modes-')));
  try {
    mkdirSync(directory.images, { mode: 0o755 });
    writeFileSync(directory.kubeconfig, '', { mode: 0o644 });
    protectDirectory(directory, false);
    const modeOf = (path: string) => statSync(path).mode & 0o777;
    const { images, kubeconfig, nodes, pki, runtime, store, volumes } = directory;
    const folders = [images, nodes, pki, runtime, store, volumes];
    expect(folders.map(modeOf)).toEqual(folders.map(() => 0o700));
    expect(modeOf(kubeconfig)).toBe(0o600);
  } finally {
    rmSync(directory.root, { recursive: true });
  }
});
