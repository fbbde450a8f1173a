// The files in testing/ were written by `ordinal backup` of a released version. Never regenerate
// them: users have such backups. The key beside them protects nothing else.
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { decompress } from '../../../core/volume-copy/decompress.ts';
import { readBackup } from '../read/read-backup.ts';
import { openLocation } from '../storage/open-location.ts';

const inTesting = (file: string) => join(import.meta.dirname, '../testing', file);

it.for([
  { file: 'format-1', format: 1, set: 'db', claim: 'data-db-0', kind: 'tar' },
  { file: 'format-2', format: 2, set: 'raw', claim: 'data-raw-0', kind: 'raw' },
  { file: 'format-3', format: 3, set: 'db', claim: 'data-db-0', kind: 'tar' },
  { file: 'format-4', format: 4, set: 'deployment.wiki', claim: 'pages', kind: 'tar' },
  { file: 'format-4-encrypted', format: 4, set: 'deployment.wiki', claim: 'pages', kind: 'tar' },
])('reads the objects and the data of $file', async ({ file, format, set, claim, kind }) => {
  const place = await openLocation(inTesting(`${file}.tar`), {});
  const identityFiles = [inTesting('released-formats.key')];
  const backup = await readBackup(place, `default.${set}`, { identityFiles });
  expect(backup.info).toMatchObject({ format, set: `default/${set}` });
  const workload = format === 4 ? 'Deployment' : 'StatefulSet';
  expect(backup.objects.map((object) => object.kind)).toContain(workload);
  expect(backup.volumes).toMatchObject([{ claim, kind }]);
  const volume = backup.volumes[0]!;
  const data = await buffer(decompress(backup.data(volume), volume.compression));
  expect(data.includes('rows of a released version')).toBe(true);
});
