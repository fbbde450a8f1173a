// The API server's rules for endpoint slices.
import {
  dnsLabel,
  dnsSubdomain,
  immutable,
  isBlank,
  qualifiedName,
  requiredOneOf,
  type Causes,
} from '../core/field-rules.ts';
import { subdomainName, validateMetadata } from '../core/object-meta-validation.ts';
import {
  validateCanonicalIp,
  validateEndpointIp,
  validateIp,
} from '../core/service/ip-validation.ts';
import { ipWarnings } from '../core/service/ip-warnings.ts';
import { defineKind } from '../define-kind.ts';
import type {
  Endpoint,
  EndpointHints,
  EndpointSlice,
  EndpointSlicePort,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  invalidForEach,
  invalidValue,
  required,
  tooMany,
  type FieldPath,
} from '../meta/field-errors.ts';
import { isIpv4, isIpv6 } from '../meta/ip-address.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validateDns1123Subdomain, validateLabelValue } from '../meta/names.ts';

const PORTS = fieldPath('ports');
const ENDPOINTS = fieldPath('endpoints');
const MAX_PORTS = 20000;
const MAX_ENDPOINTS = 1000;
const MAX_ADDRESSES = 100;
const MAX_HINTS = 8;
const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
const OWN_MANAGERS = [
  'endpointslice-controller.k8s.io',
  'endpointslicemirroring-controller.k8s.io',
];

export const endpointSliceRules = defineKind<EndpointSlice>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  // API-404: the generation increases when the labels or any field outside the metadata change.
  specChanged: (slice, old) =>
    !semanticEqual({ ...slice, metadata: 0 }, { ...old, metadata: 0 }) ||
    !semanticEqual(slice.metadata.labels, old.metadata.labels),
  applyDefaults({ ports }) {
    for (const port of ports ?? []) {
      port.name ??= '';
      port.protocol ??= 'TCP';
    }
  },
  warnings: (slice) => [...sliceWarnings(slice)],
  prepareForCreate: dropTopology,
  prepareForUpdate: dropTopology,
  validate(slice) {
    return [
      ...validateMetadata(slice.metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSlice(slice, false),
    ];
  },
  validateUpdate(slice, old) {
    return [
      ...validateMetadata(slice.metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSlice(slice, semanticEqual(slice.endpoints, old.endpoints)),
      ...immutable(slice.addressType, old.addressType, fieldPath('addressType')),
    ];
  },
});

function sliceWarnings({ metadata, addressType, endpoints }: EndpointSlice): readonly string[] {
  const warnings: string[] = [];
  if (addressType === 'FQDN') warnings.push('spec.addressType: FQDN endpoints are deprecated');
  // Skip the address warnings for the controllers' own slices, which are canonical.
  if (OWN_MANAGERS.includes(metadata.labels?.[MANAGED_BY] ?? '')) return warnings;
  for (const [i, { addresses }] of (endpoints ?? []).entries()) {
    for (const [j, address] of (addresses ?? []).entries()) {
      addAll(warnings, ipWarnings(address, ENDPOINTS.index(i).child('addresses').index(j)));
    }
  }
  return warnings;
}

/** v1 does not accept `deprecatedTopology`. */
function dropTopology({ endpoints }: EndpointSlice): void {
  for (const endpoint of endpoints ?? []) delete endpoint.deprecatedTopology;
}

/** Unchanged endpoints are not validated again. */
function validateSlice(slice: EndpointSlice, endpointsUnchanged: boolean): Causes {
  const types = ['FQDN', 'IPv4', 'IPv6'];
  const causes: StatusCause[] = [];
  addAll(causes, requiredOneOf(slice.addressType, fieldPath('addressType'), types));
  addAll(causes, validatePorts(slice.ports ?? []));
  if (endpointsUnchanged) return causes;
  const endpoints = slice.endpoints ?? [];
  if (endpoints.length > MAX_ENDPOINTS) {
    causes.push(tooMany(ENDPOINTS, endpoints.length, MAX_ENDPOINTS));
    return causes;
  }
  for (const [i, endpoint] of endpoints.entries()) {
    addAll(causes, validateEndpoint(endpoint, ENDPOINTS.index(i), slice.addressType));
  }
  return causes;
}

function validatePorts(ports: readonly EndpointSlicePort[]): Causes {
  const causes: StatusCause[] = [];
  if (ports.length > MAX_PORTS) {
    causes.push(tooMany(PORTS, ports.length, MAX_PORTS));
    return causes;
  }
  const names = new Set<string>();
  for (const [i, { name = '', protocol, appProtocol }] of ports.entries()) {
    const path = PORTS.index(i);
    if (name !== '') addAll(causes, dnsLabel(name, path.child('name')));
    if (names.has(name)) causes.push(duplicate(path.child('name'), name));
    names.add(name);
    addAll(causes, requiredOneOf(protocol, path.child('protocol'), ['SCTP', 'TCP', 'UDP']));
    if (appProtocol !== undefined)
      addAll(causes, qualifiedName(appProtocol, path.child('appProtocol')));
  }
  return causes;
}

function validateEndpoint(endpoint: Endpoint, path: FieldPath, type: string): Causes {
  const addresses = endpoint.addresses ?? [];
  const addressesPath = path.child('addresses');
  const causes: StatusCause[] = [];
  if (addresses.length === 0)
    causes.push(required(addressesPath, 'must contain at least 1 address'));
  if (addresses.length > MAX_ADDRESSES) {
    causes.push(tooMany(addressesPath, addresses.length, MAX_ADDRESSES));
  }
  for (const [i, address] of addresses.entries()) {
    if (type === 'FQDN') addAll(causes, validateDomain(address, addressesPath.index(i)));
    else addAll(causes, validateAddress(address, addressesPath, { i, type }));
  }
  if (endpoint.nodeName !== undefined) {
    addAll(causes, dnsSubdomain(endpoint.nodeName, path.child('nodeName')));
  }
  if (endpoint.hostname !== undefined) {
    addAll(causes, dnsLabel(endpoint.hostname, path.child('hostname')));
  }
  if (endpoint.hints) addAll(causes, validateHints(endpoint.hints, path.child('hints')));
  return causes;
}

function validateAddress(
  address: string,
  path: FieldPath,
  { i, type }: { i: number; type: string },
): Causes {
  const itemPath = path.index(i);
  const six = type === 'IPv6';
  if (!six && type !== 'IPv4') return [];
  const causes = [
    ...(six ? validateCanonicalIp(address, itemPath) : validateIp(address, itemPath)),
  ];
  const found: StatusCause[] = [];
  if (causes.length > 0) {
    addAll(found, causes);
    return found;
  }
  if (!(six ? isIpv6(address) : isIpv4(address))) {
    found.push(invalidValue(path, address, `must be an ${type} address`));
  }
  addAll(found, validateEndpointIp(address, itemPath));
  return found;
}

/** A domain of at least two labels. */
function validateDomain(name: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (name === '') {
    causes.push(required(path));
    return causes;
  }
  const domain = name.endsWith('.') ? name.slice(0, -1) : name;
  const messages = validateDns1123Subdomain(domain);
  addAll(causes, invalidForEach(path, name, messages));
  if (messages.length === 0 && !domain.includes('.')) {
    causes.push(
      invalidValue(path, name, 'should be a domain with at least two segments separated by dots'),
    );
  }
  return causes;
}

function validateHints(hints: EndpointHints, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const field of ['forZones', 'forNodes'] as const) {
    const list = hints[field] ?? [];
    const listPath = path.child(field);
    if (list.length > MAX_HINTS) {
      causes.push(tooMany(listPath, list.length, MAX_HINTS));
      return causes;
    }
    for (const [i, { name = '' }] of list.entries()) {
      const namePath = listPath.index(i).child('name');
      if (list.findIndex((other) => other.name === name) < i)
        causes.push(duplicate(namePath, name));
      const zone = field === 'forZones';
      const messages = zone ? validateLabelValue(name) : validateDns1123Subdomain(name);
      if (!isBlank(name) || !zone) addAll(causes, invalidForEach(namePath, name, messages));
    }
  }
  return causes;
}
