// The columns of the commands that copy volumes: backups, restores, verifications and moves.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../scenarios/backups.ts';
import { ROWS } from './stock-databases.ts';
import { newWord, type Outcome, type StockSet } from './stock-set.ts';
import {
  expectDirectoryNamed,
  expectQuestion,
  expectQuietSuccess,
  expectSuccess,
  NOT_STORED,
  untouched,
  type Cell,
} from './verdicts.ts';

export const BY_STOP = '--without-snapshots';

export interface Backup extends Outcome {
  readonly folder: string;
  /** Of the rows that were written just before it. */
  readonly mark: string;
}

/** Writes rows and backs them up. Whatever the command does, the database must keep them. */
export async function backUp(set: StockSet, ...options: readonly string[]): Promise<Backup> {
  const folder = mkdtempSync(join(set.stage.directory, 'backups-'));
  const mark = await set.write();
  const outcome = await set.ordinal('backup', folder, set.word, ...options, ...TIMEOUT);
  expect(await set.count(mark), 'the rows of the database after its backup').toBe(ROWS);
  return { ...outcome, folder, mark };
}

export const PARTIAL_EXIT_CODE = 3;

/** A backup is partial if it lacks a known database. */
function expectStored(set: StockSet, backup: Outcome): void {
  const isComplete = set.isSound || set.row.database.isUnknown;
  expect(backup.exitCode, 'the exit code').toBe(isComplete ? 0 : PARTIAL_EXIT_CODE);
}

async function wholeBackup(set: StockSet): Promise<Backup> {
  const backup = await backUp(set);
  expectStored(set, backup);
  return backup;
}

/** Restores a backup into another namespace, and counts its rows there. */
export async function restoredRows(set: StockSet, { folder, mark }: Backup): Promise<number> {
  const copy = await set.stage.otherNamespace(newWord());
  try {
    const restore = ['restore', folder, set.word, '--new-namespace', copy.name, ...TIMEOUT];
    (set.isSound ? expectQuietSuccess : expectSuccess)(await set.ordinal(...restore));
    return await set.count(mark, copy);
  } finally {
    await copy.delete();
  }
}

function expectNotStored(set: StockSet, backup: Outcome): void {
  expect(backup.text).toContain('is empty, so the data may be elsewhere');
  if (set.row.database.isUnknown) return;
  expect(backup.text).toContain(NOT_STORED);
  expectDirectoryNamed(set, backup);
}

const backupCell =
  (...options: readonly string[]): Cell =>
  async (set) => {
    const backup = await backUp(set, ...options);
    expectStored(set, backup);
    const rows = await restoredRows(set, backup);
    if (!set.isSound) {
      expectNotStored(set, backup);
      expect(rows, 'the restored rows that the backup is said to lack').toBe(0);
      return `says that the data is missing, and exits with ${backup.exitCode}`;
    }
    expectQuietSuccess(backup);
    expect(rows, 'the restored rows').toBe(ROWS);
    return 'restores the rows';
  };

const verify: Cell = async (set) => {
  const backup = await wholeBackup(set);
  const { database } = set.row;
  const isolation = set.namespace.cluster.kind === 'real' ? ['--without-isolation'] : [];
  const count = set.isSound && database.countCommand?.(backup.mark);
  const run = count ? ['--run', `test "$(${count})" = ${ROWS}`] : [];
  const outcome = await untouched(set, backup.mark, () =>
    set.ordinal('backup', 'verify', backup.folder, set.word, ...isolation, ...run, ...TIMEOUT),
  );
  if (set.isSound) {
    expectQuietSuccess(outcome);
    return 'passes';
  }
  // An empty PVC is no evidence against a program that may never have saved.
  if ((database.savesLate ?? database.isUnknown) && outcome.succeeded) {
    expect(outcome.text).toContain('the copy has started empty');
    expectNotStored(set, backup);
    return 'passes, after the backup has said that the database is missing';
  }
  expect(outcome.succeeded, 'an empty PVC is verified').toBe(false);
  expect(outcome.text).toContain('inconclusive');
  return 'is inconclusive';
};

const restoreCell =
  (option: string): Cell =>
  async (set) => {
    const backup = await wholeBackup(set);
    const later = await set.write();
    const restore = () => set.ordinal('restore', backup.folder, set.word, option, ...TIMEOUT);
    if (!set.isSound) {
      expectQuestion(set, await untouched(set, later, restore));
      return 'asks';
    }
    expectQuietSuccess(await restore());
    expect(await set.count(backup.mark), 'the restored rows').toBe(ROWS);
    expect(await set.count(later), 'the rows that were written after the backup').toBe(0);
    return 'restores the rows';
  };

const move: Cell = async (set) => {
  const peer = await set.stage.peerNamespace();
  const { context, api } = peer.cluster;
  await peer.cluster.loadImages(['node', set.row.database.testImage]);
  const mark = await set.write();
  const target = ['--to', context, '--other-kubeconfig', api.kubeconfig];
  const run = () => set.ordinal('move', set.word, ...target, ...TIMEOUT);
  if (set.isSound) {
    expectQuietSuccess(await run());
    expect(await set.count(mark, peer), 'the rows in the other cluster').toBe(ROWS);
    return 'moves the rows';
  }
  const outcome = await untouched(set, mark, run);
  expect(outcome.succeeded, 'the move succeeds').toBe(false);
  // Of an unknown program, the move can only name the files that it has found.
  const { isUnknown, directory } = set.row.database;
  if (isUnknown) expect(outcome.text).toContain(`${directory}/`);
  else expectDirectoryNamed(set, outcome);
  expect([...peer.podNames(), ...peer.claimNames()], 'left in the other cluster').toEqual([]);
  return 'refuses';
};

export const BACKUP_CELLS: Readonly<Record<string, Cell>> = {
  snapshot: backupCell(),
  'without-snapshots': backupCell(BY_STOP),
  verify,
  'in-place': restoreCell('--in-place'),
  'one-member': restoreCell('--ordinal=0'),
};

/** It leaves no member behind, so it is the last column. */
export const MOVE_CELL = { move };
