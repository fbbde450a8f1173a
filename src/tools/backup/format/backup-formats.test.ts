// All new backups outside restic have one format, whatever they contain.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, it, onTestFinished } from 'vitest';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { writeBackup } from '../create/writing/write-backup.ts';
import { readBackup } from '../read/read-backup.ts';
import { folderLocation } from '../storage/folder-location.ts';
import { clusterOriginOf } from './cluster-id.ts';

const client = { resource: () => ({ get: async () => ({ metadata: { uid: 'here' } }) }) };
const objects = [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'password' } }];
const DETAILS = {
  'a set': {},
  'a release': { covers: ['shop.web'] },
  'replaced data': { previous: { replacedBy: 'another', isKept: true } },
};

it.for([
  { what: 'a set', encrypts: false, format: 4, cluster: 'here' },
  { what: 'a set', encrypts: true, format: 4, cluster: 'here' },
  { what: 'a release', encrypts: false, format: 4, cluster: 'here' },
  { what: 'a release', encrypts: true, format: 4, cluster: 'here' },
  { what: 'replaced data', encrypts: true, format: 4, cluster: undefined },
] as const)(
  'a backup of $what (encrypted: $encrypts) is written in format $format',
  async (row) => {
    const root = mkdtempSync(join(tmpdir(), 'ordinal-formats-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const identity = await generateIdentity();
    const keyFile = join(root, 'key.txt');
    writeFileSync(keyFile, identity);
    const place = folderLocation(root, Date.now);
    const wanted = {
      cluster: { client } as unknown as OpenCluster,
      set: 'shop/web',
      objects,
      recipients: row.encrypts ? [await identityToRecipient(identity)] : undefined,
      collect: async () => ({ objects, leftOut: [], details: DETAILS[row.what] }),
    };
    const { name } = await writeBackup(place, wanted, operationContextOf({}));
    const read = await readBackup({ place, backup: name }, undefined, { identityFiles: [keyFile] });
    expect([read.info.format, read.info.cluster]).toEqual([row.format, row.cluster]);
    expect(clusterOriginOf(read.info, { system: 'here' })).toBe('own');
    expect(read.objects).toMatchObject(objects);
  },
);
