// How the status of a pod in the embedded cluster says that a container runs without an image.

/** The name that asks for the machine's own files, and the imageID of a container that has them. */
export const HOST_IMAGE = 'host';

/** The imageID of a container that has them although nobody asked for that. */
export const HOST_FALLBACK_ID = 'host://fallback';

/** The reason of the event that says why. */
export const IMAGE_NOT_USED = 'ImageNotUsed';
