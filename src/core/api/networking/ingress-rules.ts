// The API server's rules for ingresses.
import { dnsSubdomain, isBlank, portNumber, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { validateIp } from '../core/service/ip-validation.ts';
import { loadBalancerWarnings } from '../core/service/ip-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
  IngressRule,
  IngressServiceBackend,
  IngressSpec,
  IngressTLS,
  TypedLocalObjectReference,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { parseIp } from '../meta/ip-address.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
  validatePortName,
  validateWildcardDns1123Subdomain,
} from '../meta/names.ts';

const SPEC = fieldPath('spec');
const INGRESS = fieldPath('status', 'loadBalancer', 'ingress');
const CLASS_ANNOTATION = 'kubernetes.io/ingress.class';
const PATH_TYPES = ['Exact', 'ImplementationSpecific', 'Prefix'];
const BAD_SEQUENCES = ['//', '/./', '/../', '%2f', '%2F'];
const BAD_SUFFIXES = ['/..', '/.'];
const NOT_AN_ADDRESS = 'must be a DNS name, not an IP address';

export const ingressRules = defineKind<Ingress>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  specChanged: specDiffers,
  initialStatus: () => ({ loadBalancer: {} }),
  validate({ metadata, spec = {} }) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
    addAll(causes, validateSpec(spec));
    const annotation = metadata.annotations?.[CLASS_ANNOTATION];
    if (annotation === undefined || spec.ingressClassName === undefined) return causes;
    if (annotation !== spec.ingressClassName) {
      const message = 'must match `ingressClassName` when both are specified';
      causes.push(invalidValue(fieldPath('annotations', CLASS_ANNOTATION), annotation, message));
    }
    return causes;
  },
  validateUpdate({ metadata, spec = {} }, old) {
    return [
      ...validateMetadataUpdate(metadata, old.metadata),
      ...validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSpec(spec),
    ];
  },
  validateStatusUpdate({ metadata, status }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    const known = (old.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip ?? '');
    for (const [index, { ip, hostname }] of (status?.loadBalancer?.ingress ?? []).entries()) {
      const path = INGRESS.index(index);
      if (!isBlank(ip)) addAll(causes, validateIp(ip, path.child('ip'), known));
      if (isBlank(hostname)) continue;
      const namePath = path.child('hostname');
      addAll(causes, dnsSubdomain(hostname, namePath));
      if (parseIp(hostname)) causes.push(invalidValue(namePath, hostname, NOT_AN_ADDRESS));
    }
    return causes;
  },
  warnings({ metadata, spec }, old) {
    if (old) return [];
    const annotated = metadata.annotations?.[CLASS_ANNOTATION] !== undefined;
    if (!annotated || spec?.ingressClassName !== undefined) return [];
    const advice = "please use 'spec.ingressClassName' instead";
    return [`annotation "${CLASS_ANNOTATION}" is deprecated, ${advice}`];
  },
  statusWarnings: ({ status }) => loadBalancerWarnings(status?.loadBalancer?.ingress),
});

function validateSpec(spec: IngressSpec): Causes {
  const { rules = [], defaultBackend, tls = [], ingressClassName } = spec;
  const causes: StatusCause[] = [];
  if (rules.length === 0 && defaultBackend === undefined) {
    const message = 'either `defaultBackend` or `rules` must be specified';
    causes.push(invalidValue(SPEC, spec.rules ?? null, message));
  }
  if (defaultBackend) addAll(causes, validateBackend(defaultBackend, SPEC.child('defaultBackend')));
  for (const [index, rule] of rules.entries()) {
    addAll(causes, validateRule(rule, SPEC.child('rules').index(index)));
  }
  for (const [index, entry] of tls.entries()) {
    addAll(causes, validateTls(entry, SPEC.child('tls').index(index)));
  }
  if (ingressClassName === undefined) return causes;
  const messages = validateDns1123Subdomain(ingressClassName);
  addAll(causes, invalidForEach(SPEC.child('ingressClassName'), ingressClassName, messages));
  return causes;
}

function validateRule({ host, http }: IngressRule, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (!isBlank(host)) addAll(causes, validateHost(host, path.child('host')));
  if (!http) return causes;
  const pathsPath = path.child('http', 'paths');
  const paths = http.paths ?? [];
  if (paths.length === 0) causes.push(required(pathsPath));
  for (const [index, entry] of paths.entries())
    addAll(causes, validatePath(entry, pathsPath.index(index)));
  return causes;
}

function validateHost(host: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (parseIp(host)) causes.push(invalidValue(path, host, NOT_AN_ADDRESS));
  const messages = host.includes('*')
    ? validateWildcardDns1123Subdomain(host)
    : validateDns1123Subdomain(host);
  addAll(causes, invalidForEach(path, host, messages));
  return causes;
}

function validatePath({ path = '', pathType, backend }: HTTPIngressPath, at: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (isBlank(pathType)) {
    causes.push(required(at.child('pathType'), 'pathType must be specified'));
    return causes;
  }
  const pathPath = at.child('path');
  const relative = !path.startsWith('/');
  if (!PATH_TYPES.includes(pathType))
    causes.push(notSupported(at.child('pathType'), pathType, PATH_TYPES));
  else if (relative && (pathType !== 'ImplementationSpecific' || path !== '')) {
    causes.push(invalidValue(pathPath, path, 'must be an absolute path'));
  }
  if (pathType === 'Exact' || pathType === 'Prefix') {
    for (const bad of BAD_SEQUENCES) {
      if (path.includes(bad))
        causes.push(invalidValue(pathPath, path, `must not contain '${bad}'`));
    }
    for (const bad of BAD_SUFFIXES) {
      if (path.endsWith(bad)) causes.push(invalidValue(pathPath, path, `cannot end with '${bad}'`));
    }
  }
  addAll(causes, validateBackend(backend ?? {}, at.child('backend')));
  return causes;
}

function validateBackend({ resource, service }: IngressBackend, path: FieldPath): Causes {
  if (resource && service)
    return [invalidValue(path, '', 'cannot set both resource and service backends')];
  if (resource) return validateReference(resource, path.child('resource'));
  if (service) return validateService(service, path);
  return [invalidValue(path, '', 'resource or service backend is required')];
}

function validateService({ name, port = {} }: IngressServiceBackend, path: FieldPath): Causes {
  const namePath = path.child('service', 'name');
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(namePath));
  else addAll(causes, invalidForEach(namePath, name, validateDns1123Label(name)));
  const portPath = path.child('service', 'port');
  const named = !isBlank(port.name);
  const numbered = (port.number ?? 0) !== 0;
  if (named && numbered)
    causes.push(invalidValue(path, '', 'cannot set both port name & port number'));
  else if (named) {
    const portName = port.name ?? '';
    addAll(causes, invalidForEach(portPath.child('name'), portName, validatePortName(portName)));
  } else if (numbered) addAll(causes, portNumber(port.number ?? 0, portPath.child('number')));
  else causes.push(required(path, 'port name or number is required'));
  return causes;
}

/** A reference to any object of the same namespace. */
export function validateReference(
  { apiGroup, kind, name }: TypedLocalObjectReference,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (apiGroup !== undefined && apiGroup !== null) {
    addAll(
      causes,
      invalidForEach(path.child('apiGroup'), apiGroup, validateDns1123Subdomain(apiGroup)),
    );
  }
  for (const [field, value] of [
    ['kind', kind],
    ['name', name],
  ] as const) {
    if (isBlank(value)) causes.push(required(path.child(field)));
    else addAll(causes, invalidForEach(path.child(field), value, validatePathSegmentName(value)));
  }
  return causes;
}

function validateTls({ hosts = [], secretName }: IngressTLS, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, host] of hosts.entries()) {
    const messages = host.includes('*')
      ? validateWildcardDns1123Subdomain(host)
      : validateDns1123Subdomain(host);
    addAll(causes, invalidForEach(path.child('hosts').index(index), host, messages));
  }
  if (isBlank(secretName)) return causes;
  const messages = validateDns1123Subdomain(secretName);
  addAll(causes, invalidForEach(path.child('secretName'), secretName, messages));
  return causes;
}
