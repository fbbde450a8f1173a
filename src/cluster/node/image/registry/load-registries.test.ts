import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadRegistries } from './load-registries.ts';

const LOGIN = 'configs: {reg.lan: {auth: {username: me, password: geheim}}}';
const TLS = 'configs: {reg.lan: {tls: {insecure_skip_verify: true}}}';

test.each([
  ['that others can read', LOGIN, 0o644, 0o711, 1],
  ['of its owner only', LOGIN, 0o600, 0o755, 0],
  ['in a closed folder', LOGIN, 0o644, 0o700, 0],
  ['without a login', TLS, 0o644, 0o755, 0],
])(
  'registries.yaml gets a warning only if other users can read its credentials: a file %s',
  async (_, text, mode, folderMode, count) => {
    const folder = mkdtempSync(join(tmpdir(), 'ordinal-registries-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'registries.yaml');
    expect((await loadRegistries(path)).notes).toEqual([]);
    writeFileSync(path, text);
    chmodSync(path, mode);
    chmodSync(folder, folderMode);
    const { notes, configs } = await loadRegistries(path);
    expect(configs.has('reg.lan')).toBe(true);
    expect(notes).toHaveLength(count);
    for (const note of notes) expect(note).toContain(`chmod 600 ${path}`);
  },
);
