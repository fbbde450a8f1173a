// What belongs to a StatefulSet or an OrdinalSet: what it needs to run somewhere else as it runs
// here. Pure.
import type {
  PersistentVolumeClaim,
  PodDisruptionBudget,
  RoleBinding,
  Service,
  ServiceAccount,
} from '../api/generated/types.ts';
import { podReferences } from '../api/core/pod/pod-references.ts';
import { matches, selectorFromMap, selectorFromObject, type Selector } from '../api/meta/labels.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { ORDINAL_GROUP, type AnySet } from '../api/ordinal/any-set.ts';
import { mergeTemplate } from '../api/ordinal/overrides.ts';
import { groupKindOf } from './kept-objects.ts';
import type { SetName } from './set-name.ts';

/** The set and what belongs to it, of all objects; nothing if it is not among them. */
export function setObjects(
  objects: readonly KubernetesObject[],
  { kind, namespace, name }: SetName,
): KubernetesObject[] {
  const near = objects.filter((object) => namespaceOf(object) === namespace);
  const set = near.filter(isSet).find((one) => one.kind === kind && nameOf(one) === name);
  if (!set) return [];
  const tests = variantsOf(set).map((variant) => belongingTo(variant, near));
  return near.filter((object) => object === set || tests.some((belongs) => belongs(object)));
}

/** The set, and what it is for the members of each override: they may use other objects. */
export function variantsOf(set: AnySet): AnySet[] {
  const { spec } = set;
  const variants = (spec?.overrides ?? []).flatMap(({ template }) => {
    try {
      return spec && template
        ? [{ ...set, spec: { ...spec, template: mergeTemplate(spec.template, template) } }]
        : [];
    } catch {
      return []; // no member runs with it
    }
  });
  return [set, ...variants];
}

export function isSet(object: KubernetesObject): object is AnySet {
  return ['apps/StatefulSet', `${ORDINAL_GROUP}/OrdinalSet`].includes(groupKindOf(object));
}

function belongingTo(set: AnySet, near: readonly KubernetesObject[]) {
  const { template, serviceName } = set.spec ?? {};
  const labels = template?.metadata?.labels;
  const pod = { ...template, apiVersion: 'v1', kind: 'Pod', metadata: template?.metadata ?? {} };
  const { secrets, configMaps, claims } = podReferences(pod);
  const account = template?.spec?.serviceAccountName ?? 'default';
  const bindings = near.filter((object) => binds(object, account)) as RoleBinding[];
  const isAccount = (one: KubernetesObject) =>
    one.kind === 'ServiceAccount' && nameOf(one) === account;
  const { imagePullSecrets = [] } = (near.find(isAccount) ?? {}) as Partial<ServiceAccount>;
  const isPullSecret = (one: KubernetesObject) =>
    imagePullSecrets.some(({ name }) => name === nameOf(one));
  const isBoundRole = (object: KubernetesObject) =>
    bindings.some(({ roleRef }) => roleRef.kind === 'Role' && roleRef.name === nameOf(object));
  const setSelector = selectorFromObject(set.spec?.selector);
  /** Also by labels that pods get when they run, such as `role: primary`. */
  const selects = (selector: Selector, wanted: Readonly<Record<string, string>> = {}) => {
    const known = matches(setSelector, wanted) ? { ...wanted, ...labels } : labels;
    return selector.requirements.length > 0 && matches(selector, known);
  };
  const tests: Readonly<Record<string, (object: KubernetesObject) => boolean>> = {
    '/ConfigMap': (object) => configMaps.has(nameOf(object)),
    '/Secret': (object) => secrets.has(nameOf(object)) || isPullSecret(object),
    '/PersistentVolumeClaim': (claim) => claims.has(nameOf(claim)) || isMemberClaim(claim, set),
    '/Service': (service) => {
      const { selector } = (service as Service).spec ?? {};
      return nameOf(service) === serviceName || selects(selectorFromMap(selector), selector);
    },
    '/ServiceAccount': (object) => nameOf(object) === account && account !== 'default',
    'policy/PodDisruptionBudget': (budget) => {
      const { selector } = (budget as PodDisruptionBudget).spec ?? {};
      return selects(selectorFromObject(selector), selector?.matchLabels);
    },
    'rbac.authorization.k8s.io/RoleBinding': (object) => bindings.includes(object as RoleBinding),
    'rbac.authorization.k8s.io/Role': isBoundRole,
  };
  return (object: KubernetesObject) => tests[groupKindOf(object)]?.(object) === true;
}

function binds(object: KubernetesObject, account: string): boolean {
  if (object.kind !== 'RoleBinding' || account === 'default') return false;
  const { subjects = [] } = object as RoleBinding;
  return subjects.some(({ kind, name }) => kind === 'ServiceAccount' && name === account);
}

/** `data-web-0`, also of members that the set does not have just now. */
export function isMemberClaim(claim: PersistentVolumeClaim, set: AnySet): boolean {
  return memberClaimParts(nameOf(claim), set) !== undefined;
}

/** The template and the ordinal in the name of a member's claim. */
export function memberClaimParts(
  claimName: string,
  set: AnySet,
): { template: string; ordinal: string } | undefined {
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const prefix = `${nameOf(template)}-${nameOf(set)}-`;
    const ordinal = claimName.slice(prefix.length);
    if (claimName.startsWith(prefix) && /^\d+$/.test(ordinal)) {
      return { template: nameOf(template), ordinal };
    }
  }
  return undefined;
}
