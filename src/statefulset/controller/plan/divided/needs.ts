// Finds the objects that a set's pods depend on in each cluster (OS-712), and builds their copies.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import type { ControllerRevision, Service } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import {
  controllerReference,
  type KubernetesObject,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import { configMaps, secrets, serviceAccounts, services } from '../../../../core/api/resources.ts';
import { buildMemberPod } from '../new-pod.ts';

/**
 * On a copied object: the name of the home cluster. Objects without it are local and left alone.
 */
const COPIED_FROM = 'apps.ordinal.dev/copied-from';

export interface MemberDependency {
  readonly resource: ResourceDefinition;
  readonly name: string;
}

/** The dependencies of all members, because any cluster may have to run them. */
export function memberDependenciesOf(
  set: AnySet,
  revisions: readonly ControllerRevision[],
): MemberDependency[] {
  const needs = new Map<string, MemberDependency>();
  const add = (resource: ResourceDefinition, name = '') => {
    if (name !== '') needs.set(`${resource.kind}/${name}`, { resource, name });
  };
  add(services, set.spec?.serviceName);
  for (const revision of revisions) {
    for (const ordinal of ordinalsOf(set)) {
      const pod = buildMemberPod(set, ordinal, revision);
      const referred = podReferences(pod);
      const account = pod.spec?.serviceAccountName;
      if (account !== 'default') add(serviceAccounts, account);
      for (const name of referred.configMaps) add(configMaps, name);
      for (const name of referred.secrets) add(secrets, name);
    }
  }
  return [...needs.values()];
}

type Fields = KubernetesObject & Readonly<Record<string, unknown>>;

/** The cluster-independent fields of an object, or undefined if it must not be copied. */
function contentOf(object: Fields): object | undefined {
  const { kind, type, data, binaryData, imagePullSecrets, automountServiceAccountToken } = object;
  if (kind === 'ServiceAccount') return { imagePullSecrets, automountServiceAccountToken };
  if (kind === 'ConfigMap') return { data, binaryData };
  if (kind === 'Secret') {
    return type === 'kubernetes.io/service-account-token' ? undefined : { type, data };
  }
  const { clusterIP, selector, ports, publishNotReadyAddresses } = (object as Service).spec ?? {};
  const inside = ports?.map(({ nodePort: _ofNodes, ...port }) => port);
  const headless = clusterIP === 'None' && { clusterIP };
  return { spec: { ...headless, selector, ports: inside, publishNotReadyAddresses } };
}

/** The copy to write in the cluster of `owner`, or undefined if no write is needed. */
export function dependencyCopyToWrite(
  original: KubernetesObject,
  { there, owner, home }: { there: KubernetesObject | undefined; owner: AnySet; home: string },
): KubernetesObject | undefined {
  const content = contentOf(original as Fields);
  if (!content || (there && there.metadata.annotations?.[COPIED_FROM] === undefined)) return;
  // Several sets may own the copy, which is deleted with the last of them.
  const { apiVersion, kind, name, uid } = controllerReference(owner);
  const owners = there?.metadata.ownerReferences ?? [];
  const isOwned = owners.some((reference) => reference.uid === uidOf(owner));
  if (isOwned && jsonEqual(contentOf(there as Fields), content)) return undefined;
  const metadata = {
    ...there?.metadata,
    namespace: namespaceOf(original),
    name: nameOf(original),
    labels: original.metadata.labels,
    annotations: { ...there?.metadata.annotations, [COPIED_FROM]: home },
    ownerReferences: isOwned ? owners : [...owners, { apiVersion, kind, name, uid }],
  };
  return { apiVersion: original.apiVersion, kind: original.kind, ...content, metadata };
}
