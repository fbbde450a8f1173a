import { expect, test } from 'vitest';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { DescribedBackup } from '../../format/backup-description.ts';
import type { BackupInfo } from '../../format/backup-format.ts';
import { volumeRecords } from '../../objects/volume-records.ts';
import { findHistoryBreaks } from '../../retention/find-breaks.ts';
import { unresolvedBreaks } from '../../retention/holds.ts';
import { warnOfHistoryBreaks } from './record-history.ts';

const dayOf = (day: number) => new Date(Date.UTC(2026, 0, day)).toISOString();

test('a second cluster is told once of the first, and only its own break is a warning', () => {
  const earlier: DescribedBackup[] = [];
  /** Backs up a PVC that was created on a day, and returns what is printed. */
  const backUp = (system: string, days: { created: number; now: number }) => {
    const created = dayOf(days.now);
    const name = `${created.replaceAll(/[-:]/g, '')}-shop.db`;
    const metadata = { namespace: 'shop', name: 'data', uid: `uid-${days.created}` };
    const objects = [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata }];
    const measure = { storedBytes: 1e7, files: 9, fileBytes: 1e7, compression: 'gz' };
    const measures = new Map([['shop/data', measure]]);
    const volumes = volumeRecords({ objects, measures, mayExist: () => false });
    const own: BackupInfo = { format: 1, created, ordinal: '', identity: { system }, volumes };
    const createdMs = new Map([['shop/data', Date.parse(dayOf(days.created))]]);
    const breaks = findHistoryBreaks({
      name,
      info: own,
      earlier,
      createdMs,
      unrecorded: new Map(),
    });
    const info = { ...own, breaks };
    const printed: string[] = [];
    const context = { warn: (text: string) => void printed.push(text) } as OperationContext;
    warnOfHistoryBreaks({ name, info, earlier }, context);
    earlier.push({ name, info });
    return printed.join('\n');
  };
  const openBreaks = () => unresolvedBreaks(earlier.at(-1)!, earlier, undefined);

  backUp('production', { created: 1, now: 2 });
  expect(backUp('staging', { created: 3, now: 4 })).toMatch(/^the location also has [^\n]*$/);
  expect(backUp('staging', { created: 3, now: 5 })).toBe('');
  // So far, staging may be production's rebuilt successor.
  expect(openBreaks()).toHaveLength(1);
  expect(backUp('production', { created: 1, now: 6 })).toBe('');
  expect(backUp('staging', { created: 3, now: 7 })).toBe('');
  expect(openBreaks()).toEqual([]);
  expect(backUp('staging', { created: 8, now: 9 })).toMatch(/^warning: .*was replaced/);
});
