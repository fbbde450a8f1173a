// The files in testing/ were written by `ordinal backup` of a released version. Never regenerate
// them: users have such backups.
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { decompress } from '../../volume-copy/decompress.ts';
import { openPlace } from '../storage/open-place.ts';
import { readBackup } from './read-backup.ts';

it.for([
  { format: 1, set: 'db', kind: 'tar' },
  { format: 2, set: 'raw', kind: 'raw' },
])('reads the objects and the data of format $format', async ({ format, set, kind }) => {
  const place = await openPlace(join(import.meta.dirname, `../testing/format-${format}.tar`), {});
  const backup = await readBackup(place, `default.${set}`);
  expect(backup.info).toMatchObject({ format, set: `default/${set}` });
  expect(backup.objects.map((object) => object.kind)).toContain('StatefulSet');
  expect(backup.volumes).toMatchObject([{ claim: `data-${set}-0`, kind }]);
  const volume = backup.volumes[0]!;
  const data = await buffer(decompress(backup.data(volume), volume.compression));
  expect(data.includes('rows of a released version')).toBe(true);
});
