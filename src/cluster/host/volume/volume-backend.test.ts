import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { ExpansionRefusedError } from '../../controllers/persistentvolume/volume-backend.ts';
import { createVolumeBackend } from './volume-backend.ts';

let root: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'ordinal-volumes-'));
});

afterEach(() => rm(root, { recursive: true, force: true }));

const buildVolume = (spec: PersistentVolume['spec']): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'pv' },
  spec,
});

describe('SS-869: the data of a released volume', () => {
  it('is deleted with its directory, and a second deletion succeeds', async () => {
    const backend = createVolumeBackend({ directory: root });
    const path = join(root, 'pvc-1');
    await mkdir(join(path, 'deep'), { recursive: true });
    await writeFile(join(path, 'deep', 'file'), 'data');
    const volume = buildVolume({ local: { path } });
    await backend.delete(volume);
    expect(await readdir(root)).toEqual([]);
    await backend.delete(volume);
  });

  it.each([
    ['outside', '/somewhere/else'],
    ['the directory of all volumes', ''],
    ['above', '../other'],
  ])('is not deleted if the path is %s', async (_, path) => {
    const directory = join(root, 'volumes');
    await mkdir(directory);
    await mkdir(join(root, 'other'));
    const local = { path: path.startsWith('/') ? path : join(directory, path) };
    await expect(createVolumeBackend({ directory }).delete(buildVolume({ local }))).rejects.toThrow(
      /its data was not deleted$/,
    );
    expect(await readdir(root)).toEqual(['other', 'volumes']);
  });

  it('is not deleted for a hostPath outside /tmp', async () => {
    const hostPath = { path: '/var/lib/ordinal-does-not-exist' };
    await expect(
      createVolumeBackend({ directory: root }).delete(buildVolume({ hostPath })),
    ).rejects.toThrow();
  });
});

it('creating a volume also creates the missing volumes directory', async () => {
  const directory = join(root, 'a', 'b');
  await createVolumeBackend({ directory }).create(buildVolume({ local: { path: 'x' } }));
  expect(await readdir(directory)).toEqual([]);
});

it('a raw block volume is refused with the reason', async () => {
  const volume = buildVolume({ volumeMode: 'Block', local: { path: join(root, 'pvc-1') } });
  const made = createVolumeBackend({ directory: root }).create(volume);
  await expect(made).rejects.toThrow('raw block volumes need root and loop devices');
});

it('SS-874: a directory volume can be expanded up to the maximum size, and no further', async () => {
  const backend = createVolumeBackend({ directory: root });
  const volume = buildVolume({ local: { path: join(root, 'pvc-1') } });
  expect(await backend.grow(volume, '2Ti')).toBe(true);
  await expect(backend.grow(volume, '500Pi')).rejects.toThrow(ExpansionRefusedError);
});
