// What file systems and storage servers put into the root of a volume by themselves. These entries
// do not count as data, and nothing deletes them.

export const STORAGE_ENTRIES: readonly string[] = [
  // ext4, and its quota files
  'lost+found',
  'aquota.user',
  'aquota.group',
  // NetApp, PowerScale and Filestore; IBM Storage Scale; ZFS; CephFS
  '.snapshot',
  '~snapshot',
  '.snapshots',
  '.zfs',
  '.snap',
  // Dell Unity and PowerStore; GlusterFS
  '.etc',
  '.trashcan',
  '.glusterfs',
  // Synology and QNAP
  '@eaDir',
  '#recycle',
  '#snapshot',
  '@Recycle',
  '@Recently-Snapshot',
  '.@__thumb',
];

/** The `find` tests that exclude entries with these names. */
export const findExcludeNames = (names: readonly string[]) =>
  names.map((name) => `! -name '${name}'`).join(' ');

/** A `find` command that lists the root directory of a volume, without `STORAGE_ENTRIES`. */
export const dataEntries = (path: string) =>
  `find ${path} -mindepth 1 -maxdepth 1 ${findExcludeNames(STORAGE_ENTRIES)}`;
