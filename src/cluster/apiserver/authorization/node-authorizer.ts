// Authorizes kubelets as upstream's Node authorizer does (API-1105). A kubelet may access its own
// Node and Lease, the pods on its node, and the objects that those pods refer to.
import { isMirrorPod } from '../../../core/api/core/pod/mirror-pod.ts';
import { podReferences, type PodReferences } from '../../../core/api/core/pod/pod-references.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PolicyRule,
  ResourceSlice,
  SecretReference,
  VolumeAttachment,
} from '../../../core/api/generated/types.ts';
import { parseFieldSelector, requiredFieldValue } from '../../../core/api/meta/field-selector.ts';
import { goQuote } from '../../../core/api/meta/go-quote.ts';
import { resourceSlices, volumeAttachments } from '../../../core/api/other-resources.ts';
import { allowsAction } from '../../../core/api/rbac/policy-rule.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../core/api/resources.ts';
import type { Store } from '../../storage/store.ts';
import { getObject } from '../registry/object-store.ts';
import type { ResourceAttributes } from './attributes.ts';
import { nodeRules } from './default-policy.ts';
import { nodeUser } from './node-identity.ts';
import { createNodePods } from './node-pods.ts';

/** True allows the request. A string means "no opinion", with an optional reason. */
export type NodeVerdict = true | string;
export type DecideForNode = (node: string, attributes: ResourceAttributes) => NodeVerdict;

type Rule = (node: string, attributes: ResourceAttributes) => NodeVerdict;

const LEASES_NAMESPACE = 'kube-node-lease';
const OWN_VERBS: readonly string[] = ['get', 'create', 'update', 'patch', 'delete'];
const READS: readonly string[] = ['get', 'list', 'watch'];
const CHANGES: readonly string[] = ['update', 'patch'];

/** Creates the Node authorizer. The store must be started before the first request. */
export function createNodeAuthorizer(store: Store): DecideForNode {
  const related = createRelations(store);
  let rules: readonly PolicyRule[] | undefined;
  const byResource: Readonly<Record<string, Rule>> = {
    secrets: readOnly(related),
    configmaps: readOnly(related),
    persistentvolumeclaims: (node, attributes) =>
      attributes.subresource === 'status'
        ? changeOnly(related)(node, attributes)
        : getOnly(related)(node, attributes),
    persistentvolumes: getOnly(related),
    'volumeattachments.storage.k8s.io': getOnly(related),
    serviceaccounts: (node, attributes) =>
      attributes.verb === 'get' && attributes.subresource === ''
        ? readOnly(related)(node, attributes)
        : tokenOnly(related)(node, attributes),
    'leases.coordination.k8s.io': leaseRule,
    'csinodes.storage.k8s.io': csiNodeRule,
    'resourceclaims.resource.k8s.io': getOnly(related),
    'resourceslices.resource.k8s.io': sliceRule(related),
    nodes: nodeRule,
    pods: podRule(related),
  };
  return (node, attributes) => {
    if (node === '') return `unknown node for user ${goQuote(nodeUser(node).name)}`;
    const { group, resource } = attributes;
    const name = group === '' ? resource : `${resource}.${group}`;
    const rule = Object.hasOwn(byResource, name) ? byResource[name] : undefined;
    if (rule) return rule(node, attributes);
    rules ??= nodeRules();
    return rules.some((policyRule) => allowsAction(policyRule, attributes)) || '';
  };
}

function readOnly(related: Rule): Rule {
  return (node, attributes) => {
    if (!READS.includes(attributes.verb)) return 'can only read resources of this type';
    if (attributes.subresource !== '') return 'cannot read subresource';
    if (attributes.namespace === '') return 'can only read namespaced object of this type';
    return related(node, attributes);
  };
}

function getOnly(related: Rule): Rule {
  return (node, attributes) => {
    const { verb, subresource } = attributes;
    if (verb !== 'get') return 'can only get individual resources of this type';
    if (subresource !== '') return 'cannot get subresource';
    return related(node, attributes);
  };
}

function changeOnly(related: Rule): Rule {
  return (node, attributes) => {
    if (!CHANGES.includes(attributes.verb)) return 'can only get/update/patch this type';
    return related(node, attributes);
  };
}

function tokenOnly(related: Rule): Rule {
  return (node, attributes) => {
    const { verb, name, subresource } = attributes;
    if (verb !== 'create' || name === '') {
      return 'can only create tokens for individual service accounts';
    }
    if (subresource !== 'token') return 'can only create token subresource of serviceaccount';
    return related(node, attributes);
  };
}

const leaseRule: Rule = (node, { verb, namespace, name }) => {
  if (!OWN_VERBS.includes(verb)) {
    return 'can only get, create, update, patch, or delete a node lease';
  }
  if (namespace !== LEASES_NAMESPACE) {
    return `can only access leases in the "${LEASES_NAMESPACE}" system namespace`;
  }
  if (verb === 'create' || name === node) return true;
  return 'can only access node lease with the same name as the requesting node';
};

const csiNodeRule: Rule = (node, { verb, subresource, name }) => {
  if (!OWN_VERBS.includes(verb)) return 'can only get, create, update, patch, or delete a CSINode';
  if (subresource !== '') return 'cannot authorize CSINode subresources';
  if (verb === 'create' || name === node) return true;
  return 'can only access CSINode with the same name as the requesting node';
};

function sliceRule(related: Rule): Rule {
  return (node, attributes) => {
    const { verb, subresource } = attributes;
    if (subresource !== '') return 'cannot authorize ResourceSlice subresources';
    if (verb === 'create') return true;
    if (OWN_VERBS.includes(verb)) return related(node, attributes);
    if (selectedNode(attributes) === node) return true;
    return 'can only list/watch/deletecollection resourceslices with nodeName field selector';
  };
}

const nodeRule: Rule = (node, { verb, subresource, name }) => {
  if (subresource === 'status') return CHANGES.includes(verb) || '';
  if (subresource !== '') return '';
  if (verb === 'create' || CHANGES.includes(verb)) return true;
  if (!READS.includes(verb)) return '';
  if (name === node) return true;
  if (name === '') return `node '${node}' cannot read all nodes, only its own Node object`;
  return `node '${node}' cannot read '${name}', only its own Node object`;
};

function podRule(related: Rule): Rule {
  return (node, attributes) => {
    const { verb, subresource, name } = attributes;
    if (subresource === 'status') return CHANGES.includes(verb) || '';
    if (subresource === 'eviction') return verb === 'create' || '';
    if (subresource !== '') return '';
    if (verb === 'create' || verb === 'delete') return true;
    if (!READS.includes(verb)) return '';
    if (verb !== 'get' && selectedNode(attributes) === node) return true;
    if (verb === 'get' || name !== '') return related(node, attributes);
    return 'can only list/watch pods with spec.nodeName field selector';
  };
}

function selectedNode({ fieldSelector }: ResourceAttributes): string | undefined {
  if (fieldSelector === undefined) return undefined;
  try {
    return requiredFieldValue(parseFieldSelector(fieldSelector), 'spec.nodeName');
  } catch {
    return undefined; // an invalid selector is rejected after authorization
  }
}

/** Tests whether a pod on the node refers to an object, directly or through its volumes. */
function createRelations(store: Store): Rule {
  const podsOn = createNodePods(store);
  const references = new WeakMap<Pod, PodReferences>();
  const referencesOf = (pod: Pod) => {
    const known = references.get(pod) ?? podReferences(pod);
    references.set(pod, known);
    return known;
  };
  const somePod = (node: string, namespace: string, test: (pod: Pod) => boolean) => {
    for (const pod of podsOn(node))
      if (pod.metadata.namespace === namespace && test(pod)) return true;
    return false;
  };
  /** Mirror pods grant no access, because the kubelet creates them itself. */
  const someReference = (
    node: string,
    namespace: string,
    test: (found: PodReferences, pod: Pod) => boolean,
  ) => somePod(node, namespace, (pod) => !isMirrorPod(pod) && test(referencesOf(pod), pod));
  const volumesOf = (pods: Iterable<Pod>) =>
    [...pods]
      .filter((pod) => !isMirrorPod(pod))
      .flatMap((pod) => volumesBehind(store, pod, referencesOf(pod)));
  const hasClaim = (node: string, namespace: string, name: string) =>
    someReference(node, namespace, ({ claims }) => claims.has(name));

  const isRelated = (node: string, attributes: ResourceAttributes): boolean => {
    const { resource, namespace, name } = attributes;
    switch (resource) {
      case 'pods':
        return somePod(node, namespace, ({ metadata }) => metadata.name === name);
      case 'configmaps':
        return someReference(node, namespace, ({ configMaps }) => configMaps.has(name));
      case 'serviceaccounts':
        return someReference(node, namespace, (_, pod) => pod.spec?.serviceAccountName === name);
      case 'persistentvolumeclaims':
        return hasClaim(node, namespace, name);
      case 'resourceclaims':
        return someReference(node, namespace, ({ resourceClaims: own }) => own.has(name));
      case 'resourceslices': {
        const target = { resource: resourceSlices, namespace: '', name };
        return getObject<ResourceSlice>(store, target)?.object.spec.nodeName === node;
      }
      case 'persistentvolumes': {
        const claim = volumeOf(store, name)?.spec?.claimRef;
        return claim !== undefined && hasClaim(node, claim.namespace ?? '', claim.name ?? '');
      }
      case 'volumeattachments': {
        const target = { resource: volumeAttachments, namespace: '', name };
        return getObject<VolumeAttachment>(store, target)?.object.spec.nodeName === node;
      }
      default:
        return (
          someReference(node, namespace, ({ secrets }) => secrets.has(name)) ||
          volumesOf(podsOn(node)).some((volume) => hasSecret(volume, { namespace, name }))
        );
    }
  };
  return (node, attributes) => {
    if (attributes.name === '') return 'No Object name found';
    if (isRelated(node, attributes)) return true;
    return `no relationship found between node '${node}' and this object`;
  };
}

function volumeOf(store: Store, name: string): PersistentVolume | undefined {
  return getObject<PersistentVolume>(store, { resource: persistentVolumes, namespace: '', name })
    ?.object;
}

/** The volumes that are bound to the claims of a pod. */
function volumesBehind(store: Store, pod: Pod, { claims }: PodReferences): PersistentVolume[] {
  const { namespace = '' } = pod.metadata;
  return [...claims].flatMap((name) => {
    const target = { resource: persistentVolumeClaims, namespace, name };
    const { volumeName = '' } = getObject<PersistentVolumeClaim>(store, target)?.object.spec ?? {};
    const volume = volumeName === '' ? undefined : volumeOf(store, volumeName);
    const { claimRef } = volume?.spec ?? {};
    return volume && claimRef?.name === name && claimRef.namespace === namespace ? [volume] : [];
  });
}

/** True if the volume refers to the Secret. A reference defaults to the PVC's namespace. */
function hasSecret(
  { spec = {} }: PersistentVolume,
  secret: { namespace: string; name: string },
): boolean {
  const { azureFile, cephfs, cinder, csi, flexVolume, iscsi, rbd, scaleIO, storageos } = spec;
  const references: (SecretReference | undefined)[] = [
    azureFile && { name: azureFile.secretName, namespace: azureFile.secretNamespace },
    ...[cephfs, cinder, flexVolume, iscsi, rbd, scaleIO, storageos].map(
      (source) => source?.secretRef,
    ),
    csi?.nodePublishSecretRef,
    csi?.nodeStageSecretRef,
    csi?.nodeExpandSecretRef,
  ];
  return references.some(
    (reference) =>
      reference?.name === secret.name &&
      (reference.namespace ?? spec.claimRef?.namespace) === secret.namespace,
  );
}
