// The columns of the backup guide's advice on Redis. The hooks are taken from the guide's text.
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { at } from '../support/source-files.ts';
import { backUp, restoredRows } from './backup-cells.ts';
import { MEMBER, ROWS } from './stock-databases.ts';
import type { Edit, StockSet } from './stock-set.ts';
import { expectQuietSuccess, type Cell } from './verdicts.ts';

const PASSWORD = 'for-tests';

function fromGuide(pattern: RegExp): string {
  const guide = readFileSync(at('docs/guides/backup.md'), 'utf8');
  const found = pattern.exec(guide.slice(guide.indexOf('### Redis')))?.[1];
  if (found === undefined) throw new Error(`the guide's section on Redis lacks ${pattern}`);
  return found;
}

const hookOption = () => ['--before', fromGuide(/--before '([^']+)'/)];

function hookAnnotations(): Edit {
  const { metadata } = parse(fromGuide(/```yaml\n([^`]+)```/)) as { metadata: Edit };
  return metadata;
}

async function expectRestored(set: StockSet, ...options: string[]): Promise<string> {
  const backup = await backUp(set, ...options);
  expectQuietSuccess(backup);
  expect(await restoredRows(set, backup), 'the restored rows').toBe(ROWS);
  return 'restores the rows';
}

/** Runs a backup between two shell commands, of which the first keeps Redis from saving. */
async function failedBackup(
  set: StockSet,
  { cause, repair }: { cause: string; repair: string },
  ...options: string[]
): Promise<string> {
  const { directory } = set.stage;
  await set.write();
  await set.namespace.shell(MEMBER, cause);
  const { succeeded, text } = await set.ordinal('backup', directory, set.word, ...options);
  await set.namespace.shell(MEMBER, repair);
  expect(succeeded, 'the backup succeeds').toBe(false);
  expect(text).toContain('ORD_BACKUP_HOOK');
  return text;
}

const NO_CREDENTIALS = {
  cause: `redis-cli -e config set requirepass ${PASSWORD}`,
  repair: `REDISCLI_AUTH=${PASSWORD} redis-cli -e config set requirepass ''`,
};
const CANNOT_SAVE = { cause: 'chmod u-w /data', repair: 'chmod u+w /data; redis-cli -e save' };

const hookCell =
  (edit: () => Edit, options: () => string[]): Cell =>
  async (set) => {
    await set.apply(edit());
    await expectRestored(set, ...options());
    expect(await failedBackup(set, NO_CREDENTIALS, ...options())).toContain('NOAUTH');
    await failedBackup(set, CANNOT_SAVE, ...options());
    return 'restores the rows, and fails without credentials or if Redis cannot save';
  };

export const REDIS_CELLS: Readonly<Record<string, Cell>> = {
  'hook-option': hookCell(() => ({}), hookOption),
  'hook-annotation': hookCell(hookAnnotations, () => []),
  async 'hook-password'(set) {
    await set.apply({ args: ['--requirepass', PASSWORD], env: { REDISCLI_AUTH: PASSWORD } });
    return await expectRestored(set, ...hookOption());
  },
  async appendonly(set) {
    const earlier = await set.write();
    await set.namespace.shell(MEMBER, 'redis-cli -e config set appendonly yes');
    await set.apply({ args: ['--appendonly', 'yes'] });
    expect(await set.count(earlier), 'the rows from before the change').toBe(ROWS);
    return await expectRestored(set);
  },
};
