// The API server's rules for ingress classes, IP addresses and service ranges.
import {
  dnsLabel,
  dnsSubdomain,
  domainPrefixedPath,
  immutable,
  IMMUTABLE,
  isBlank,
  type Causes,
} from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import {
  parsesAsCidr,
  validateCanonicalCidr,
  validateCanonicalIp,
} from '../core/service/ip-validation.ts';
import type {
  IPAddress,
  IngressClass,
  IngressClassParametersReference,
  ParentReference,
  ServiceCIDR,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  GoStruct,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { goQuote } from '../meta/go-quote.ts';
import { isIpv6 } from '../meta/ip-address.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validatePathSegmentName } from '../meta/names.ts';
import { simpleKind } from '../simple-kind.ts';
import { validateReference } from './ingress-rules.ts';

const CLUSTER_WIDE = { namespaced: false, nameRule: subdomainName };
const CONTROLLER_MAX = 250;

export const ingressClassRules = simpleKind<IngressClass>({
  generation: true,
  applyDefaults({ spec }) {
    if (spec?.parameters) spec.parameters.scope ??= 'Cluster';
  },
  check: validateClass,
  validateUpdate(ingressClass, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(ingressClass.metadata, old.metadata));
    const path = fieldPath('spec', 'controller');
    addAll(
      causes,
      immutable(ingressClass.spec?.controller ?? '', old.spec?.controller ?? '', path),
    );
    addAll(causes, validateMetadata(ingressClass.metadata, CLUSTER_WIDE));
    addAll(causes, validateClass(ingressClass));
    return causes;
  },
});

function validateClass({ spec = {} }: IngressClass): Causes {
  const { controller = '', parameters } = spec;
  const path = fieldPath('spec', 'controller');
  const causes: StatusCause[] = [];
  if (Buffer.byteLength(controller) > CONTROLLER_MAX) causes.push(tooLong(path, CONTROLLER_MAX));
  addAll(causes, domainPrefixedPath(controller, path));
  if (parameters) addAll(causes, validateParameters(parameters, fieldPath('spec', 'parameters')));
  return causes;
}

function validateParameters(parameters: IngressClassParametersReference, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateReference(parameters, path));
  const { scope, namespace } = parameters;
  const namespacePath = path.child('namespace');
  if (scope === undefined) causes.push(required(path.child('scope')));
  else if (scope === 'Namespace') {
    if (namespace === undefined) {
      causes.push(required(namespacePath, "`parameters.scope` is set to 'Namespace'"));
    } else addAll(causes, dnsLabel(namespace, namespacePath));
  } else if (scope === 'Cluster') {
    if (namespace === undefined) return causes;
    causes.push(forbidden(namespacePath, "`parameters.scope` is set to 'Cluster'"));
  } else causes.push(notSupported(path.child('scope'), scope, ['Cluster', 'Namespace']));
  return causes;
}

/** The name of an IPAddress must be its canonical form. */
function addressName(name: string): string[] {
  const causes = [...validateCanonicalIp(name, fieldPath('name'))];
  const shown = `Invalid value: ${goQuote(name)}: `;
  return causes.map(({ message = '' }) => message.slice(shown.length));
}

const PARENT = fieldPath('spec', 'parentRef');

export const ipAddressRules = simpleKind<IPAddress>({
  nameRule: addressName,
  check: ({ spec }) => validateParent(spec?.parentRef),
  validateUpdate({ metadata, spec }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced: false, nameRule: addressName }));
    addAll(causes, validateParent(spec?.parentRef));
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    if (semanticEqual(spec?.parentRef, old.spec?.parentRef)) return causes;
    causes.push(invalidValue(PARENT, internalParent(spec?.parentRef), 'field is immutable'));
    return causes;
  },
});

/** Converts a parent reference to upstream's internal Go form, which error messages print. */
function internalParent(parent: Partial<ParentReference> | undefined): GoStruct | null {
  if (!parent) return null;
  const { group = '', resource = '', namespace = '', name = '' } = parent;
  return new GoStruct({ Group: group, Resource: resource, Namespace: namespace, Name: name });
}

function validateParent(parent: Partial<ParentReference> | undefined): Causes {
  const causes: StatusCause[] = [];
  if (!parent) {
    causes.push(required(PARENT));
    return causes;
  }
  if (!isBlank(parent.group)) addAll(causes, dnsSubdomain(parent.group, PARENT.child('group')));
  for (const field of ['resource', 'name', 'namespace'] as const) {
    const value = parent[field];
    const path = PARENT.child(field);
    if (!isBlank(value))
      addAll(causes, invalidForEach(path, value, validatePathSegmentName(value)));
    else if (field !== 'namespace') causes.push(required(path));
  }
  return causes;
}

const CIDRS = fieldPath('spec', 'cidrs');

export const serviceCidrRules = simpleKind<ServiceCIDR>({
  hasStatus: true,
  statusKeepsMetadata: true,
  check: ({ spec }) => validateRanges(spec?.cidrs ?? []),
  validateUpdate({ metadata, spec }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    const cidrs = spec?.cidrs ?? [];
    const before = old.spec?.cidrs ?? [];
    const grows = before.length === 1 && cidrs.length === 2;
    if (!grows && cidrs.length !== before.length) {
      causes.push(invalidValue(CIDRS, spec?.cidrs ?? null, IMMUTABLE));
      return causes;
    }
    for (const [index, cidr] of before.entries()) {
      addAll(causes, immutable(cidrs[index], cidr, CIDRS.index(index)));
    }
    if (grows) addAll(causes, validateRanges(cidrs));
    return causes;
  },
});

function validateRanges(cidrs: readonly string[]): Causes {
  const causes: StatusCause[] = [];
  if (cidrs.length === 0) causes.push(required(CIDRS, 'at least one CIDR required'));
  if (cidrs.length > 2) {
    // As upstream, the error prints the Go form of the spec as the invalid value.
    causes.push(invalidValue(CIDRS, { CIDRs: cidrs }, 'may only hold up to 2 values'));
    return causes;
  }
  for (const [index, cidr] of cidrs.entries())
    addAll(causes, validateCanonicalCidr(cidr, CIDRS.index(index)));
  const [first, second] = cidrs.map(
    (cidr) => parsesAsCidr(cidr) && isIpv6(cidr.split('/')[0] ?? ''),
  );
  if (cidrs.length < 2 || first !== second || !cidrs.every(parsesAsCidr)) return causes;
  const message =
    'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
  causes.push(invalidValue(CIDRS, cidrs, message));
  return causes;
}
