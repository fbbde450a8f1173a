// Validation of the status of pods.
import type {
  Container,
  ContainerStatus,
  Pod,
  PodSpec,
  PodStatus,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath, forbidden, invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import { dnsSubdomain, immutable, isBlank, qualifiedName, type Causes } from '../field-rules.ts';
import { firstByName } from '../first-by-name.ts';
import { validateMetadataUpdate } from '../object-meta-validation.ts';
import { isDualStack, validateIp } from '../service/ip-validation.ts';
import { validateClaimStatuses, validateContainerStatuses } from './container-status-validation.ts';
import {
  validatePodAnnotations,
  validatePodAnnotationUpdate,
} from './pod-annotation-validation.ts';

const STATUS = fieldPath('status');
const ANNOTATIONS = fieldPath('metadata', 'annotations');

export function validatePodStatus(pod: Pod, old: Pod): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(pod.metadata, old.metadata));
  const status = pod.status ?? {};
  const oldStatus = old.status ?? {};
  const oldAnnotations = old.metadata.annotations;
  addAll(
    causes,
    validatePodAnnotationUpdate(pod.metadata.annotations, oldAnnotations, ANNOTATIONS),
  );
  addAll(causes, validatePodAnnotations(pod.metadata.annotations, pod.spec, ANNOTATIONS));
  addAll(causes, validateConditions(status));
  addAll(causes, validateNominatedNode(status, oldStatus, old.spec));
  addAll(
    causes,
    notNegativeGeneration(status.observedGeneration, STATUS.child('observedGeneration')),
  );
  addAll(causes, immutable(status.qosClass, oldStatus.qosClass, STATUS.child('qosClass')));
  const spec = old.spec ?? { containers: [] };
  const anyRestart = couldAllRestart(spec);
  for (const [field, containers] of [
    ['containerStatuses', spec.containers],
    ['initContainerStatuses', spec.initContainers ?? []],
    ['ephemeralContainerStatuses', undefined],
  ] as const) {
    if (anyRestart && containers) continue;
    const path = STATUS.child(field);
    const before = oldStatus[field] ?? [];
    addAll(causes, validateTransitions(status[field] ?? [], before, { path, containers, spec }));
  }
  addAll(causes, validateClaimStatuses(status, spec));
  addAll(causes, validateAddresses(status, oldStatus));
  addAll(causes, validateContainerStatuses(status, spec));
  return causes;
}

function validateConditions({ conditions = [] }: PodStatus): Causes {
  const causes: StatusCause[] = [];
  for (const [i, { type = '', observedGeneration }] of conditions.entries()) {
    const path = STATUS.child('conditions').index(i);
    addAll(causes, notNegativeGeneration(observedGeneration, path.child('observedGeneration')));
    if (['PodScheduled', 'Ready', 'Initialized'].includes(type)) continue;
    addAll(causes, qualifiedName(type, path.child('Type')));
  }
  return causes;
}

function notNegativeGeneration(value: number | undefined, path: FieldPath): Causes {
  return (value ?? 0) < 0 ? [invalidValue(path, value, 'must be a non-negative integer')] : [];
}

function validateNominatedNode(status: PodStatus, old: PodStatus, spec: PodSpec | undefined) {
  const name = status.nominatedNodeName;
  const path = STATUS.child('nominatedNodeName');
  if (isBlank(name) || name === old.nominatedNodeName) return [];
  const causes: StatusCause[] = [];
  addAll(causes, dnsSubdomain(name, path));
  if (!isBlank(spec?.nodeName)) {
    causes.push(forbidden(path, 'may not be set on pods that are already bound to a node'));
  }
  return causes;
}

/** True when the exit of one container may restart all of them. */
function couldAllRestart({ initContainers = [], containers = [] }: Partial<PodSpec>): boolean {
  return [...initContainers, ...containers].some(({ restartPolicyRules = [] }) =>
    restartPolicyRules.some(({ action }) => action === 'RestartAllContainers'),
  );
}

interface TransitionRules {
  path: FieldPath;
  /** Absent for ephemeral containers, which never restart. */
  containers: readonly Container[] | undefined;
  spec: PodSpec;
}

/** A terminated container only runs again if its restart policy says so. */
function validateTransitions(
  statuses: readonly ContainerStatus[],
  old: readonly ContainerStatus[],
  { path, containers, spec }: TransitionRules,
): Causes {
  const causes: StatusCause[] = [];
  const statusOf = firstByName(statuses);
  const containerOf = firstByName(containers);
  for (const [i, before] of old.entries()) {
    const terminated = before.state?.terminated;
    const now = statusOf.get(before.name);
    if (terminated === undefined || now === undefined || now.state?.terminated) continue;
    const container = containerOf.get(before.name);
    if (container && mayRestart(container, spec, terminated.exitCode)) continue;
    const message = 'may not be transitioned to non-terminated state';
    causes.push(forbidden(path.index(i).child('state'), message));
  }
  return causes;
}

function mayRestart(container: Container, spec: PodSpec, exitCode: number): boolean {
  const rules = container.restartPolicy === undefined ? [] : container.restartPolicyRules;
  for (const { exitCodes } of rules ?? []) {
    const listed = exitCodes?.values?.includes(exitCode) === true;
    if (exitCodes && listed === (exitCodes.operator === 'In')) return true;
  }
  const policy = container.restartPolicy ?? spec.restartPolicy;
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

function validateAddresses(status: PodStatus, old: PodStatus): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateAddressList(status.podIPs, old.podIPs, STATUS.child('podIPs')));
  const hostIps = status.hostIPs ?? [];
  const path = STATUS.child('hostIPs');
  const first = hostIps[0]?.ip;
  if (first !== undefined && first !== status.hostIP) {
    causes.push(invalidValue(path.index(0).child('ip'), first, 'must be equal to `hostIP`'));
  }
  addAll(causes, validateAddressList(hostIps, old.hostIPs, path));
  return causes;
}

function validateAddressList(
  list: readonly { ip?: string }[] | undefined,
  old: readonly { ip?: string }[] | undefined,
  path: FieldPath,
): Causes {
  const addresses = (list ?? []).map(({ ip }) => ip ?? '');
  const known = (old ?? []).map(({ ip }) => ip ?? '');
  const causes: StatusCause[] = [];
  for (const [i, ip] of addresses.entries()) addAll(causes, validateIp(ip, path.index(i), known));
  if (addresses.length > 2 || (addresses.length === 2 && !isDualStack(addresses))) {
    const shown = addresses.map((IP) => ({ IP }));
    causes.push(invalidValue(path, shown, 'may specify no more than one IP for each IP family'));
  }
  return causes;
}
