// What decides whether the settings of a new copy lead to the original's members. Pure.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';

export interface Copying {
  readonly copy: AnySet;
  /** All objects of the backup. */
  readonly stored: readonly KubernetesObject[];
  /** Those of them that run in the copy. */
  readonly copied: readonly KubernetesObject[];
  /** A workload's settings there. A namespace from the downward API changes, a spelled one not. */
  readonly settingsInCopy: (workload: KubernetesObject) => string;
}

/** Under another name, no short name leads to the copy. Over a link, it may lead to either set. */
export const keepsShortNames = (set: AnySet, copy: AnySet) =>
  nameOf(set) === nameOf(copy) && namespaceOf(set) !== namespaceOf(copy);

/** The Service of a set resolves to its members, as in `gcomm://db`. */
export function namesOwnService(settings: string, { spec }: AnySet): boolean {
  const hosts = settings.matchAll(/(?<![\w.-]|[^/]\/)[a-z][a-z0-9-]*(?![\w=-])/g);
  return [...hosts].some(([host]) => host === spec?.serviceName);
}
