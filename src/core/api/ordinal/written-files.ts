// The response of an embedded node at `/api/v1/nodes/NODE/proxy/writtenFiles/NAMESPACE/POD`. It
// lists the regular files in all locations that the pod's running containers can write to. With
// `?stored=true`, the node lists up to a million files of each PVC, flushes them to disk, and
// includes the contents of SQLite databases.

export interface WrittenFile {
  /** The path of the file inside the container. */
  readonly path: string;
  readonly size: number;
  /** The permission bits. */
  readonly mode: number;
  readonly modifiedMs: number;
  /** Absent: the file system does not record it. */
  readonly createdMs?: number | undefined;
  /**
   * A consistent copy of a SQLite database. The keys are the suffixes of its files (the empty
   * string, `-wal` and `-journal`), and the values are their contents in base64.
   */
  readonly sqlite?: Readonly<Record<string, string>> | undefined;
  /** `container` is the writable layer, and `imageVolume` an anonymous VOLUME of the image. */
  readonly storage: 'container' | 'emptyDir' | 'imageVolume' | 'claim';
  /** For `emptyDir` and `claim`: the name of the volume in the pod. */
  readonly volume?: string;
}

export interface ContainerFiles {
  readonly name: string;
  /** One of the container's writable locations has more files than are listed. */
  readonly truncated: boolean;
  /** True if at least one of the truncated locations is a PVC. */
  readonly claimsTruncated?: boolean;
  readonly files: readonly WrittenFile[];
}

export interface WrittenFiles {
  readonly containers: readonly ContainerFiles[];
}
