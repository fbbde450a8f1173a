import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { noGnuPrograms } from '../../../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../../cluster/node/runtime/skip-reasons.fixture.ts';
import { writableTestPath } from '../../../../core/volume-copy/local-shell.fixture.ts';
import { deleteUnsafeFilesScript } from './unsafe-files.ts';

function afterDeletion(before: string, after: string, keepsHoles = false) {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-inodes-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const options = { excluded: ['#recycle'], keepsHoles };
  const script = [before, deleteUnsafeFilesScript(writableTestPath(root), options), after];
  return execFileSync('sh', ['-ec', script.join('\n')], { cwd: root }).toString();
}

test('no file with a second name is left, and excluded ones stay', skipFor(noGnuPrograms), () => {
  const before = `mkdir '#recycle' old; echo one >single; echo two >table; ln table '#recycle/table'
    echo odd >./-odd; ln ./-odd "old/$(printf 'a\\n* \\351')"`;
  const after = "find . -type f -links +1; cat single '#recycle/table'";
  expect(afterDeletion(before, after)).toBe('one\ntwo\n');
});

test('FIFOs go, and files with holes only if the backup has holes', skipFor(noGnuPrograms), () => {
  const before = 'mkfifo pipe; truncate -s 9M "a hole"; head -c 2M /dev/urandom >full';
  expect(afterDeletion(before, 'ls')).toBe('a hole\nfull\n');
  expect(afterDeletion(before, 'ls', true)).toBe('full\n');
});
