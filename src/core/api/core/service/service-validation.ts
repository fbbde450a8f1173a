// Validation of services: type, ports, traffic. The rules of addresses are in a file of their own.
import type {
  Service,
  ServicePort,
  ServiceSpec,
  ServiceStatus,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { parseIp } from '../../meta/ip-address.ts';
import { validateLabels } from '../../meta/labels.ts';
import { validateDns1123Subdomain } from '../../meta/names.ts';
import {
  dnsLabel,
  dnsSubdomain,
  isBlank,
  oneOf,
  portNumber,
  portNumberOrName,
  qualifiedName,
  requiredOneOf,
  type Causes,
} from '../field-rules.ts';
import { labelName, validateMetadata, validateMetadataUpdate } from '../object-meta-validation.ts';
import { validateCidr, validateEndpointIp, validateIp } from './ip-validation.ts';
import {
  validateAddressesUpdate,
  validateAllocation,
  validateClusterIps,
  validateFamiliesUpdate,
} from './service-address-validation.ts';
import { isExternallyAccessible, isHeadless, needsHealthCheck } from './service-defaults.ts';

const SPEC = fieldPath('spec');
const PORTS = SPEC.child('ports');
const TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'];
const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];
const ANNOTATIONS = fieldPath('metadata', 'annotations');
const TOPOLOGY_MODE = 'service.kubernetes.io/topology-mode';
const TOPOLOGY_HINTS = 'service.kubernetes.io/topology-aware-hints';
const SOURCE_RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges';
const MAX_AFFINITY_SECONDS = 86400;
const ONLY_LOAD_BALANCER = "may only be used when `type` is 'LoadBalancer'";

export function validateService(service: Service): Causes {
  return [
    ...validateMetadata(service.metadata, { namespaced: true, nameRule: labelName }),
    ...validateSpec(service),
  ];
}

export function validateServiceUpdate(service: Service, old: Service): Causes {
  const spec = service.spec ?? {};
  const oldSpec = old.spec ?? {};
  const first = validateAllocation(spec, oldSpec);
  const causes: StatusCause[] = [];
  if (first.length > 0) {
    addAll(causes, first);
    return causes;
  }
  addAll(causes, validateMetadataUpdate(service.metadata, old.metadata));
  addAll(causes, validateAddressesUpdate(spec, oldSpec));
  addAll(causes, validateFamiliesUpdate(spec, oldSpec));
  const path = SPEC.child('loadBalancerClass');
  if (spec.type === 'LoadBalancer' && oldSpec.type === 'LoadBalancer') {
    if (spec.loadBalancerClass !== oldSpec.loadBalancerClass) {
      causes.push(invalidValue(path, spec.loadBalancerClass ?? null, 'may not change once set'));
    }
  }
  addAll(causes, validateLoadBalancerClass(spec, path));
  const healthChecked = needsHealthCheck(spec) && needsHealthCheck(oldSpec);
  if (healthChecked && spec.healthCheckNodePort !== oldSpec.healthCheckNodePort) {
    causes.push(forbidden(SPEC.child('healthCheckNodePort'), 'field is immutable'));
  }
  addAll(causes, validateSpec(service, old));
  return causes;
}

function validateSpec(service: Service, old?: Service): Causes {
  const spec = service.spec ?? {};
  const causes: StatusCause[] = [];
  addAll(causes, validateTopologyAnnotations(service.metadata.annotations));
  const ports = spec.ports ?? [];
  const headless = isHeadless(spec);
  if (ports.length === 0 && !headless && spec.type !== 'ExternalName') causes.push(required(PORTS));
  addAll(causes, validateType(spec, headless));
  const names = new Set<string>();
  for (const [i, port] of ports.entries()) {
    addAll(causes, validatePort(port, PORTS.index(i), { names, nameRequired: ports.length > 1 }));
  }
  addAll(causes, validateLabels(spec.selector, SPEC.child('selector')));
  addAll(causes, validateAffinity(spec));
  addAll(causes, validateClusterIps(spec, old?.spec));
  addAll(causes, validateExternalIps(spec.externalIPs ?? [], old?.spec?.externalIPs));
  addAll(causes, requiredOneOf(spec.type, SPEC.child('type'), TYPES));
  addAll(causes, validatePortNumbers(spec));
  addAll(causes, validateSourceRanges(service, old));
  addAll(causes, validateLoadBalancer(spec));
  addAll(causes, validateTraffic(spec));
  return causes;
}

function validateType(spec: ServiceSpec, headless: boolean): Causes {
  const addresses = SPEC.child('clusterIPs');
  const causes: StatusCause[] = [];
  if (spec.type === 'LoadBalancer' || spec.type === 'NodePort') {
    if (!headless) return causes;
    const message = `may not be set to 'None' for ${spec.type} services`;
    causes.push(invalidValue(addresses.index(0), 'None', message));
  } else if (spec.type === 'ExternalName') {
    const message = 'may not be set for ExternalName services';
    if ((spec.clusterIPs ?? []).length > 0) causes.push(forbidden(addresses, message));
    if ((spec.ipFamilies ?? []).length > 0)
      causes.push(forbidden(SPEC.child('ipFamilies'), message));
    if (spec.ipFamilyPolicy !== undefined)
      causes.push(forbidden(SPEC.child('ipFamilyPolicy'), message));
    const name = (spec.externalName ?? '').replace(/\.$/, '');
    const namePath = SPEC.child('externalName');
    if (name === '') causes.push(required(namePath));
    else addAll(causes, dnsSubdomain(name, namePath));
  }
  return causes;
}

function validatePort(
  port: ServicePort,
  path: FieldPath,
  { names, nameRequired }: { names: Set<string>; nameRequired: boolean },
): Causes {
  const name = port.name ?? '';
  const namePath = path.child('name');
  const causes: StatusCause[] = [];
  if (name !== '') {
    addAll(causes, dnsLabel(name, namePath));
    if (names.has(name)) causes.push(duplicate(namePath, name));
    names.add(name);
  } else if (nameRequired) causes.push(required(namePath));
  addAll(causes, portNumber(port.port ?? 0, path.child('port')));
  addAll(causes, requiredOneOf(port.protocol, path.child('protocol'), PROTOCOLS));
  addAll(causes, portNumberOrName(port.targetPort, path.child('targetPort')));
  if (port.appProtocol !== undefined) {
    addAll(causes, qualifiedName(port.appProtocol, path.child('appProtocol')));
  }
  return causes;
}

function validateAffinity(spec: ServiceSpec): Causes {
  const affinity = spec.sessionAffinity;
  const configPath = SPEC.child('sessionAffinityConfig');
  const causes: StatusCause[] = [];
  addAll(causes, requiredOneOf(affinity, SPEC.child('sessionAffinity'), ['ClientIP', 'None']));
  if (affinity === 'None' && spec.sessionAffinityConfig !== undefined) {
    causes.push(forbidden(configPath, 'must not be set when session affinity is None'));
  }
  if (affinity !== 'ClientIP') return causes;
  const seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds;
  const secondsPath = configPath.child('clientIP', 'timeoutSeconds');
  if (seconds === undefined) {
    causes.push(required(secondsPath, 'when session affinity type is ClientIP'));
  } else if (seconds <= 0 || seconds > MAX_AFFINITY_SECONDS) {
    const message = `must be greater than 0 and less than ${MAX_AFFINITY_SECONDS}`;
    causes.push(invalidValue(secondsPath, seconds, message));
  }
  return causes;
}

function validateExternalIps(ips: readonly string[], known: readonly string[] = []): Causes {
  const found: StatusCause[] = [];
  for (const [i, ip] of ips.entries()) {
    const path = SPEC.child('externalIPs').index(i);
    const causes = [...validateIp(ip, path, known)];
    if (causes.length > 0) addAll(found, causes);
    else addAll(found, validateEndpointIp(ip, path));
  }
  return found;
}

/** Rejects node ports on a ClusterIP Service, and duplicate ports. */
function validatePortNumbers(spec: ServiceSpec): Causes {
  const ports = spec.ports ?? [];
  const causes: StatusCause[] = [];
  for (const [i, { nodePort = 0 }] of ports.entries()) {
    if (spec.type !== 'ClusterIP' || nodePort === 0) continue;
    const message = "may not be used when `type` is 'ClusterIP'";
    causes.push(forbidden(PORTS.index(i).child('nodePort'), message));
  }
  const nodePorts = new Set<string>();
  for (const [i, { nodePort = 0, protocol = '' }] of ports.entries()) {
    const key = `${protocol} ${nodePort}`;
    if (nodePort === 0) continue;
    if (nodePorts.has(key)) causes.push(duplicate(PORTS.index(i).child('nodePort'), nodePort));
    nodePorts.add(key);
  }
  const numbers = new Set<string>();
  for (const [i, { port, protocol = '' }] of ports.entries()) {
    const key = `${protocol} ${port}`;
    if (numbers.has(key)) causes.push(duplicate(PORTS.index(i), internalPort(protocol, port)));
    numbers.add(key);
  }
  return causes;
}

/** Builds upstream's internal Go form of a port, which error messages print. */
function internalPort(protocol: string, port: number): object {
  const TargetPort = 0;
  return { Name: '', Protocol: protocol, AppProtocol: null, Port: port, TargetPort, NodePort: 0 };
}

/** The topology mode annotation must agree with its deprecated alias. */
function validateTopologyAnnotations(annotations: Record<string, string> | undefined): Causes {
  const mode = annotations?.[TOPOLOGY_MODE];
  const hints = annotations?.[TOPOLOGY_HINTS];
  if (mode === undefined || hints === undefined || mode === hints) return [];
  const message = `must match annotations[${TOPOLOGY_HINTS}] when both are specified`;
  return [invalidValue(ANNOTATIONS.key(TOPOLOGY_MODE), mode, message)];
}

function validateSourceRanges({ metadata, spec = {} }: Service, old?: Service): Causes {
  const ranges = spec.loadBalancerSourceRanges ?? [];
  const causes: StatusCause[] = [];
  if (ranges.length === 0) {
    const before = old?.metadata.annotations?.[SOURCE_RANGES];
    addAll(
      causes,
      validateAnnotatedRanges(metadata.annotations?.[SOURCE_RANGES], before, spec.type),
    );
    return causes;
  }
  const path = SPEC.child('LoadBalancerSourceRanges');
  if (spec.type !== 'LoadBalancer') causes.push(forbidden(path, ONLY_LOAD_BALANCER));
  const known = (old?.spec?.loadBalancerSourceRanges ?? []).map((range) => range.trim());
  for (const [i, range] of ranges.entries()) {
    addAll(causes, validateCidr(range.trim(), path.index(i), known));
  }
  return causes;
}

function validateAnnotatedRanges(
  text: string | undefined,
  before: string | undefined,
  type: string | undefined,
): Causes {
  if (text === undefined) return [];
  const path = ANNOTATIONS.key(SOURCE_RANGES);
  const causes: StatusCause[] = [];
  if (type !== 'LoadBalancer') causes.push(forbidden(path, ONLY_LOAD_BALANCER));
  if (text === before || text.trim() === '') return causes;
  for (const range of text.split(',')) addAll(causes, validateCidr(range.trim(), path));
  return causes;
}

function validateLoadBalancer(spec: ServiceSpec): Causes {
  const allocate = spec.allocateLoadBalancerNodePorts;
  const causes: StatusCause[] = [];
  if (allocate !== undefined && spec.type !== 'LoadBalancer') {
    causes.push(forbidden(SPEC.child('allocateLoadBalancerNodePorts'), ONLY_LOAD_BALANCER));
  }
  if (allocate === undefined && spec.type === 'LoadBalancer') {
    causes.push(required(fieldPath('allocateLoadBalancerNodePorts')));
  }
  addAll(causes, validateLoadBalancerClass(spec, SPEC.child('loadBalancerClass')));
  return causes;
}

function validateLoadBalancerClass(spec: ServiceSpec, path: FieldPath): Causes {
  if (spec.loadBalancerClass === undefined) return [];
  if (spec.type === 'LoadBalancer') return qualifiedName(spec.loadBalancerClass, path);
  return [forbidden(path, ONLY_LOAD_BALANCER)];
}

function validateTraffic(spec: ServiceSpec): Causes {
  const external = spec.externalTrafficPolicy;
  const externalPath = SPEC.child('externalTrafficPolicy');
  const causes: StatusCause[] = [];
  if (isExternallyAccessible(spec)) {
    addAll(causes, requiredOneOf(external, externalPath, ['Cluster', 'Local']));
  } else if (!isBlank(external)) {
    const message = 'may only be set for externally-accessible services';
    causes.push(invalidValue(externalPath, external, message));
  }
  addAll(causes, validateHealthCheck(spec));
  const internal = spec.internalTrafficPolicy;
  const internalPath = SPEC.child('internalTrafficPolicy');
  const typed = ['NodePort', 'LoadBalancer', 'ClusterIP'].includes(spec.type ?? '');
  if (internal === undefined && typed) causes.push(required(internalPath));
  addAll(causes, oneOf(internal, internalPath, ['Cluster', 'Local']));
  const distributions = ['PreferClose', 'PreferSameZone', 'PreferSameNode'];
  addAll(causes, oneOf(spec.trafficDistribution, SPEC.child('trafficDistribution'), distributions));
  return causes;
}

/** Validates `healthCheckNodePort`. It may be absent, because the server allocates it. */
function validateHealthCheck(spec: ServiceSpec): Causes {
  const port = spec.healthCheckNodePort ?? 0;
  if (port === 0) return [];
  const path = SPEC.child('healthCheckNodePort');
  const causes: StatusCause[] = [];
  if (needsHealthCheck(spec)) addAll(causes, portNumber(port, path));
  else {
    const when = "`type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    causes.push(invalidValue(path, port, `may only be set when ${when}`));
  }
  return causes;
}

export function validateServiceStatus(service: Service, old: Service): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(service.metadata, old.metadata));
  const path = fieldPath('status', 'loadBalancer', 'ingress');
  const ingress = service.status?.loadBalancer?.ingress ?? [];
  if (service.spec?.type !== 'LoadBalancer') {
    const message = "may only be used when `spec.type` is 'LoadBalancer'";
    if (ingress.length > 0) causes.push(forbidden(path, message));
    return causes;
  }
  const known = (old.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip ?? '');
  for (const [i, entry] of ingress.entries())
    addAll(causes, validateIngress(entry, path.index(i), known));
  return causes;
}

type Ingress = NonNullable<NonNullable<ServiceStatus['loadBalancer']>['ingress']>[number];

function validateIngress(
  { ip = '', ipMode, hostname = '' }: Ingress,
  path: FieldPath,
  known: readonly string[],
): Causes {
  const modePath = path.child('ipMode');
  const causes: StatusCause[] = [];
  if (ip !== '') addAll(causes, validateIp(ip, path.child('ip'), known));
  if (ipMode === undefined) {
    if (ip !== '') causes.push(required(modePath, 'must be specified when `ip` is set'));
  } else if (ip === '')
    causes.push(forbidden(modePath, 'may not be specified when `ip` is not set'));
  else if (ipMode !== 'Proxy' && ipMode !== 'VIP') {
    causes.push(notSupported(modePath, ipMode, ['Proxy', 'VIP']));
  }
  if (hostname === '') return causes;
  const hostPath = path.child('hostname');
  addAll(causes, invalidForEach(hostPath, hostname, validateDns1123Subdomain(hostname)));
  if (parseIp(hostname) !== undefined) {
    causes.push(invalidValue(hostPath, hostname, 'must be a DNS name, not an IP address'));
  }
  return causes;
}
