// Finalizers: names that keep an object from going until each is taken off. Objects are not
// changed: the functions return another, or the same one where nothing is to do.
import type { KubernetesObject } from './object.ts';

export function containsFinalizer({ metadata }: KubernetesObject, finalizer: string): boolean {
  return metadata.finalizers?.includes(finalizer) === true;
}

/** The object with the finalizer, to be written before anything that it stands for is made. */
export function addFinalizer<T extends KubernetesObject>(object: T, finalizer: string): T {
  if (containsFinalizer(object, finalizer)) return object;
  const finalizers = [...(object.metadata.finalizers ?? []), finalizer];
  return { ...object, metadata: { ...object.metadata, finalizers } };
}

/** The object without the finalizer: once that is written, and no other is left, it goes. */
export function removeFinalizer<T extends KubernetesObject>(object: T, finalizer: string): T {
  if (!containsFinalizer(object, finalizer)) return object;
  const finalizers = object.metadata.finalizers?.filter((name) => name !== finalizer);
  return { ...object, metadata: { ...object.metadata, finalizers } };
}
