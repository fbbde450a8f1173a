// Runs the scripts that look at a volume on directories, and on files in place of devices.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { commandLine } from '../../base/pure/command.ts';
import {
  emptinessScript,
  judgeEmptiness,
  notEmptyText,
  reserveCommand,
} from './judge-emptiness.ts';

const root = fs.mkdtempSync(join(tmpdir(), 'ordinal-emptiness-'));
afterAll(() => fs.rmSync(root, { recursive: true }));

const claimOf = (spec: object = {}, annotations = {}) =>
  ({ metadata: { namespace: 'shop', name: 'data', annotations }, spec }) as PersistentVolumeClaim;
const PROVISIONED = { 'volume.kubernetes.io/storage-provisioner': 'disks.example.com' };
const EMPTY = { is: 'empty' };
const data = (found: unknown, isReadable = true) => ({ is: 'data', found, isReadable });

function examine(claim: PersistentVolumeClaim, path: string, prelude = '') {
  const script = `${prelude}\n${emptinessScript(claim, path)}`;
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
  return judgeEmptiness(claim, status === 0 ? undefined : stdout || stderr);
}

describe('a file system', () => {
  function withFiles(...names: string[]) {
    const path = fs.mkdtempSync(join(root, 'volume-'));
    for (const name of names) fs.writeFileSync(join(path, name), '');
    return examine(claimOf({}, PROVISIONED), path);
  }

  test("is empty if it has nothing but the storage's own entries", () => {
    expect(withFiles()).toEqual(EMPTY);
    expect(withFiles('lost+found', '.snapshot', '#recycle')).toEqual(EMPTY);
  });

  test('has data if it has any other file, even a hidden one or one of no bytes', () => {
    expect(withFiles('lost+found', '.pgpass')).toEqual(data('.pgpass'));
  });

  test('has data in .config, unless it is JuiceFS', () => {
    expect(withFiles('.config')).toEqual(data('.config'));
    expect(withFiles('.config', '.accesslog', '.stats')).toEqual(EMPTY);
  });

  test('is not taken for empty if it cannot be read', () => {
    expect(examine(claimOf(), join(root, 'missing'))).toEqual(
      data(expect.stringContaining('it cannot be read'), false),
    );
  });
});

describe.skipIf(process.platform !== 'linux')('a block device', () => {
  const MIB = 1024 * 1024;
  /** It has one zero in 256 bytes, as an encrypted disk has. */
  const NOISE = createHash('shake256', { outputLength: MIB }).digest();

  function withBytes(size: number, bytes: Uint8Array, { at = 0, annotations = {} } = {}) {
    const path = join(fs.mkdtempSync(join(root, 'device-')), 'disk');
    const file = fs.openSync(path, 'w');
    fs.ftruncateSync(file, size);
    fs.writeSync(file, bytes, 0, bytes.length, at);
    fs.closeSync(file);
    const claim = claimOf({ volumeMode: 'Block' }, annotations);
    return examine(claim, path, `blockdev() { echo ${size}; }`);
  }

  test('is empty if it has only zeros', () => {
    expect(withBytes(128 * MIB, Buffer.of(0))).toEqual(EMPTY);
  });

  test('has data if its last byte is set, even on a large new disk', () => {
    const size = 1024 * MIB;
    const found = withBytes(size, Buffer.of(1), { at: size - 1, annotations: PROVISIONED });
    expect(found).toEqual(data('data on its device'));
  });

  test('with random bytes is empty only if a provisioner has made it', () => {
    expect(withBytes(MIB, NOISE, { annotations: PROVISIONED })).toEqual(EMPTY);
    expect(withBytes(MIB, NOISE)).toEqual(data('random bytes on its device'));
  });
});

test('a script that fails proves nothing, even without output', () => {
  const claim = claimOf({}, PROVISIONED);
  expect(judgeEmptiness(claim, 'sh: killed\n')).toEqual(
    data('it cannot be read: sh: killed', false),
  );
  expect(judgeEmptiness(claim, '')).toMatchObject({ is: 'data', isReadable: false });
});

test('the message names at most five entries, without control characters', () => {
  const claim = claimOf({ volumeName: 'pv-1' });
  const result = judgeEmptiness(claim, 'ordinal-found:./a\u001B\nin ./b\n./c\n./d\n./e\n./f\n');
  expect(result).toEqual(data('a?, in ./b, c, d, e'));
  expect(notEmptyText(claim, { found: 'a, b' })).toMatch(/shop\/data .* pv-1, .*\(a, b\)/);
});

test('the advice reserves a volume for the name of the PVC, also one that was released', () => {
  expect(commandLine(reserveCommand(claimOf(), 'pv-2'))).toBe(
    `kubectl patch pv pv-2 -p '{"spec":{"claimRef":{"namespace":"shop","name":"data","uid":null}}}'`,
  );
});
