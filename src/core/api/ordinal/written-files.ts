// What a node of the embedded cluster answers at
// `/api/v1/nodes/NODE/proxy/writtenFiles/NAMESPACE/POD`: the regular files in the places to which
// the running containers of a pod can write. With `?stored=true`, up to a million files of each PVC
// are listed and flushed to their disks, and SQLite databases among them come with their contents.

export interface WrittenFile {
  /** The path of the file inside the container. */
  readonly path: string;
  readonly size: number;
  /** The permission bits. */
  readonly mode: number;
  readonly modifiedMs: number;
  /** Absent: the file system does not record it. */
  readonly createdMs?: number | undefined;
  /** A consistent copy of a SQLite database, in base64 and by suffix: ``, `-wal`, `-journal`. */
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
