// The input of a rule: an application, and the version from which it is upgraded.
import type { KubernetesObject } from '../../api/meta/object.ts';
import { applicationOf, isHook, type Application } from './application.ts';
import type { Problem } from './finding.ts';
import { identityOf } from './object-names.ts';
import type { Renders, RulesOf } from './renders.ts';

export interface Change {
  /** Empty if nothing is upgraded. Objects that a cluster has are as it has them. */
  readonly before: Application;
  /** The manifests from which `before` came. */
  readonly applied: Application;
  readonly after: Application;
  /** By `identityOf`. Empty without a cluster. */
  readonly live: ReadonlyMap<string, KubernetesObject>;
  readonly renders: Renders;
  readonly rulesOf: RulesOf;
}

export type Rule = (change: Change) => Problem[];

export function changeOf(renders: Renders, rulesOf: RulesOf): Change {
  const { previous, current, upgraded } = renders;
  const after = applicationOf(previous ? (upgraded ?? current) : current);
  const live = new Map(renders.live?.map((object) => [identityOf(object), object]));
  const applied = applicationOf(previous ?? []);
  const present = (previous ?? []).map((object) => live.get(identityOf(object)) ?? object);
  const before = live.size === 0 ? applied : applicationOf(present);
  return { before, applied, after, live, renders, rulesOf };
}

/** Without a cluster, all objects of the previous version are assumed to exist. */
export const stillExists = (old: KubernetesObject, { renders, live }: Change) =>
  renders.live === undefined || live.has(identityOf(old));

const KEPT_BY_HELM = { 'helm.sh/resource-policy': 'keep' };
/** Plain manifests may be applied by any of these tools. */
const KEPT_BY_ALL = {
  ...KEPT_BY_HELM,
  'argocd.argoproj.io/sync-options': 'Prune=false',
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
};

/** The annotations that keep an object when it leaves the application. */
export function keepingAnnotations({ renders }: Change): [key: string, value: string][] {
  return Object.entries(renders.release === undefined ? KEPT_BY_ALL : KEPT_BY_HELM);
}

export function isKept(object: KubernetesObject, change: Change): boolean {
  const { metadata } = change.live.get(identityOf(object)) ?? object;
  return keepingAnnotations(change).some(([key, value]) =>
    metadata.annotations?.[key]?.includes(value),
  );
}

/** Whether the upgrade deletes an object of the previous version. */
export function isDeleted(old: KubernetesObject, change: Change): boolean {
  const leaves = !change.after.objects.has(identityOf(old)) && !isHook(old);
  return leaves && stillExists(old, change) && !isKept(old, change);
}
