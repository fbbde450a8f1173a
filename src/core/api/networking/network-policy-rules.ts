// The API server's rules for network policies.
import { isBlank, oneOf, portNumber, portNumberOrName, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { isStrictSubnet, parsesAsCidr, validateCidr } from '../core/service/ip-validation.ts';
import { cidrWarnings } from '../core/service/ip-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type {
  IPBlock,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicySpec,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabelSelector } from '../meta/labels.ts';

const SPEC = fieldPath('spec');
const PROTOCOLS = ['TCP', 'UDP', 'SCTP'];
const TYPES = ['Ingress', 'Egress'];

export const networkPolicyRules = defineKind<NetworkPolicy>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  specChanged: specDiffers,
  applyDefaults({ spec }) {
    if (!spec) return;
    for (const port of allPorts(spec)) port.protocol ??= 'TCP';
    if ((spec.policyTypes ?? []).length > 0) return;
    spec.policyTypes = (spec.egress ?? []).length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
  },
  validate({ metadata, spec }) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
    if (spec) addAll(causes, validateSpec(spec, []));
    return causes;
  },
  validateUpdate({ metadata, spec }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    if (spec) addAll(causes, validateSpec(spec, knownCidrs(old.spec)));
    return causes;
  },
  warnings: ({ spec }) => (spec ? [...rangeWarnings(spec)] : []),
});

/** Warns about non-canonical CIDRs. */
function rangeWarnings(spec: NetworkPolicySpec): readonly string[] {
  const warnings: string[] = [];
  for (const [i, { from = [] }] of (spec.ingress ?? []).entries()) {
    addAll(warnings, peerWarnings(from, SPEC.child('ingress').index(i).child('from')));
  }
  for (const [i, { to = [] }] of (spec.egress ?? []).entries()) {
    addAll(warnings, peerWarnings(to, SPEC.child('egress').index(i).child('to')));
  }
  return warnings;
}

function peerWarnings(peers: readonly NetworkPolicyPeer[], path: FieldPath): readonly string[] {
  const warnings: string[] = [];
  for (const [i, { ipBlock }] of peers.entries()) {
    if (!ipBlock) continue;
    const at = path.index(i).child('ipBlock');
    addAll(warnings, cidrWarnings(ipBlock.cidr, at.child('cidr')));
    for (const [j, exception] of (ipBlock.except ?? []).entries()) {
      addAll(warnings, cidrWarnings(exception, at.child('except').index(j)));
    }
  }
  return warnings;
}

function allPorts(spec: NetworkPolicySpec): NetworkPolicyPort[] {
  return [...(spec.ingress ?? []), ...(spec.egress ?? [])].flatMap(({ ports }) => ports ?? []);
}

/** The CIDRs of the old policy, which are not validated again. */
function knownCidrs(spec: NetworkPolicySpec | undefined): string[] {
  const peers = [
    ...(spec?.ingress ?? []).flatMap(({ from }) => from ?? []),
    ...(spec?.egress ?? []).flatMap(({ to }) => to ?? []),
  ];
  return peers.flatMap(({ ipBlock }) => (ipBlock ? [ipBlock.cidr, ...(ipBlock.except ?? [])] : []));
}

function validateSpec(spec: NetworkPolicySpec, known: readonly string[]): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateLabelSelector(spec.podSelector ?? {}, SPEC.child('podSelector')));
  for (const [index, { ports = [], from = [] }] of (spec.ingress ?? []).entries()) {
    const path = SPEC.child('ingress').index(index);
    addAll(causes, validatePorts(ports, path.child('ports')));
    addAll(causes, validatePeers(from, path.child('from'), known));
  }
  for (const [index, { ports = [], to = [] }] of (spec.egress ?? []).entries()) {
    const path = SPEC.child('egress').index(index);
    addAll(causes, validatePorts(ports, path.child('ports')));
    addAll(causes, validatePeers(to, path.child('to'), known));
  }
  const types = spec.policyTypes ?? [];
  const path = SPEC.child('policyTypes');
  if (types.length > TYPES.length) {
    causes.push(invalidValue(path, types, 'may not specify more than two policyTypes'));
    return causes;
  }
  for (const [index, type] of types.entries()) {
    if (!TYPES.includes(type)) causes.push(notSupported(path.index(index), type, TYPES));
  }
  return causes;
}

function validatePorts(ports: readonly NetworkPolicyPort[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, { protocol, port, endPort }] of ports.entries()) {
    const at = path.index(index);
    addAll(causes, oneOf(protocol, at.child('protocol'), PROTOCOLS));
    const endPath = at.child('endPort');
    if (typeof port === 'number') {
      addAll(causes, portNumber(port, at.child('port')));
      if (endPort === undefined) continue;
      if (endPort < port)
        causes.push(invalidValue(endPath, port, 'must be greater than or equal to `port`'));
      addAll(causes, portNumber(endPort, endPath));
      continue;
    }
    if (endPort !== undefined) {
      const why = port === undefined ? 'not specified' : 'non-numeric';
      causes.push(invalidValue(endPath, endPort, `may not be specified when \`port\` is ${why}`));
    }
    if (port !== undefined) addAll(causes, portNumberOrName(port, at.child('port')));
  }
  return causes;
}

function validatePeers(
  peers: readonly NetworkPolicyPeer[],
  path: FieldPath,
  known: readonly string[],
): Causes {
  const causes: StatusCause[] = [];
  for (const [index, { podSelector, namespaceSelector, ipBlock }] of peers.entries()) {
    const at = path.index(index);
    if (podSelector) addAll(causes, validateLabelSelector(podSelector, at.child('podSelector')));
    if (namespaceSelector) {
      addAll(causes, validateLabelSelector(namespaceSelector, at.child('namespaceSelector')));
    }
    if (ipBlock) addAll(causes, validateIpBlock(ipBlock, at.child('ipBlock'), known));
    const selects = podSelector !== undefined || namespaceSelector !== undefined;
    if (!selects && ipBlock === undefined) causes.push(required(at, 'must specify a peer'));
    if (selects && ipBlock !== undefined) {
      causes.push(forbidden(at, 'may not specify both ipBlock and another peer'));
    }
  }
  return causes;
}

function validateIpBlock(
  { cidr, except = [] }: IPBlock,
  path: FieldPath,
  known: readonly string[],
): Causes {
  const causes: StatusCause[] = [];
  if (isBlank(cidr)) {
    causes.push(required(path.child('cidr')));
    return causes;
  }
  addAll(causes, validateCidr(cidr, path.child('cidr'), known));
  if (!parsesAsCidr(cidr)) return causes;
  for (const [index, exception] of except.entries()) {
    const at = path.child('except').index(index);
    addAll(causes, validateCidr(exception, at, known));
    if (parsesAsCidr(exception) && !isStrictSubnet(exception, cidr)) {
      causes.push(invalidValue(at, exception, 'must be a strict subset of `cidr`'));
    }
  }
  return causes;
}
