import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi, type TestContext } from 'vitest';
import { skipWithout } from './needs-tools.fixture.ts';

test('a client in a folder of the user counts as installed, and other programs there do not', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-tools-'));
  context.onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const tools = ['helmfile', 'tool-of-pods'];
  for (const tool of tools) writeFileSync(join(folder, tool), '', { mode: 0o755 });
  vi.stubEnv('PATH', folder).stubEnv('NOTHING_MISSING', '');
  const skip = vi.fn();
  skipWithout({ skip } as unknown as TestContext, tools);
  expect(skip).toHaveBeenCalledWith(true, 'not installed, or only of BusyBox: tool-of-pods');
});
