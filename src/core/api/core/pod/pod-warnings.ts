// Warnings about settings in pods and pod templates that are valid but probably mistakes.
import type { ContainerPort, Pod, PodSpec, PodTemplateSpec } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath, type FieldPath } from '../../meta/field-errors.ts';
import { goQuote } from '../../meta/go-quote.ts';
import { validateDns1123Label } from '../../meta/names.ts';
import { isBlank } from '../field-rules.ts';
import { ipWarnings } from '../service/ip-warnings.ts';
import { fractionWarnings, volumeWarnings } from '../volume/volume-warnings.ts';
import { appArmorWarnings } from './app-armor.ts';
import { locatedContainers, type LocatedContainer } from './located-containers.ts';
import { namesProfiles, SECCOMP_CONTAINER, SECCOMP_POD } from './profile-annotations.ts';
import {
  nodeAffinityWarnings,
  nodeSelectorWarnings,
  podAffinityWarnings,
  spreadWarnings,
} from './scheduling-warnings.ts';

type Warnings = readonly string[];

const BYTE_RESOURCES = ['memory', 'ephemeral-storage'] as const;

const OLD_SECCOMP = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const OLD_SYSCTLS = 'non-functional in v1.11+; use the "sysctls" field instead';
const OLD_ANNOTATIONS = [
  [
    'scheduler.alpha.kubernetes.io/critical-pod',
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  ],
  ['security.alpha.kubernetes.io/sysctls', OLD_SYSCTLS],
  ['security.alpha.kubernetes.io/unsafe-sysctls', OLD_SYSCTLS],
] as const;

/** Warns if the object's name is not a DNS label, because the name becomes part of hostnames. */
export function hostnameWarnings(
  { name = '' }: { name?: string | undefined },
  use = 'Pod names and hostnames',
): string[] {
  const messages = validateDns1123Label(name);
  if (messages.length === 0) return [];
  const risk = 'which can result in surprising behavior; a DNS label is recommended';
  return [`metadata.name: this is used in ${use}, ${risk}: [${messages.join(' ')}]`];
}

/** Warnings about the template at `path`. */
export function podTemplateWarnings(template: PodTemplateSpec, path: FieldPath): string[] {
  const { metadata = {}, spec } = template;
  if (spec === undefined) return [];
  const paths = { spec: path.child('spec'), annotations: path.child('metadata', 'annotations') };
  const { annotations } = metadata;
  return [...specWarnings({ annotations, spec }, paths, true)];
}

const POD_PATHS = { spec: fieldPath('spec'), annotations: fieldPath('metadata', 'annotations') };

/** Warnings about a new pod. */
export function podWarnings({ metadata: { annotations }, spec }: Pod): string[] {
  if (spec === undefined) return [];
  // Upstream reports the AppArmor warnings first.
  const first = appArmorWarnings(annotations, spec, POD_PATHS.annotations);
  return [...first, ...specWarnings({ annotations, spec }, POD_PATHS)];
}

interface Subject {
  readonly annotations: Record<string, string> | undefined;
  readonly spec: PodSpec;
}

interface Paths {
  readonly annotations: FieldPath;
  readonly spec: FieldPath;
}

function specWarnings(subject: Subject, paths: Paths, isTemplate = false): Warnings {
  const { annotations, spec } = subject;
  const { nodeSelector, affinity, topologySpreadConstraints: spread, volumes, overhead } = spec;
  const path = paths.spec;
  const containers = locatedContainers(spec, path);
  const warnings: string[] = [];
  if (nodeSelector)
    addAll(warnings, nodeSelectorWarnings(nodeSelector, path.child('nodeSelector')));
  if (affinity) addAll(warnings, nodeAffinityWarnings(affinity, path.child('affinity')));
  if (spread) addAll(warnings, spreadWarnings(spread, path.child('topologySpreadConstraints')));
  for (const [key, message] of OLD_ANNOTATIONS) {
    if (annotations?.[key] === undefined) continue;
    warnings.push(`${paths.annotations.key(key).toString()}: ${message}`);
  }
  if (volumes) addAll(warnings, volumeWarnings(volumes, path.child('volumes')));
  addAll(warnings, listWarnings(spec, path));
  if (overhead) {
    for (const resource of BYTE_RESOURCES) {
      addAll(warnings, fractionWarnings(overhead[resource], path.child('overhead').key(resource)));
    }
  }
  if (namesProfiles(annotations)) addAll(warnings, seccompWarnings(subject, paths));
  if (isTemplate) addAll(warnings, appArmorWarnings(annotations, spec, paths.annotations));
  for (const located of containers) addAll(warnings, containerWarnings(located));
  addAll(warnings, portWarnings(containers));
  addAll(warnings, graceWarnings(spec, path));
  if (affinity) addAll(warnings, podAffinityWarnings(affinity, path.child('affinity')));
  addAll(warnings, addressWarnings(spec, path));
  return warnings;
}

/** Warns about the legacy seccomp annotations, which no longer have any effect. */
function seccompWarnings({ annotations, spec }: Subject, paths: Paths): Warnings {
  const old = (key: string) => `${paths.annotations.key(key).toString()}: ${OLD_SECCOMP}`;
  const warnings: string[] = [];
  if (annotations?.[SECCOMP_POD] !== undefined && !spec.securityContext?.seccompProfile) {
    warnings.push(old(SECCOMP_POD));
  }
  for (const { container } of locatedContainers(spec, paths.spec)) {
    const { name, securityContext } = container;
    const key = SECCOMP_CONTAINER + name;
    if (annotations?.[key] !== undefined && !securityContext?.seccompProfile)
      warnings.push(old(key));
  }
  return warnings;
}

function addressWarnings(spec: PodSpec, path: FieldPath): Warnings {
  const servers = path.child('dnsConfig', 'nameservers');
  const warnings: string[] = [];
  spec.dnsConfig?.nameservers?.forEach((server, i) => {
    addAll(warnings, ipWarnings(server, servers.index(i)));
  });
  spec.hostAliases?.forEach(({ ip }, i) => {
    addAll(warnings, ipWarnings(ip, path.child('hostAliases').index(i).child('ip')));
  });
  return warnings;
}

function listWarnings(spec: PodSpec, path: FieldPath): Warnings {
  const ips = new Set<string>();
  const warnings: string[] = [];
  spec.hostAliases?.forEach(({ ip }, i) => {
    const ipPath = path.child('hostAliases').index(i).child('ip');
    if (ips.has(ip)) warnings.push(`${ipPath.toString()}: duplicate ip ${goQuote(ip)}`);
    ips.add(ip);
  });
  const names = new Set<string>();
  spec.imagePullSecrets?.forEach(({ name = '' }, i) => {
    const namePath = path.child('imagePullSecrets').index(i).child('name').toString();
    if (names.has(name)) warnings.push(`${namePath}: duplicate name ${goQuote(name)}`);
    names.add(name);
  });
  spec.imagePullSecrets?.forEach(({ name = '' }, i) => {
    if (name !== '') return;
    const namePath = path.child('imagePullSecrets').index(i).child('name').toString();
    warnings.push(`${namePath}: invalid empty name ""`);
  });
  return warnings;
}

function containerWarnings({ container, containerPath }: LocatedContainer): Warnings {
  const { resources, env } = container;
  const warnings: string[] = [];
  if (resources?.limits || resources?.requests) {
    for (const resource of BYTE_RESOURCES) {
      for (const side of ['limits', 'requests'] as const) {
        const amountPath = containerPath.child('resources', side).key(resource);
        addAll(warnings, fractionWarnings(resources[side]?.[resource], amountPath));
      }
    }
  }
  if (env) addAll(warnings, envWarnings(container, containerPath.child('env')));
  return warnings;
}

function envWarnings(container: LocatedContainer['container'], path: FieldPath): Warnings {
  const names = new Set<string>();
  const warnings: string[] = [];
  container.env?.forEach(({ name, value = '', valueFrom }, i) => {
    const reference = `$(${name})`;
    const extends_ = valueFrom === undefined && value !== reference && value.includes(reference);
    if (names.has(name) && !extends_) {
      const hidden = `hides previous definition of ${goQuote(name)}`;
      warnings.push(
        `${path.index(i).toString()}: ${hidden}, which may be dropped when using apply`,
      );
    }
    names.add(name);
  });
  return warnings;
}

interface SeenPort {
  path: string;
  hostIP: string;
  hostPort: number;
}

function portWarnings(containers: readonly LocatedContainer[]): Warnings {
  const seen = new Map<string, SeenPort[]>();
  const warnings: string[] = [];
  for (const { container, containerPath } of containers) {
    container.ports?.forEach((port, i) => {
      const { hostIP = '', hostPort = 0 } = port;
      if (hostIP !== '' && hostPort === 0) warnings.push(hostIpWarning(port, containerPath, i));
      const own = { path: containerPath.child('ports').index(i).toString(), hostIP, hostPort };
      const key = `${port.containerPort}/${port.protocol ?? ''}`;
      const others = seen.get(key) ?? [];
      for (const other of others) {
        const problem = portProblem(own, other);
        if (problem !== '')
          warnings.push(`${own.path}: ${problem} port definition with ${other.path}`);
      }
      seen.set(key, [...others, own]);
    });
  }
  addAll(warnings, portNameWarnings(containers));
  return warnings;
}

/** The warning prints the port as Go does. */
function hostIpWarning(port: ContainerPort, container: FieldPath, i: number): string {
  const { name = '', containerPort, protocol = '', hostIP = '' } = port;
  const shown = `ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}`;
  const path = container.child('ports').index(i).toString();
  return `${path}: hostIP set without hostPort: {Name:${name} HostPort:0 ${shown}}`;
}

function portProblem(own: SeenPort, other: SeenPort): string {
  if (own.hostIP === other.hostIP && own.hostPort === other.hostPort) return 'duplicate';
  if (own.hostPort === 0 || other.hostPort === 0) return 'overlapping';
  const oneOpen = (own.hostIP === '') !== (other.hostIP === '');
  return own.hostPort === other.hostPort && oneOpen ? 'dangerously ambiguous' : '';
}

function portNameWarnings(containers: readonly LocatedContainer[]): Warnings {
  const seen = new Map<string, string>();
  const warnings: string[] = [];
  for (const { container, containerPath } of containers) {
    container.ports?.forEach(({ name }, i) => {
      if (isBlank(name)) return;
      const own = containerPath.child('ports').index(i).toString();
      const other = seen.get(name);
      if (other === undefined) seen.set(name, own);
      else {
        const use = `services and probes that select ports by name will use ${other}`;
        warnings.push(`${own}: duplicate port name ${goQuote(name)} with ${other}, ${use}`);
      }
    });
  }
  return warnings;
}

function graceWarnings(spec: PodSpec, path: FieldPath): Warnings {
  if ((spec.terminationGracePeriodSeconds ?? 0) >= 0) return [];
  const field = path.child('terminationGracePeriodSeconds').toString();
  return [`${field}: must be >= 0; negative values are invalid and will be treated as 1`];
}
