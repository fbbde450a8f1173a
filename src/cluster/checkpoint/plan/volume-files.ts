// Which files of `volumes/` belong in a checkpoint, and how they are copied.

/** The marker files beside a volume; see node/volume/volume-disks.ts. */
const MARKER = /\.(growing|full|shared)$/;
/** Incomplete files, and disk images that were unpacked into directories. */
const LEFT_OUT = /\.(new|unpacked)$/;

export interface VolumeFiles {
  /** The names of the volumes that pods may write to, without the `.disk` suffix. */
  readonly live: readonly string[];
  /**
   * The files that never change and can be hard-linked instead of copied: snapshots, the disks of
   * read-only volumes, and markers.
   */
  readonly unchanging: readonly string[];
}

export function classifyVolumeFiles(names: readonly string[]): VolumeFiles {
  const live = new Set<string>();
  const unchanging: string[] = [];
  for (const name of names.filter((candidate) => !LEFT_OUT.test(candidate))) {
    const volume = name.replace(/\.disk$/, '');
    if (name === 'snapshots' || MARKER.test(name)) unchanging.push(name);
    else if (!names.includes(`${volume}.shared`)) live.add(volume);
    else if (name !== volume) unchanging.push(name);
  }
  return { live: [...live], unchanging };
}
