// The API server's rules for the older Endpoints objects.
import { defineKind } from '../../define-kind.ts';
import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  EndpointSubset,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath, required, type FieldPath } from '../../meta/field-errors.ts';
import { semanticEqual } from '../../meta/json-equal.ts';
import {
  dnsLabel,
  dnsSubdomain,
  isBlank,
  portNumber,
  qualifiedName,
  requiredOneOf,
  type Causes,
} from '../field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../object-meta-validation.ts';
import { validateEndpointIp, validateIp } from './ip-validation.ts';
import { ipWarnings } from './ip-warnings.ts';

const MANAGED_BY = 'endpoints.kubernetes.io/managed-by';
const CONTROLLER = 'endpoint-controller';

export const endpointsRules = defineKind<Endpoints>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  createOnUpdate: true,
  applyDefaults({ subsets }) {
    for (const { ports } of subsets ?? []) {
      for (const port of ports ?? []) if (isBlank(port.protocol)) port.protocol = 'TCP';
    }
  },
  validate: validateEndpoints,
  validateUpdate(endpoints, old) {
    return [
      ...validateMetadataUpdate(endpoints.metadata, old.metadata),
      ...validateEndpoints(endpoints, semanticEqual(endpoints.subsets, old.subsets)),
    ];
  },
  warnings: ({ metadata, subsets }) =>
    metadata.labels?.[MANAGED_BY] === CONTROLLER ? [] : [...subsetWarnings(subsets ?? [])],
});

function subsetWarnings(subsets: readonly EndpointSubset[]): readonly string[] {
  const warnings: string[] = [];
  for (const [i, subset] of subsets.entries()) {
    for (const field of ['addresses', 'notReadyAddresses'] as const) {
      for (const [j, { ip }] of (subset[field] ?? []).entries()) {
        addAll(
          warnings,
          ipWarnings(ip, fieldPath('subsets').index(i).child(field).index(j).child('ip')),
        );
      }
    }
  }
  return warnings;
}

/** Unchanged subsets are not validated again. */
function validateEndpoints({ metadata, subsets }: Endpoints, unchanged: unknown): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
  if (unchanged === true) return causes;
  for (const [i, subset] of (subsets ?? []).entries()) {
    const path = fieldPath('subsets').index(i);
    const { addresses = [], notReadyAddresses = [], ports = [] } = subset;
    if (addresses.length === 0 && notReadyAddresses.length === 0) {
      causes.push(required(path, 'must specify `addresses` or `notReadyAddresses`'));
    }
    for (const [j, address] of addresses.entries()) {
      addAll(causes, validateAddress(address, path.child('addresses').index(j)));
    }
    for (const [j, address] of notReadyAddresses.entries()) {
      addAll(causes, validateAddress(address, path.child('notReadyAddresses').index(j)));
    }
    for (const [j, port] of ports.entries()) {
      addAll(causes, validatePort(port, path.child('ports').index(j), ports.length > 1));
    }
  }
  return causes;
}

function validateAddress(address: EndpointAddress, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateIp(address.ip, path.child('ip')));
  if (!isBlank(address.hostname))
    addAll(causes, dnsLabel(address.hostname, path.child('hostname')));
  if (address.nodeName !== undefined) {
    addAll(causes, dnsSubdomain(address.nodeName, path.child('nodeName')));
  }
  addAll(causes, validateEndpointIp(address.ip ?? '', path.child('ip')));
  return causes;
}

function validatePort(port: EndpointPort, path: FieldPath, nameRequired: boolean): Causes {
  const causes: StatusCause[] = [];
  if (!isBlank(port.name)) addAll(causes, dnsLabel(port.name, path.child('name')));
  else if (nameRequired) causes.push(required(path.child('name')));
  addAll(causes, portNumber(port.port ?? 0, path.child('port')));
  addAll(causes, requiredOneOf(port.protocol, path.child('protocol'), ['SCTP', 'TCP', 'UDP']));
  if (port.appProtocol !== undefined) {
    addAll(causes, qualifiedName(port.appProtocol, path.child('appProtocol')));
  }
  return causes;
}
