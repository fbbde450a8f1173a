// Finds the tools and operators that manage an object, from its labels, annotations and owner
// references.
import { controllerOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isDetached, operatorLinksOf } from '../../catalog/plan/operated-volumes.ts';
import { FLUX_KINDS } from './deployers.ts';

export interface OwnerMark {
  /** `Flux`, `Argo CD` or `operator`. */
  readonly tool: string;
  readonly group: string;
  readonly kind: string;
  /** The owner's namespace. Argo CD omits it for the Applications in its own namespace. */
  readonly namespace: string | undefined;
  readonly name: string;
  /** Other tools set the same label, so it counts only if the owner exists. */
  readonly isGuess?: boolean;
}

const ARGO_CD = { tool: 'Argo CD', group: 'argoproj.io', kind: 'Application' };
/**
 * Matches a valid owner name. Anybody who can edit an object can write its labels and annotations,
 * and the names from them end up in printed commands.
 */
const NAME = /^[a-z0-9][a-z0-9.-]{0,252}$/;

export function ownerMarksOf(object: KubernetesObject): OwnerMark[] {
  return [
    ...fluxMarks(object),
    ...argoMarks(object),
    ...operatorMarks(object),
    ...labelMarks(object),
  ].filter(({ name, namespace }) => NAME.test(name) && NAME.test(namespace ?? name));
}

function fluxMarks({ metadata: { labels = {} } }: KubernetesObject): OwnerMark[] {
  return Object.entries(FLUX_KINDS).flatMap(([kind, { group, labels: prefix }]) => {
    const name = labels[`${prefix}/name`];
    const namespace = labels[`${prefix}/namespace`];
    return name ? { tool: 'Flux', group, kind, namespace, name } : [];
  });
}

function argoMarks({ metadata }: KubernetesObject): OwnerMark[] {
  const { labels = {}, annotations = {}, managedFields = [] } = metadata;
  const tracked =
    annotations['argocd.argoproj.io/tracking-id']?.split(':')[0] ??
    labels['argocd.argoproj.io/instance'];
  const instance = tracked ?? labels['app.kubernetes.io/instance'];
  if (!instance) return [];
  // An Application outside Argo CD's own namespace is called `NAMESPACE_NAME`.
  const [name = '', namespace] = instance.split('_').toReversed();
  const isGuess = !tracked && !managedFields.some(({ manager }) => manager === 'argocd-controller');
  return [{ ...ARGO_CD, namespace, name, isGuess }];
}

function operatorMarks(object: KubernetesObject): OwnerMark[] {
  const { apiVersion = '', kind = '', name = '' } = controllerOf(object) ?? {};
  const [group = ''] = apiVersion.split('/');
  if (!group.includes('.') || group.endsWith('.k8s.io')) return [];
  return [{ tool: 'operator', group, kind, namespace: namespaceOf(object), name }];
}

/** Some operators, such as Zalando's, give their PVCs and sets only labels. */
function labelMarks(object: KubernetesObject): OwnerMark[] {
  const isOwned = operatorMarks(object).length > 0;
  if (!/^(PersistentVolumeClaim|StatefulSet)$/.test(object.kind) || isOwned || isDetached(object)) {
    return [];
  }
  const namespace = namespaceOf(object);
  return operatorLinksOf(object).map(({ of: { group, kind }, name }) => ({
    tool: 'operator',
    group,
    kind,
    namespace,
    name,
    isGuess: true,
  }));
}
