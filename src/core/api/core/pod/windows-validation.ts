// Rejects the fields that do not match a pod's `spec.os`.
import type { PodSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { forbidden, type FieldPath } from '../../meta/field-errors.ts';
import type { Causes } from '../field-rules.ts';
import type { LocatedContainer } from './located-containers.ts';

const CONTEXT = 'securityContext';
const NOT_ON_WINDOWS = 'cannot be set for a windows pod';
const POD_CONTEXT = ['appArmorProfile', 'seLinuxOptions'] as const;
const POD_SPEC = ['hostUsers', 'hostPID', 'hostIPC'] as const;
const LATER_POD_CONTEXT = [
  'seccompProfile',
  'fsGroup',
  'fsGroupChangePolicy',
  'sysctls',
  'runAsUser',
  'runAsGroup',
  'supplementalGroups',
  'supplementalGroupsPolicy',
  'seLinuxChangePolicy',
] as const;
const CONTAINER_CONTEXT = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
] as const;

/** Rejects Linux-only fields in a Windows pod. */
export function forbidLinuxOptions(
  spec: PodSpec,
  path: FieldPath,
  containers: readonly LocatedContainer[],
): Causes {
  const context = spec.securityContext ?? {};
  const inContext = path.child(CONTEXT);
  const causes: StatusCause[] = [];
  addAll(causes, forbidSet(context, POD_CONTEXT, inContext));
  addAll(causes, forbidSet(withoutFalse(spec), POD_SPEC, path));
  for (const field of LATER_POD_CONTEXT) {
    if (field === 'runAsUser') addAll(causes, forbidSet(spec, ['shareProcessNamespace'], path));
    addAll(causes, forbidSet(context, [field], inContext));
  }
  for (const { container, containerPath } of containers) {
    const own = container.securityContext ?? {};
    addAll(causes, forbidSet(own, CONTAINER_CONTEXT, containerPath.child(CONTEXT)));
  }
  return causes;
}

/**
 * Treats `false` as unset for hostPID and hostIPC. They are not pointers in Go, so upstream cannot
 * tell the difference.
 */
function withoutFalse({ hostUsers, hostPID, hostIPC }: PodSpec) {
  return { hostUsers, hostPID: hostPID || undefined, hostIPC: hostIPC || undefined };
}

function forbidSet<K extends string>(
  value: Partial<Record<K, unknown>>,
  fields: readonly K[],
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  for (const field of fields) {
    const set = value[field];
    if (set === undefined || (field === 'sysctls' && (set as unknown[]).length === 0)) continue;
    causes.push(forbidden(path.child(field), NOT_ON_WINDOWS));
  }
  return causes;
}

/** Rejects Windows options in a Linux pod. */
export function forbidWindowsOptions(
  spec: PodSpec,
  path: FieldPath,
  containers: readonly LocatedContainer[],
): Causes {
  const message = 'windows options cannot be set for a linux pod';
  const causes: StatusCause[] = [];
  if (spec.securityContext?.windowsOptions !== undefined) {
    causes.push(forbidden(path.child(CONTEXT, 'windowsOptions'), message));
  }
  for (const { container, containerPath } of containers) {
    if (container.securityContext?.windowsOptions === undefined) continue;
    causes.push(forbidden(containerPath.child(CONTEXT, 'windowsOptions'), message));
  }
  return causes;
}
