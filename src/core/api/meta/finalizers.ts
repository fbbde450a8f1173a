// Adds and removes finalizers. The functions return a copy, or the same object if nothing changes.
import type { KubernetesObject } from './object.ts';

export function containsFinalizer({ metadata }: KubernetesObject, finalizer: string): boolean {
  return metadata.finalizers?.includes(finalizer) === true;
}

/**
 * Returns the object with the finalizer added. Save the result before you create the resources that
 * the finalizer cleans up.
 */
export function addFinalizer<T extends KubernetesObject>(object: T, finalizer: string): T {
  if (containsFinalizer(object, finalizer)) return object;
  const finalizers = [...(object.metadata.finalizers ?? []), finalizer];
  return { ...object, metadata: { ...object.metadata, finalizers } };
}

/** The object without the finalizer. A terminating object is deleted when it has none left. */
export function removeFinalizer<T extends KubernetesObject>(object: T, finalizer: string): T {
  if (!containsFinalizer(object, finalizer)) return object;
  const finalizers = object.metadata.finalizers?.filter((name) => name !== finalizer);
  return { ...object, metadata: { ...object.metadata, finalizers } };
}
