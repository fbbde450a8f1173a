// Validates the spec of a pod or template as a whole. Other files validate its parts. The checks
// run in upstream's order, so that errors are listed in the same order.
import type {
  PodDNSConfig,
  PodResourceClaim,
  PodSpec,
  Volume,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  forbidden,
  invalidForEach,
  invalidValue,
  notFound,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateLabels } from '../../meta/labels.ts';
import { validateDns1123SubdomainWithUnderscore, validateRange } from '../../meta/names.ts';
import {
  dnsLabel,
  dnsSubdomain,
  isBlank,
  qualifiedName,
  requiredOneOf,
  type Causes,
} from '../field-rules.ts';
import { validateContainerResources, validatePodResources } from '../resource-validation.ts';
import { validateIp } from '../service/ip-validation.ts';
import { validateVolumes, type VolumeOwner } from '../volume/volume-validation.ts';
import { validateAffinity } from './affinity-validation.ts';
import {
  validateAllContainers,
  validateHostNetworkPorts,
  validatePodRestartPolicy,
} from './container-validation.ts';
import { locatedContainers, type LocatedContainer } from './located-containers.ts';
import { validatePodSecurityContext } from './security-context-validation.ts';
import { validateTolerations } from './toleration-validation.ts';
import { validateTopologySpread } from './topology-spread-validation.ts';
import { validateHostProcess } from './windows-options-validation.ts';
import { forbidLinuxOptions, forbidWindowsOptions } from './windows-validation.ts';

const INT32_MAX = 2 ** 31 - 1;
const HOSTNAME_LIMIT = 64;
const DNS_POLICIES = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];
const MAX_NAMESERVERS = 3;
const MAX_SEARCHES = 32;
const MAX_SEARCH_CHARACTERS = 2048;

export function validatePodSpec(
  spec: PodSpec,
  path: FieldPath,
  { podName, isPod }: VolumeOwner,
): Causes {
  const causes: StatusCause[] = [];
  if (spec.terminationGracePeriodSeconds === undefined) {
    causes.push(required(path.child('terminationGracePeriodSeconds')));
  }
  const valid = new Map<string, Volume>();
  const owner = { podName, isPod, valid };
  const { volumes, resourceClaims: claims, topologySpreadConstraints: spread } = spec;
  if (volumes) addAll(causes, validateVolumes(volumes, path.child('volumes'), owner));
  if (claims) addAll(causes, validateResourceClaims(claims, path.child('resourceClaims')));
  addAll(causes, validateAllContainers(spec, path, valid));
  addAll(causes, validatePodResources(spec, path.child('resources')));
  addAll(causes, validateHostNetworkPorts(spec, path, isPod));
  addAll(causes, validatePodRestartPolicy(spec.restartPolicy, path.child('restartPolicy')));
  addAll(causes, validateDnsPolicy(spec.dnsPolicy, path.child('dnsPolicy')));
  addAll(causes, validateLabels(spec.nodeSelector, path.child('nodeSelector')));
  addAll(causes, validatePodSecurityContext(spec, path.child('securityContext')));
  if (spec.affinity) addAll(causes, validateAffinity(spec.affinity, path.child('affinity')));
  addAll(causes, validateDnsConfig(spec, path.child('dnsConfig')));
  addAll(causes, validateGates(spec, path));
  if (spread)
    addAll(causes, validateTopologySpread(spread, path.child('topologySpreadConstraints')));
  const containers = locatedContainers(spec, path);
  addAll(causes, validateHostProcess(spec, path, containers));
  addAll(causes, validateHostUsers(spec, path));
  addAll(causes, validateHostnameOverride(spec, path.child('hostnameOverride')));
  addAll(causes, validateNames(spec, path));
  addAll(causes, validateRest(spec, path));
  addAll(causes, validateFileKeyVolumes(spec, containers));
  return causes;
}

function validateDnsPolicy(policy: string | undefined, path: FieldPath): Causes {
  if (isBlank(policy)) return [required(path)];
  if (!DNS_POLICIES.includes(policy)) return [notSupported(path, policy, DNS_POLICIES)];
  return [];
}

function validateDnsConfig({ dnsConfig, dnsPolicy }: PodSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (dnsPolicy === 'None') {
    if (dnsConfig === undefined) {
      causes.push(required(path, 'must provide `dnsConfig` when `dnsPolicy` is None'));
      return causes;
    }
    if ((dnsConfig.nameservers ?? []).length === 0) {
      const message = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
      causes.push(required(path.child('nameservers'), message));
      return causes;
    }
  }
  if (dnsConfig !== undefined) addAll(causes, validateDnsLists(dnsConfig, path));
  return causes;
}

function validateDnsLists(config: PodDNSConfig, path: FieldPath): Causes {
  const { nameservers = [], searches = [], options = [] } = config;
  const serversPath = path.child('nameservers');
  const searchesPath = path.child('searches');
  const causes: StatusCause[] = [];
  if (nameservers.length > MAX_NAMESERVERS) {
    const message = `must not have more than ${MAX_NAMESERVERS} nameservers`;
    causes.push(invalidValue(serversPath, nameservers, message));
  }
  for (const [i, server] of nameservers.entries())
    addAll(causes, validateIp(server, serversPath.index(i)));
  if (searches.length > MAX_SEARCHES) {
    const message = `must not have more than ${MAX_SEARCHES} search paths`;
    causes.push(invalidValue(searchesPath, searches, message));
  }
  if (searches.join(' ').length > MAX_SEARCH_CHARACTERS) {
    const limit = `${MAX_SEARCH_CHARACTERS} characters (including spaces)`;
    const message = `must not have more than ${limit} in the search list`;
    causes.push(invalidValue(searchesPath, searches, message));
  }
  for (const [i, search] of searches.entries()) {
    if (search === '.') continue;
    const domain = search.endsWith('.') ? search.slice(0, -1) : search;
    const messages = validateDns1123SubdomainWithUnderscore(domain);
    addAll(causes, invalidForEach(searchesPath.index(i), domain, messages));
  }
  for (const [i, option] of options.entries()) {
    if (isBlank(option.name))
      causes.push(required(path.child('options').index(i), 'must not be empty'));
  }
  return causes;
}

function validateGates(spec: PodSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  spec.readinessGates?.forEach(({ conditionType }, i) => {
    const gatePath = path.child('readinessGates').index(i).child('conditionType');
    addAll(causes, qualifiedName(conditionType ?? '', gatePath));
  });
  const seen = new Set<string>();
  spec.schedulingGates?.forEach((gate, i) => {
    const name = gate.name ?? '';
    const gatePath = path.child('schedulingGates').index(i);
    addAll(causes, qualifiedName(name, gatePath));
    if (seen.has(name)) causes.push(duplicate(gatePath, name));
    seen.add(name);
  });
  return causes;
}

function validateResourceClaims(claims: readonly PodResourceClaim[], path: FieldPath): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [i, claim] of claims.entries()) {
    const claimPath = path.index(i);
    const { resourceClaimName, resourceClaimTemplateName } = claim;
    const name = claim.name ?? '';
    if (name === '') causes.push(required(claimPath.child('name')));
    else if (seen.has(name)) causes.push(duplicate(claimPath.child('name'), name));
    else addAll(causes, dnsLabel(name, claimPath.child('name')));
    seen.add(name);
    const shown = {
      Name: name,
      ResourceClaimName: resourceClaimName ?? null,
      ResourceClaimTemplateName: resourceClaimTemplateName ?? null,
    };
    const fields = '`resourceClaimName`';
    if (resourceClaimName !== undefined && resourceClaimTemplateName !== undefined) {
      const message = `at most one of ${fields} or \`resourceClaimTemplateName\` may be specified`;
      causes.push(invalidValue(claimPath, shown, message));
    }
    if (resourceClaimName === undefined && resourceClaimTemplateName === undefined) {
      const message = `must specify one of: ${fields}, \`resourceClaimTemplateName\``;
      causes.push(invalidValue(claimPath, shown, message));
    }
    for (const field of ['resourceClaimName', 'resourceClaimTemplateName'] as const) {
      const value = claim[field];
      if (value !== undefined) addAll(causes, dnsSubdomain(value, claimPath.child(field)));
    }
  }
  return causes;
}

/**
 * A pod with `hostUsers: false` must not use the host's network, PID or IPC namespace, or block
 * devices.
 */
function validateHostUsers(spec: PodSpec, path: FieldPath): Causes {
  if (spec.hostUsers !== false) return [];
  const message = 'when `hostUsers` is false';
  const causes: StatusCause[] = [];
  if (spec.hostNetwork === true) causes.push(forbidden(path.child('hostNetwork'), message));
  if (spec.hostPID === true) causes.push(forbidden(path.child('HostPID'), message));
  if (spec.hostIPC === true) causes.push(forbidden(path.child('HostIPC'), message));
  for (const { container, containerPath } of locatedContainers(spec, path)) {
    if ((container.volumeDevices ?? []).length > 0) {
      causes.push(forbidden(containerPath.child('volumeDevices'), message));
    }
  }
  return causes;
}

function validateHostnameOverride(spec: PodSpec, path: FieldPath): Causes {
  const hostname = spec.hostnameOverride;
  if (hostname === undefined) return [];
  const causes: StatusCause[] = [];
  if (spec.setHostnameAsFQDN === true) {
    causes.push(forbidden(path, 'may not be specified when setHostnameAsFQDN is true'));
  }
  if (spec.hostNetwork === true) {
    causes.push(forbidden(path, 'may not be specified when hostNetwork is true'));
  }
  if (hostname.length > HOSTNAME_LIMIT) causes.push(tooLong(path, HOSTNAME_LIMIT));
  addAll(causes, dnsSubdomain(hostname, path));
  return causes;
}

/** Validates serviceAccountName, nodeName, activeDeadlineSeconds, hostname and subdomain. */
function validateNames(spec: PodSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  const { serviceAccountName: account, nodeName, hostname, subdomain } = spec;
  if (!isBlank(account)) addAll(causes, dnsSubdomain(account, path.child('serviceAccountName')));
  if (!isBlank(nodeName)) addAll(causes, dnsSubdomain(nodeName, path.child('nodeName')));
  const deadline = spec.activeDeadlineSeconds;
  if (deadline !== undefined) {
    const messages = validateRange(deadline, 1, INT32_MAX);
    addAll(causes, invalidForEach(path.child('activeDeadlineSeconds'), deadline, messages));
  }
  if (!isBlank(hostname)) addAll(causes, dnsLabel(hostname, path.child('hostname')));
  if (!isBlank(subdomain)) addAll(causes, dnsLabel(subdomain, path.child('subdomain')));
  return causes;
}

function validateRest(spec: PodSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateTolerations(spec.tolerations ?? [], path.child('tolerations')));
  spec.hostAliases?.forEach((alias, i) => {
    const aliasPath = path.child('hostAliases').index(i);
    addAll(causes, validateIp(alias.ip, aliasPath.child('ip')));
    alias.hostnames?.forEach((hostname, j) => {
      addAll(causes, dnsSubdomain(hostname, aliasPath.child('hostnames').index(j)));
    });
  });
  const { priorityClassName, runtimeClassName, preemptionPolicy, overhead } = spec;
  if (!isBlank(priorityClassName)) {
    addAll(causes, dnsSubdomain(priorityClassName, path.child('priorityClassName')));
  }
  if (runtimeClassName !== undefined) {
    addAll(causes, dnsSubdomain(runtimeClassName, path.child('runtimeClassName')));
  }
  const policies = ['PreemptLowerPriority', 'Never'];
  if (preemptionPolicy !== undefined) {
    addAll(causes, requiredOneOf(preemptionPolicy, path.child('preemptionPolicy'), policies));
  }
  if (overhead) {
    addAll(
      causes,
      validateContainerResources({ limits: overhead }, path.child('overhead'), new Set()),
    );
  }
  addAll(causes, validateOs(spec, path));
  return causes;
}

function validateOs(spec: PodSpec, path: FieldPath): Causes {
  const name = spec.os?.name;
  if (spec.os === undefined) return [];
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(path.child('os', 'name')));
  else if (name !== 'linux' && name !== 'windows') {
    causes.push(notSupported(path.child('os'), name, ['linux', 'windows']));
  } else {
    const forbid = name === 'linux' ? forbidWindowsOptions : forbidLinuxOptions;
    addAll(causes, forbid(spec, path, locatedContainers(spec, path)));
  }
  return causes;
}

/**
 * Checks that the `fileKeyRef` of each environment variable refers to an emptyDir volume of the
 * pod.
 */
function validateFileKeyVolumes(spec: PodSpec, containers: readonly LocatedContainer[]): Causes {
  const causes: StatusCause[] = [];
  for (const { container, containerPath } of containers) {
    container.env?.forEach((variable, i) => {
      const name = variable.valueFrom?.fileKeyRef?.volumeName;
      if (name === undefined) return;
      const namePath = containerPath
        .child('env')
        .index(i)
        .child('valueFrom', 'fileKeyRef', 'volumeName');
      const volume = spec.volumes?.find((candidate) => candidate.name === name);
      if (volume === undefined) causes.push(notFound(namePath, name));
      else if (volume.emptyDir === undefined) {
        causes.push(invalidValue(namePath, name, 'referenced volume must be of type emptyDir'));
      }
    });
  }
  return causes;
}
