// Tells kinds apart by their API group too, because a custom kind may have the name of another.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';
import type { KubernetesObject } from './object.ts';

type Typed = Pick<KubernetesObject, 'apiVersion' | 'kind'>;

export const apiGroupOf = ({ apiVersion }: Typed) =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';

/** `apps/StatefulSet`, `/Secret`. */
export const groupKindOf = (object: Typed) => `${apiGroupOf(object)}/${object.kind}`;

export const isClaim = (object: KubernetesObject): object is PersistentVolumeClaim =>
  groupKindOf(object) === '/PersistentVolumeClaim';

export const isVolume = (object: KubernetesObject): object is PersistentVolume =>
  groupKindOf(object) === '/PersistentVolume';
