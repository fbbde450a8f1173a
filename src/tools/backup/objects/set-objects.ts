// The objects that a StatefulSet or an OrdinalSet needs to run elsewhere as it runs here. Pure.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import { overrideVariantsOf } from '../../../core/api/core/pod/pod-specs.ts';
import type {
  ControllerRevision,
  LabelSelector,
  NetworkPolicy,
  PersistentVolumeClaim,
  PodDisruptionBudget,
  PodTemplateSpec,
  RoleBinding,
  Service,
  ServiceAccount,
} from '../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import {
  isControlledBy,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { POD_INDEX_LABEL, POD_NAME_LABEL } from '../../../core/volume-copy/plan/member.ts';
import type { SetName } from './set-name.ts';
import { accountOfToken } from './stored-objects.ts';

/** The set and the objects that belong to it; nothing if the set is not among `objects`. */
export function setObjects(
  objects: readonly KubernetesObject[],
  { kind, namespace, name }: SetName,
): KubernetesObject[] {
  const near = objects.filter((object) => namespaceOf(object) === namespace);
  const set = near
    .filter(isSet)
    .find((candidate) => candidate.kind === kind && nameOf(candidate) === name);
  if (!set) return [];
  const revisions = near.filter(isRevision).filter((revision) => isControlledBy(revision, set));
  // During a rollout, the old template may use other ConfigMaps and Secrets than the new one.
  const versions = [set, ...revisions.map((revision) => setWithRevisionTemplate(set, revision))];
  const tests = versions.flatMap(overrideVariantsOf).map((variant) => belongingTo(variant, near));
  const own = new Set<KubernetesObject>([set, ...revisions]);
  return near.filter((object) => own.has(object) || tests.some((belongs) => belongs(object)));
}

/** A Deployment or another workload with a pod template, and the objects that belong to it. */
export function workloadObjects(objects: readonly KubernetesObject[], workload: KubernetesObject) {
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(workload));
  const belongs = belongingTo(workload as AnySet, near);
  return near.filter((object) => object === workload || belongs(object));
}

export const isRevision = (object: KubernetesObject): object is ControllerRevision =>
  groupKindOf(object) === 'apps/ControllerRevision';

/** The set with the pod template of one of its revisions. */
export function setWithRevisionTemplate(set: AnySet, { data }: ControllerRevision): AnySet {
  type Data = { spec?: { template?: PodTemplateSpec & { $patch?: string } } } | undefined;
  const stored = (data as Data)?.spec?.template;
  if (!set.spec || !stored) return set;
  const { $patch: _directive, ...template } = stored;
  return { ...set, spec: { ...set.spec, template } };
}

function belongingTo(set: AnySet, near: readonly KubernetesObject[]) {
  const { template, serviceName } = set.spec ?? {};
  const pod = { ...template, apiVersion: 'v1', kind: 'Pod', metadata: template?.metadata ?? {} };
  const { secrets, configMaps, claims } = podReferences(pod);
  const account = template?.spec?.serviceAccountName || 'default';
  const bindings = near.filter((object) => binds(object, account)) as RoleBinding[];
  const isAccount = (object: KubernetesObject) =>
    groupKindOf(object) === '/ServiceAccount' && nameOf(object) === account;
  const { imagePullSecrets = [] } = (near.find(isAccount) ?? {}) as Partial<ServiceAccount>;
  const isPullSecret = (object: KubernetesObject) =>
    imagePullSecrets.some(({ name }) => name === nameOf(object));
  // The ServiceAccount `default` exists in every namespace, so it is included only if it has image
  // pull Secrets.
  const needsAccount = account !== 'default' || imagePullSecrets.length > 0;
  // The ServiceAccounts of token Secrets are included, because the control plane deletes a token
  // Secret whose account does not exist.
  const tokenAccounts = near.filter((object) => secrets.has(nameOf(object))).map(accountOfToken);
  const isBoundRole = (object: KubernetesObject) =>
    bindings.some(({ roleRef }) => roleRef.kind === 'Role' && roleRef.name === nameOf(object));
  const tests: Readonly<Record<string, (object: KubernetesObject) => boolean>> = {
    '/ConfigMap': (object) => configMaps.has(nameOf(object)),
    '/Secret': (object) => secrets.has(nameOf(object)) || isPullSecret(object),
    '/PersistentVolumeClaim': (claim) => claims.has(nameOf(claim)) || isMemberClaim(claim, set),
    '/Service': (service) => {
      const { selector: matchLabels = {} } = (service as Service).spec ?? {};
      const hasSelector = Object.keys(matchLabels).length > 0;
      return nameOf(service) === serviceName || (hasSelector && selects({ matchLabels }, set));
    },
    '/ServiceAccount': (object) =>
      (isAccount(object) && needsAccount) || tokenAccounts.includes(nameOf(object)),
    'networking.k8s.io/NetworkPolicy': (policy) =>
      selects((policy as NetworkPolicy).spec?.podSelector ?? {}, set),
    'policy/PodDisruptionBudget': (budget) => {
      const { selector } = (budget as PodDisruptionBudget).spec ?? {};
      return selectorFromObject(selector).requirements.length > 0 && selects(selector ?? {}, set);
    },
    'rbac.authorization.k8s.io/RoleBinding': (object) => bindings.includes(object as RoleBinding),
    'rbac.authorization.k8s.io/Role': isBoundRole,
  };
  return (object: KubernetesObject) => tests[groupKindOf(object)]?.(object) === true;
}

/**
 * True if the selector matches a member. A selector that identifies the set or one member may also
 * ask for labels that pods get while they run, such as `role: primary`.
 */
function selects(selector: LabelSelector, set: AnySet): boolean {
  const parsed = selectorFromObject(selector);
  const { matchLabels: wanted = {} } = selector;
  const named = ordinalInName(wanted[POD_NAME_LABEL], nameOf(set));
  const isOfSet = named !== undefined || matches(selectorFromObject(set.spec?.selector), wanted);
  const labels = { ...(isOfSet && wanted), ...set.spec?.template.metadata?.labels };
  const ordinals = [named ?? wanted[POD_INDEX_LABEL] ?? '0', ...ordinalsOf(set).map(String)];
  return ordinals.some((ordinal) => {
    const identity = { [POD_NAME_LABEL]: `${nameOf(set)}-${ordinal}`, [POD_INDEX_LABEL]: ordinal };
    return matches(parsed, { ...labels, ...identity });
  });
}

/** `1` for the pod `web-1` of the set `web`. */
export function ordinalInName(pod: string | undefined, set: string): string | undefined {
  const ordinal = pod?.slice(set.length + 1) ?? '';
  return pod === `${set}-${ordinal}` && /^\d+$/.test(ordinal) ? ordinal : undefined;
}

function binds(object: KubernetesObject, account: string): boolean {
  if (object.kind !== 'RoleBinding' || account === 'default') return false;
  const { subjects = [] } = object as RoleBinding;
  const own = namespaceOf(object);
  return subjects.some(
    ({ kind, name, namespace }) =>
      kind === 'ServiceAccount' && name === account && (namespace || own) === own,
  );
}

/**
 * Whether the PVC is named like a member's PVC (`data-web-0`), even if the set does not currently
 * have that member.
 */
export function isMemberClaim(claim: PersistentVolumeClaim, set: AnySet): boolean {
  return memberClaimParts(nameOf(claim), set) !== undefined;
}
