import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { noGnuPrograms } from '../../../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../../cluster/node/runtime/skip-reasons.fixture.ts';
import { writableTestPath } from '../../../../core/volume-copy/local-shell.fixture.ts';
import { unlinkSharedInodesScript } from './shared-inodes.ts';

test('no file with a second name is left, and excluded ones stay', skipFor(noGnuPrograms), () => {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-inodes-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const script = `mkdir '#recycle' old; echo one >single; echo two >table; ln table '#recycle/table'
    echo odd >./-odd; ln ./-odd "old/$(printf 'a\\n* \\351')"
    ${unlinkSharedInodesScript(writableTestPath(root), ['#recycle'])}
    find . -type f -links +1; cat single '#recycle/table'`;
  expect(execFileSync('sh', ['-ec', script], { cwd: root }).toString()).toBe('one\ntwo\n');
});
