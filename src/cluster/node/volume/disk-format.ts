// File systems that a volume's disk can have, and the tools of each.

export type DiskFormatName = 'ext4' | 'xfs';

export interface DiskFormat {
  /** Smaller disks are rounded up to this size. */
  readonly leastBytes: number;
  /** File system overhead that `df` does not count. It is added to the disk's size. */
  readonly ownBytes: number;
  /** The mkfs command for an image file. */
  make(file: string): readonly string[];
  readonly mountOptions: string;
  /** The command for an online resize. */
  growMounted(place: { readonly device: string; readonly path: string }): readonly string[];
  /** The command for an offline resize, if supported. */
  growFile?(file: string): readonly string[];
  /** The default number of reserved blocks in a file system of this size. */
  usualReserve(blocks: number): number;
  /** Reserves blocks until the next unmount, including blocks that are freed later. */
  reserve(
    place: { readonly device: string; readonly path: string },
    blocks: number,
  ): readonly string[];
}

const MIB = 1024 * 1024;
/**
 * The size of the xfs log. This is the minimum for mkfs.xfs, and its default for disks of up to 128
 * GiB.
 */
const XFS_LOG_BYTES = 64 * MIB;
const LAZY = 'nodiscard,lazy_itable_init=1,lazy_journal_init=1';

/**
 * Checks and grows an unmounted ext4. A repairing check creates lost+found and fails if no inode is
 * free, so such a file system is only checked read-only. e2fsck exits with 1 after a repair.
 */
const GROW_EXT4_FILE = `e2fsck -p -E journal_only "$1"
if [ $? -le 1 ] && dumpe2fs -h "$1" | grep -q '^Free inodes: *0$' && e2fsck -f -n "$1"; then
  resize2fs -f "$1"
else
  e2fsck -f -p "$1" || [ $? = 1 ] && resize2fs "$1"
fi`;

export const DISK_FORMATS: Readonly<Record<DiskFormatName, DiskFormat>> = {
  ext4: {
    leastBytes: 4 * MIB,
    ownBytes: 0,
    // Unused inode tables stay sparse in the file.
    make: (file) => ['mkfs.ext4', '-q', '-F', '-m', '0', '-E', LAZY, file],
    // With `errors=remount-ro`, writes fail when the host's disk is full, instead of appearing to
    // succeed. With `minixdf`, `df` shows the whole size, as the PVC does.
    mountOptions: 'noinit_itable,errors=remount-ro,minixdf',
    growMounted: ({ device }) => ['resize2fs', device],
    growFile: (file) => ['sh', '-c', GROW_EXT4_FILE, 'sh', file],
    usualReserve: (blocks) => Math.min(Math.floor(blocks / 50), 4096),
    reserve: ({ device }, blocks) => [
      'sh',
      '-c',
      'echo "$1" >"/sys/fs/ext4/${2##*/}/reserved_clusters"',
      'sh',
      `${blocks}`,
      device,
    ],
  },
  xfs: {
    leastBytes: 300 * MIB,
    ownBytes: XFS_LOG_BYTES,
    make: (file) => ['mkfs.xfs', '-q', '-K', '-l', `size=${XFS_LOG_BYTES}`, file],
    // Skips the UUID check, because copies of a disk share its UUID.
    mountOptions: 'nouuid',
    growMounted: ({ path }) => ['xfs_growfs', path],
    usualReserve: (blocks) => Math.min(Math.floor(blocks / 20), 8192),
    reserve: ({ path }, blocks) => ['xfs_io', '-x', '-c', `resblks ${blocks}`, path],
  },
};

export interface DiskTools {
  /** The kernel lets us grow ext4 while it is mounted (CAP_SYS_RESOURCE). */
  readonly growsMountedExt4: boolean;
  readonly hasXfs: boolean;
}

/** Chooses ext4, unless only xfs could be expanded under a running pod. */
export function chooseFormat(bytes: number, tools: DiskTools): DiskFormatName {
  const isXfs = !tools.growsMountedExt4 && tools.hasXfs && bytes >= DISK_FORMATS.xfs.leastBytes;
  return isXfs ? 'xfs' : 'ext4';
}
