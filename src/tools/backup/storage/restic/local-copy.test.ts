import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import type { ResticSnapshot } from '../../format/restic-snapshot.ts';
import { isWorthCopying, withLocalCopy } from './local-copy.ts';

const MIB = 2 ** 20;
const snapshotOf = (bytes: number, diskBytes = bytes): ResticSnapshot => {
  return { claim: 'shop/data', of: '', id: 'abc', kind: 'tar', bytes, diskBytes };
};

/** A script stands in for restic. It notes each call, and runs `onCopy` for `restic copy`. */
function stageWith({ onCopy = ':', bytes = 1000 } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-local-copy-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const script = `#!/bin/sh
mkdir -p "$RESTIC_REPOSITORY" "$RESTIC_CACHE_DIR"
echo "$*" >>${root}/calls; env >${root}/$2.env
if [ $2 = copy ]; then ${onCopy}; fi`;
  writeFileSync(join(root, 'restic'), script, { mode: 0o755 });
  writeFileSync(join(root, 'calls'), '');
  const TMPDIR = join(root, 'tmp');
  mkdirSync(TMPDIR);
  const warnings: string[] = [];
  const stop = new AbortController();
  const repositories = {
    base: 's3:host/bucket',
    environment: {
      PATH: `${root}:${process.env['PATH']}`,
      TMPDIR,
      RESTIC_PASSWORD_FILE: 'of-the-user',
      RESTIC_FROM_PASSWORD_COMMAND: 'of-the-user',
      RESTIC_CACHE_DIR: join(root, 'of-the-user'),
    },
    work: operationContextOf({ signal: stop.signal, warn: (text) => warnings.push(text) }),
    keyOf: (namespace: string) => `key of ${namespace}`,
  };
  return {
    source: { repositories, snapshot: snapshotOf(bytes) },
    warnings,
    stop,
    read: (file: string) => readFileSync(join(root, file), 'utf8'),
    leftovers: () => readdirSync(TMPDIR),
  };
}

test.for([
  ['many small files', snapshotOf(200 * MIB, 400 * MIB), 100_000, true],
  ['a few small files', snapshotOf(MIB), 500, false],
  ['large files among many small ones', snapshotOf(100_000 * MIB), 100_000, false],
  ['a small part of a million tiny files', snapshotOf(10 * MIB, 4000 * MIB), 5000, false],
] as const)('only many small files are worth a copy: %s', ([, snapshot, files, expected]) => {
  expect(isWorthCopying(snapshot, files)).toBe(expected);
});

test('the copy takes no lock, has a password of its own, and is removed', async () => {
  const { source, read, leftovers, warnings } = stageWith();
  await withLocalCopy(source, async (copy) => {
    await copy!.restic(['dump', copy!.id]);
  });
  expect(read('calls')).toMatch(
    /^--json init\n--json copy --no-lock .* abc\n--json .*dump latest\n$/,
  );
  expect(read('copy.env')).toContain('RESTIC_FROM_REPOSITORY=s3:host/bucket/volumes-shop\n');
  expect(read('copy.env')).toContain('RESTIC_FROM_PASSWORD=key of shop\n');
  expect(read('copy.env')).toMatch(/^RESTIC_PASSWORD=[0-9a-f]{64}$/m);
  expect(read('copy.env')).not.toContain('of-the-user');
  expect([leftovers(), warnings]).toEqual([[], []]);
});

test('the copy is removed if reading it fails', async () => {
  const { source, leftovers } = stageWith();
  await expect(withLocalCopy(source, () => Promise.reject(new Error('full')))).rejects.toThrow(
    'full',
  );
  expect(leftovers()).toEqual([]);
});

test.for([
  [{ onCopy: 'echo no space left >&2; exit 1' }, 'no space left'],
  [{ bytes: 2 ** 52 }, 'set TMPDIR'],
] as const)('without a copy, the original is read (%j)', async ([options, reason]) => {
  const { source, leftovers, warnings } = stageWith(options);
  const seen: unknown[] = [];
  await withLocalCopy(source, async (copy) => void seen.push(copy, leftovers()));
  expect(seen).toEqual([undefined, []]);
  expect(warnings).toEqual([expect.stringContaining(reason)]);
});

test('an interrupted copy is removed, and nothing more is read', async () => {
  const { source, read, leftovers, warnings, stop } = stageWith({ onCopy: 'exec tail -f "$0"' });
  const running = withLocalCopy(source, () => Promise.reject(new Error('it was read')));
  await expect.poll(() => read('calls'), { timeout: 10_000 }).toContain('copy');
  stop.abort(new Error('interrupted'));
  await expect(running).rejects.toThrow('interrupted');
  expect([leftovers(), warnings]).toEqual([[], []]);
});
