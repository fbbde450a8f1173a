// Validates containers, init containers and ephemeral containers.
import type {
  Container,
  ContainerPort,
  ContainerResizePolicy,
  EphemeralContainer,
  PodSpec,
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
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validatePortName } from '../../meta/names.ts';
import {
  dnsLabel,
  isBlank,
  portNumber,
  requiredOneOf,
  requiredText,
  type Causes,
} from '../field-rules.ts';
import { validateContainerResources } from '../resource-validation.ts';
import { validateEnv, validateEnvFrom } from './env-validation.ts';
import { validateMountsAndDevices, type VolumesByName } from './mount-validation.ts';
import { forbidProbesAndLifecycle, validateLifecycle, validateProbes } from './probe-validation.ts';
import { validateInitRestartPolicy, validateRestartPolicy } from './restart-policy-validation.ts';
import { validateSecurityContext } from './security-context-validation.ts';

const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];
const PULL_POLICIES = ['Always', 'IfNotPresent', 'Never'];

/** The pod to which a container belongs. */
interface EnclosingPod {
  readonly spec: PodSpec;
  readonly volumes: VolumesByName;
  readonly claimNames: ReadonlySet<string>;
}

/** Validates all containers of a pod spec. `volumes` has only the valid volumes. */
export function validateAllContainers(
  spec: PodSpec,
  path: FieldPath,
  volumes: VolumesByName,
): Causes {
  const names = spec.resourceClaims?.map((claim) => claim.name).filter(Boolean);
  const pod: EnclosingPod = { spec, volumes, claimNames: new Set(names) };
  const causes: StatusCause[] = [];
  addAll(causes, validateContainers(pod, path.child('containers')));
  if (spec.initContainers)
    addAll(causes, validateInitContainers(pod, path.child('initContainers')));
  if (spec.ephemeralContainers) {
    addAll(causes, validateEphemeralContainers(pod, path.child('ephemeralContainers')));
  }
  return causes;
}

function validateContainers(pod: EnclosingPod, path: FieldPath): Causes {
  const containers = pod.spec.containers ?? [];
  const causes: StatusCause[] = [];
  if (containers.length === 0) {
    causes.push(required(path));
    return causes;
  }
  const names = new Set<string>();
  containers.forEach((container, i) => {
    const containerPath = path.index(i);
    const name = container.name ?? '';
    addAll(causes, validateCommon(container, containerPath, pod));
    if (names.has(name)) causes.push(duplicate(containerPath.child('name'), name));
    names.add(name);
    addAll(causes, validateRunning(container, containerPath, pod));
    addAll(causes, validateRestartPolicy(container, containerPath));
  });
  addAll(causes, uniqueHostPorts(containers, path));
  return causes;
}

/** Validates the lifecycle hooks and probes of a long-running container. */
function validateRunning(container: Container, path: FieldPath, { spec }: EnclosingPod): Causes {
  const grace = spec.terminationGracePeriodSeconds;
  const causes: StatusCause[] = [];
  if (container.lifecycle) {
    const surroundings = { grace, os: spec.os };
    addAll(causes, validateLifecycle(container.lifecycle, path.child('lifecycle'), surroundings));
  }
  addAll(causes, validateProbes(container, path, grace));
  return causes;
}

function validateInitContainers(pod: EnclosingPod, path: FieldPath): Causes {
  const names = new Set((pod.spec.containers ?? []).map((container) => container.name));
  const causes: StatusCause[] = [];
  for (const [i, container] of (pod.spec.initContainers ?? []).entries()) {
    const containerPath = path.index(i);
    const name = container.name ?? '';
    addAll(causes, validateCommon(container, containerPath, pod));
    addAll(causes, validateInitRestartPolicy(container, containerPath));
    if (names.has(name)) causes.push(duplicate(containerPath.child('name'), name));
    else if (name !== '') names.add(name);
    addAll(causes, uniqueHostPorts([container], path));
    const sidecar = container.restartPolicy === 'Always';
    if (sidecar) addAll(causes, validateRunning(container, containerPath, pod));
    else addAll(causes, forbidProbesAndLifecycle(container, containerPath));
    for (const [j, policy] of (container.resizePolicy ?? []).entries()) {
      if (sidecar || policy.restartPolicy !== 'RestartContainer') continue;
      const message = "must not be set to 'RestartContainer' for non-sidecar initContainers";
      const policyPath = containerPath.child('resizePolicy').index(j).child('restartPolicy');
      causes.push(invalidValue(policyPath, policy.restartPolicy, message));
    }
  }
  return causes;
}

/** What an ephemeral container cannot have, in the order errors name it. */
const NOT_EPHEMERAL = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
] as const;

function validateEphemeralContainers(pod: EnclosingPod, path: FieldPath): Causes {
  const { spec } = pod;
  const targets = new Set(
    [...(spec.containers ?? []), ...(spec.initContainers ?? [])].map(({ name }) => name),
  );
  const names = new Set(targets);
  const causes: StatusCause[] = [];
  for (const [i, container] of (spec.ephemeralContainers ?? []).entries()) {
    const containerPath = path.index(i);
    addAll(causes, validateCommon(container, containerPath, pod));
    addAll(causes, validateImageWhitespace(container, containerPath));
    if (names.has(container.name))
      causes.push(duplicate(containerPath.child('name'), container.name));
    names.add(container.name);
    const target = container.targetContainerName;
    if (!isBlank(target) && !targets.has(target)) {
      causes.push(notFound(containerPath.child('targetContainerName'), target));
    }
    addAll(causes, validateEphemeralFields(container, containerPath));
  }
  return causes;
}

function validateEphemeralFields(container: EphemeralContainer, path: FieldPath): Causes {
  const message = 'cannot be set for an Ephemeral Container';
  const causes: StatusCause[] = [];
  for (const field of NOT_EPHEMERAL) {
    const value: unknown = container[field];
    const empty = field === 'resources' && Object.keys(container.resources ?? {}).length === 0;
    if (value !== undefined && !empty) causes.push(forbidden(path.child(field), message));
  }
  for (const [i, mount] of (container.volumeMounts ?? []).entries()) {
    for (const field of ['subPath', 'subPathExpr'] as const) {
      if (isBlank(mount[field])) continue;
      causes.push(forbidden(path.child('volumeMounts').index(i).child(field), message));
    }
  }
  return causes;
}

function validateCommon(
  container: Container | EphemeralContainer,
  path: FieldPath,
  { spec, volumes, claimNames }: EnclosingPod,
): Causes {
  const name = container.name ?? '';
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path.child('name')));
  else addAll(causes, dnsLabel(name, path.child('name')));
  addAll(causes, requiredText(container.image, path.child('image')));
  const messagePath = path.child('terminationMessagePolicy');
  const messagePolicies = ['File', 'FallbackToLogsOnError'];
  addAll(causes, requiredOneOf(container.terminationMessagePolicy, messagePath, messagePolicies));
  const { ports, env, envFrom, resizePolicy } = container;
  if (ports) addAll(causes, validatePorts(ports, path.child('ports')));
  if (env) addAll(causes, validateEnv(env, path.child('env')));
  if (envFrom) addAll(causes, validateEnvFrom(envFrom, path.child('envFrom')));
  addAll(causes, validateMountsAndDevices(container, path, volumes));
  addAll(causes, validatePullPolicy(container.imagePullPolicy, path.child('imagePullPolicy')));
  const resources = container.resources ?? {};
  addAll(causes, validateContainerResources(resources, path.child('resources'), claimNames));
  if (resizePolicy) {
    const resizePath = path.child('resizePolicy');
    addAll(causes, validateResizePolicy(resizePolicy, resizePath, spec.restartPolicy));
  }
  const hostUsers = spec.hostUsers ?? true;
  addAll(
    causes,
    validateSecurityContext(container.securityContext, path.child('securityContext'), hostUsers),
  );
  return causes;
}

/** Always, IfNotPresent or Never. */
export function validatePullPolicy(policy: string | undefined, path: FieldPath): Causes {
  return requiredOneOf(policy, path, PULL_POLICIES);
}

function validatePorts(ports: readonly ContainerPort[], path: FieldPath): Causes {
  const names = new Set<string>();
  const causes: StatusCause[] = [];
  ports.forEach((port, i) => {
    const portPath = path.index(i);
    if (!isBlank(port.name)) {
      const messages = validatePortName(port.name);
      addAll(causes, invalidForEach(portPath.child('name'), port.name, messages));
      if (names.has(port.name)) causes.push(duplicate(portPath.child('name'), port.name));
      if (messages.length === 0) names.add(port.name);
    }
    const number = port.containerPort ?? 0;
    if (number === 0) causes.push(required(portPath.child('containerPort')));
    else addAll(causes, portNumber(number, portPath.child('containerPort')));
    if ((port.hostPort ?? 0) !== 0) {
      addAll(causes, portNumber(port.hostPort ?? 0, portPath.child('hostPort')));
    }
    addAll(causes, requiredOneOf(port.protocol, portPath.child('protocol'), PROTOCOLS));
  });
  return causes;
}

function uniqueHostPorts(containers: readonly Container[], path: FieldPath): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  containers.forEach((container, i) => {
    container.ports?.forEach((port, j) => {
      if ((port.hostPort ?? 0) === 0) return;
      const key = `${port.protocol ?? ''}/${port.hostIP ?? ''}/${port.hostPort ?? 0}`;
      const portPath = path.index(i).child('ports').index(j).child('hostPort');
      if (seen.has(key)) causes.push(duplicate(portPath, key));
      seen.add(key);
    });
  });
  return causes;
}

function validateResizePolicy(
  policies: readonly ContainerResizePolicy[],
  path: FieldPath,
  podRestartPolicy: string | undefined,
): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [i, { resourceName = '', restartPolicy = '' }] of policies.entries()) {
    if (seen.has(resourceName)) causes.push(duplicate(path.index(i), resourceName));
    seen.add(resourceName);
    addAll(causes, requiredOneOf(resourceName, path, ['cpu', 'memory']));
    addAll(causes, requiredOneOf(restartPolicy, path, ['NotRequired', 'RestartContainer']));
    if (podRestartPolicy === 'Never' && restartPolicy !== 'NotRequired') {
      const message = "must be 'NotRequired' when pod `restartPolicy` is 'Never'";
      causes.push(invalidValue(path, restartPolicy, message));
    }
  }
  return causes;
}

/** Pods, unlike templates, refuse images with white space around them. */
export function validateImageWhitespace(
  container: Pick<Container, 'image'>,
  path: FieldPath,
): Causes {
  const image = container.image ?? '';
  const causes: StatusCause[] = [];
  if (image.trim() !== image) {
    const message = 'must not have leading or trailing whitespace';
    causes.push(invalidValue(path.child('image'), image, message));
  }
  return causes;
}

/**
 * With `hostNetwork`, each `hostPort` must equal its `containerPort`. A template may leave
 * `hostPort` unset.
 */
export function validateHostNetworkPorts(spec: PodSpec, path: FieldPath, isPod: boolean): Causes {
  if (spec.hostNetwork !== true) return [];
  const causes: StatusCause[] = [];
  for (const [i, container] of (spec.containers ?? []).entries()) {
    for (const [j, { hostPort = 0, containerPort }] of (container.ports ?? []).entries()) {
      if ((!isPod && hostPort === 0) || hostPort === containerPort) continue;
      const portPath = path.child('containers').index(i).child('ports').index(j).child('hostPort');
      const message = 'must match `containerPort` when `hostNetwork` is true';
      causes.push(invalidValue(portPath, hostPort, message));
    }
  }
  return causes;
}

/** Always, OnFailure or Never. */
export function validatePodRestartPolicy(policy: string | undefined, path: FieldPath): Causes {
  const supported = ['Always', 'OnFailure', 'Never'];
  if (isBlank(policy)) return [required(path)];
  if (!supported.includes(policy)) return [notSupported(path, policy, supported)];
  return [];
}
