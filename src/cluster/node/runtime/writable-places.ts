// Records which host directories store the files that a container writes. The record is made when
// the container starts, because that is when the symlinks in its mount paths are resolved.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readRecord } from './disk-record.ts';
import type { Layer } from './root-view.ts';
import type { ContainerMount } from './runtime.ts';

/** A mount in the container. It hides whatever earlier places have at its path. */
export interface WritableMount {
  /** In the container. */
  readonly at: string;
  /** The path on the host. Absent if the place is read-only or does not belong to the container. */
  readonly source?: string;
  /** For a volume of the pod: its `mountPath`. */
  readonly mountPath?: string;
  readonly isImageVolume?: boolean;
}

const fileIn = (containerDirectory: string) => join(containerDirectory, 'places.json');

/** `ownFiles` are those that the runtime has put into the container, such as /etc/hosts. */
export function recordWritableMounts(
  containerDirectory: string,
  root: {
    layers: readonly Layer[];
    mounts: readonly ContainerMount[];
    ownFiles: readonly string[];
  },
): void {
  const places = root.layers.map(({ at, writable: source, isImageVolume }) => {
    const mountPath = root.mounts.find(({ hostPath }) => hostPath === source)?.containerPath;
    // /dev gets no source, because all containers share the directory behind it.
    return at === '/dev' ? { at } : { at, source, mountPath, isImageVolume };
  });
  const all = [...places, ...root.ownFiles.map((at) => ({ at }))];
  writeFileSync(fileIn(containerDirectory), JSON.stringify(all));
}

/** Undefined for a plain process, and for a container that an earlier release has started. */
export function readWritableMounts(
  containerDirectory: string,
): readonly WritableMount[] | undefined {
  return readRecord<WritableMount[]>(fileIn(containerDirectory));
}
