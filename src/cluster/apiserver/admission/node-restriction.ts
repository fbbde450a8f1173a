// Upstream's NodeRestriction, which checks what the authorizer cannot see. A kubelet may change
// only its own Node and the pods on that node, and may not widen its own permissions or those of
// the pods.
import { parseCertificateRequest } from '../../../core/api/certificates/certificate-request.ts';
import {
  KUBELET_CLIENT_SIGNER,
  KUBELET_SERVING_SIGNER,
} from '../../../core/api/certificates/signers.ts';
import { isMirrorPod, MIRROR_POD_ANNOTATION } from '../../../core/api/core/pod/mirror-pod.ts';
import { referredKind } from '../../../core/api/core/pod/pod-references.ts';
import type {
  CertificateSigningRequest,
  Node,
  PersistentVolumeClaim,
  Pod,
  ResourceSlice,
  TokenRequest,
} from '../../../core/api/generated/types.ts';
import { compareBytewise } from '../../../core/api/meta/canonical-json.ts';
import { goQuote } from '../../../core/api/meta/go-quote.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { nodes, pods } from '../../../core/api/resources.ts';
import { nodeOfUser } from '../authorization/node-identity.ts';
import { requireObject } from '../registry/object-store.ts';
import {
  admissionForbiddenError,
  type AdmissionRequest,
  type AdmissionStep,
} from './admission-request.ts';
import { podTokenAudiences } from './token-audiences.ts';

const LEASES_NAMESPACE = 'kube-node-lease';
const RESTRICTED_DOMAIN = 'node-restriction.kubernetes.io';
/** The kubernetes.io labels and label domains that a kubelet may set on its node. */
const AGENT_LABELS: ReadonlySet<string> = new Set([
  'kubernetes.io/hostname',
  'kubernetes.io/os',
  'kubernetes.io/arch',
  'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region',
  'beta.kubernetes.io/instance-type',
  'node.kubernetes.io/instance-type',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/arch',
]);
const AGENT_DOMAINS: readonly string[] = ['kubelet.kubernetes.io', 'node.kubernetes.io'];

type Check = (request: AdmissionRequest, node: string) => void;

const CHECKS: ReadonlyMap<string, Check> = new Map<string, Check>([
  ['pods', checkPods],
  ['nodes', checkNode],
  ['persistentvolumeclaims', checkClaim],
  ['serviceaccounts', checkToken],
  ['leases.coordination.k8s.io', checkLease],
  ['csinodes.storage.k8s.io', checkCsiNode],
  ['resourceslices.resource.k8s.io', checkSlice],
  ['certificatesigningrequests.certificates.k8s.io', checkSigningRequest],
]);

/**
 * Throws 403 for a write that a kubelet may not make, and 404 if the pod concerned does not exist.
 */
export const nodeRestriction: AdmissionStep = (request) => {
  const node = nodeOfUser(request.target.request.user);
  if (node === undefined) return;
  if (node === '') {
    const { name } = request.target.request.user;
    throw admissionForbiddenError(request, `could not determine node from user ${goQuote(name)}`);
  }
  const { group, resource } = request.target.resource;
  CHECKS.get(group === '' ? resource : `${resource}.${group}`)?.(request, node);
};

function checkPods(request: AdmissionRequest, node: string): void {
  const { info } = request.target;
  switch (info.subresource) {
    case '':
      return checkPod(request, node);
    case 'status':
      return checkPodStatus(request, node);
    case 'eviction': {
      const name = info.name === '' ? (request.object.metadata.name ?? '') : info.name;
      requireOwn(request, name, {
        node,
        why: `node ${node} can only evict pods with spec.nodeName set to itself`,
      });
      return;
    }
    default: {
      const part = goQuote(info.subresource);
      const why = `unexpected pod subresource ${part}, only 'status' and 'eviction' are allowed`;
      throw admissionForbiddenError(request, why);
    }
  }
}

function requireOwn(
  request: AdmissionRequest,
  name: string,
  { node, why }: { node: string; why: string },
): void {
  const { namespace } = request.target.info;
  const target = { resource: pods, namespace, name };
  const pod = requireObject<Pod>(request.context.store, target).object;
  if (pod.spec?.nodeName !== node) throw admissionForbiddenError(request, why);
}

function checkPod(request: AdmissionRequest, node: string): void {
  const quoted = goQuote(node);
  switch (request.operation) {
    case 'create':
      return checkMirrorPod(request as AdmissionRequest<Pod>, node);
    case 'delete': {
      const why = `node ${quoted} can only delete pods with spec.nodeName set to itself`;
      const name = request.target.info.name || (request.object.metadata.name ?? '');
      return requireOwn(request, name, { node, why });
    }
    default: {
      const operation = goQuote(request.operation.toUpperCase());
      const why = `unexpected operation ${operation}, node ${quoted} can only create and delete`;
      throw admissionForbiddenError(request, `${why} mirror pods`);
    }
  }
}

function checkMirrorPod(request: AdmissionRequest<Pod>, node: string): void {
  const { spec } = request.object;
  const who = `node ${goQuote(node)}`;
  const can = `${who} can only create`;
  if (!isMirrorPod(request.object)) {
    throw admissionForbiddenError(
      request,
      `pod does not have "${MIRROR_POD_ANNOTATION}" annotation, ${can} mirror pods`,
    );
  }
  if (spec?.nodeName !== node) {
    throw admissionForbiddenError(request, `${can} pods with spec.nodeName set to itself`);
  }
  checkOwner(request, node);
  const named = referredKind(request.object);
  if (named === undefined) return;
  throw admissionForbiddenError(request, `${who} can not create pods that reference ${named}`);
}

function checkOwner(request: AdmissionRequest<Pod>, node: string): void {
  const who = `node ${goQuote(node)}`;
  const can = `${who} can only create pods with`;
  const [owner, ...others] = request.object.metadata.ownerReferences ?? [];
  if (others.length > 0) {
    throw admissionForbiddenError(request, `${can} a single owner reference set to itself`);
  }
  if (owner?.apiVersion !== 'v1' || owner.kind !== 'Node' || owner.name !== node) {
    throw admissionForbiddenError(request, `${can} an owner reference set to itself`);
  }
  if (owner.controller !== true) {
    throw admissionForbiddenError(request, `${can} a controller owner reference set to itself`);
  }
  if (owner.blockOwnerDeletion === true) {
    throw admissionForbiddenError(
      request,
      `${who} must not set blockOwnerDeletion on an owner reference`,
    );
  }
  const target = { resource: nodes, namespace: '', name: node };
  const uid = requireObject<Node>(request.context.store, target).object.metadata.uid ?? '';
  if (owner.uid === uid) return;
  throw admissionForbiddenError(
    request,
    `node ${node} UID mismatch: expected ${owner.uid} got ${uid}`,
  );
}

function checkPodStatus(request: AdmissionRequest, node: string): void {
  const { operation, object, old } = request;
  if (operation !== 'update' || !old) {
    throw admissionForbiddenError(
      request,
      `unexpected operation ${goQuote(operation.toUpperCase())}`,
    );
  }
  const who = `node ${goQuote(node)}`;
  if ((old as Pod).spec?.nodeName !== node) {
    const why = 'can only update pod status for pods with spec.nodeName set to itself';
    throw admissionForbiddenError(request, `${who} ${why}`);
  }
  if (!semanticEqual(object.metadata.labels, old.metadata.labels)) {
    throw admissionForbiddenError(request, `${who} cannot update labels through pod status`);
  }
  const claims = (pod: KubernetesObject) => (pod as Pod).status?.resourceClaimStatuses;
  if (!semanticEqual(claims(object), claims(old))) {
    throw admissionForbiddenError(request, `${who} cannot update resource claim statues`);
  }
  const extended = (pod: KubernetesObject) => (pod as Pod).status?.extendedResourceClaimStatus;
  if (!semanticEqual(extended(object), extended(old))) {
    throw admissionForbiddenError(request, `${who} cannot update extended resource claim status`);
  }
}

function checkNode(request: AdmissionRequest, node: string): void {
  const { operation, object, old, target } = request;
  const who = `node ${goQuote(node)}`;
  const name = target.info.name || (object.metadata.name ?? '');
  if (name !== node) {
    throw admissionForbiddenError(request, `${who} is not allowed to modify node ${goQuote(name)}`);
  }
  if (operation === 'create') {
    const bad = forbiddenLabels(object.metadata.labels, {});
    if (bad === '') return;
    throw admissionForbiddenError(
      request,
      `${who} is not allowed to set the following labels: ${bad}`,
    );
  }
  if (operation !== 'update' || !old) return;
  if (!semanticEqual((object as Node).spec?.taints, (old as Node).spec?.taints)) {
    throw admissionForbiddenError(request, `${who} is not allowed to modify taints`);
  }
  if (!semanticEqual(object.metadata.ownerReferences, old.metadata.ownerReferences)) {
    throw admissionForbiddenError(request, `${who} is not allowed to modify ownerReferences`);
  }
  const bad = forbiddenLabels(object.metadata.labels, old.metadata.labels);
  if (bad !== '') throw admissionForbiddenError(request, `is not allowed to modify labels: ${bad}`);
}

type Labels = Readonly<Record<string, string>>;

/** The changed labels that a kubelet may not set, joined for a message. */
function forbiddenLabels(labels: Labels = {}, old: Labels = {}): string {
  const keys = new Set([...Object.keys(labels), ...Object.keys(old)]);
  const changed = [...keys].filter((key) => labels[key] !== old[key]);
  return changed.filter(isForbidden).sort(compareBytewise).join(', ');
}

function isForbidden(label: string): boolean {
  const slash = label.indexOf('/');
  const domain = slash < 0 ? '' : label.slice(0, slash);
  const within = (parent: string) => domain === parent || domain.endsWith(`.${parent}`);
  if (within(RESTRICTED_DOMAIN)) return true;
  if (!within('kubernetes.io') && !within('k8s.io')) return false;
  return !AGENT_LABELS.has(label) && !AGENT_DOMAINS.some(within);
}

function checkClaim(request: AdmissionRequest, node: string): void {
  if (request.target.info.subresource !== 'status') {
    throw admissionForbiddenError(request, 'may only update PVC status');
  }
  const { operation, object, old } = request;
  if (operation !== 'update' || !old) {
    throw admissionForbiddenError(
      request,
      `unexpected operation ${goQuote(operation.toUpperCase())}`,
    );
  }
  if (semanticEqual(withoutSize(object), withoutSize(old))) return;
  const why = 'is not allowed to update fields other than status.quantity and status.conditions';
  throw admissionForbiddenError(request, `node ${goQuote(node)} ${why}`);
}

/** A PVC without the resize status that a kubelet may change. */
function withoutSize(object: PersistentVolumeClaim): object {
  const { resourceVersion: _, managedFields: __, ...metadata } = object.metadata;
  const {
    capacity: ___,
    conditions: ____,
    allocatedResources: _____,
    allocatedResourceStatuses: ______,
    ...status
  } = object.status ?? {};
  return { ...object, metadata, status };
}

function checkToken(request: AdmissionRequest): void {
  if (request.operation !== 'create' || request.target.info.subresource !== 'token') return;
  const { spec } = request.object as TokenRequest;
  const bound = spec?.boundObjectRef;
  if (bound?.apiVersion !== 'v1' || bound.kind !== 'Pod' || !bound.name) {
    throw admissionForbiddenError(request, 'node requested token not bound to a pod');
  }
  if (!bound.uid) {
    throw admissionForbiddenError(request, 'node requested token with a pod binding without a uid');
  }
  const { context, target } = request;
  const name = { resource: pods, namespace: target.info.namespace, name: bound.name };
  const pod = requireObject<Pod>(context.store, name).object;
  const uid = pod.metadata.uid ?? '';
  if (bound.uid !== uid) {
    throw admissionForbiddenError(
      request,
      `the UID in the bound object reference (${bound.uid}) does not match the UID in record. ` +
        'The object might have been deleted and then recreated',
    );
  }
  if (pod.spec?.nodeName !== nodeOfUser(target.request.user)) {
    throw admissionForbiddenError(
      request,
      'node requested token bound to a pod scheduled on a different node',
    );
  }
  checkAudience(request, pod, spec?.audiences ?? []);
}

/** A kubelet may request tokens only for the audiences of the pod's volumes. */
function checkAudience(request: AdmissionRequest, pod: Pod, audiences: readonly string[]): void {
  if (audiences.length > 1)
    throw admissionForbiddenError(request, 'node may only request 0 or 1 audiences');
  const [audience = ''] = audiences;
  const { context, target } = request;
  if (podTokenAudiences(context.store, pod).includes(audience)) return;
  const { user } = target.request;
  const allowed = context.authorizer.decide(user, {
    verb: 'request-serviceaccounts-token-audience',
    group: '',
    resource: audience,
    subresource: '',
    namespace: target.info.namespace,
    name: target.info.name,
  });
  if (allowed.allowed) return;
  throw admissionForbiddenError(
    request,
    `audience ${goQuote(audience)} not found in pod spec volume, ` +
      `${user.name} is not authorized to request tokens for this audience`,
  );
}

function checkLease(request: AdmissionRequest, node: string): void {
  const { info } = request.target;
  if (info.namespace !== LEASES_NAMESPACE) {
    const why = `can only access leases in the "${LEASES_NAMESPACE}" system namespace`;
    throw admissionForbiddenError(request, why);
  }
  requireOwnName(request, node, 'node lease');
}

function checkCsiNode(request: AdmissionRequest, node: string): void {
  requireOwnName(request, node, 'CSINode');
}

/**
 * Lets a kubelet create and delete only the ResourceSlices of its own node. The authorizer checks
 * existing slices too, but not in a deletecollection request.
 */
function checkSlice(request: AdmissionRequest, node: string): void {
  const { operation, object } = request;
  if (operation === 'update' || (object as ResourceSlice).spec.nodeName === node) return;
  const why = `can only ${operation} ResourceSlice with the same NodeName as the requesting node`;
  throw admissionForbiddenError(request, why);
}

function requireOwnName(request: AdmissionRequest, node: string, what: string): void {
  const { target, object } = request;
  if ((target.info.name || object.metadata.name) === node) return;
  throw admissionForbiddenError(
    request,
    `can only access ${what} with the same name as the requesting node`,
  );
}

function checkSigningRequest(request: AdmissionRequest, node: string): void {
  if (request.operation !== 'create') return;
  const { spec } = request.object as CertificateSigningRequest;
  const { signerName } = spec;
  if (signerName !== KUBELET_SERVING_SIGNER && signerName !== KUBELET_CLIENT_SIGNER) return;
  let commonName: string;
  try {
    ({ commonName } = parseCertificateRequest(spec.request));
  } catch (error) {
    throw admissionForbiddenError(request, `unable to parse csr: ${(error as Error).message}`);
  }
  if (commonName === `system:node:${node}`) return;
  throw admissionForbiddenError(request, `can only create a node CSR with CN=system:node:${node}`);
}
