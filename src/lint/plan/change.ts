// The input of a rule: an application, and the version from which it is upgraded.
import type { KubernetesObject } from '../../api/meta/object.ts';
import { applicationOf, type Application } from './application.ts';
import type { Problem } from './finding.ts';
import type { Renders, RulesOf } from './renders.ts';

export interface Change {
  /** Empty if nothing is upgraded. */
  readonly before: Application;
  readonly after: Application;
  readonly renders: Renders;
  readonly rulesOf: RulesOf;
}

export type Rule = (change: Change) => Problem[];

export function changeOf(renders: Renders, rulesOf: RulesOf): Change {
  const { previous, current, upgraded } = renders;
  const after = applicationOf(previous ? (upgraded ?? current) : current);
  return { before: applicationOf(previous ?? []), after, renders, rulesOf };
}

const KEPT_BY_HELM = { 'helm.sh/resource-policy': 'keep' };
/** Plain manifests may be applied by any of these tools. */
const KEPT_BY_ALL = {
  ...KEPT_BY_HELM,
  'argocd.argoproj.io/sync-options': 'Prune=false',
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
};

/** The annotations that keep an object when it leaves the application. */
function keepingAnnotations({ renders }: Change): [key: string, value: string][] {
  return Object.entries(renders.release === undefined ? KEPT_BY_ALL : KEPT_BY_HELM);
}

export function isKept({ metadata }: KubernetesObject, change: Change): boolean {
  return keepingAnnotations(change).some(([key, value]) =>
    metadata.annotations?.[key]?.includes(value),
  );
}
