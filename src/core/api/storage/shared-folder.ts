// How the embedded cluster reports that volumes of different nodes are one folder of the machine.

/** The reason of the event about each pod that mounts such a volume. */
export const VOLUME_FOLDER_SHARED = 'VolumeFolderShared';
