// Security contexts of pods and containers.
import type {
  AppArmorProfile,
  PodSecurityContext,
  PodSpec,
  SeccompProfile,
  SecurityContext,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  GoStruct,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateId } from '../../meta/names.ts';
import { isBlank, oneOf, type Causes } from '../field-rules.ts';
import { validateDescendingPath } from '../path-validation.ts';
import { sysctlName } from './safe-sysctls.ts';
import { validateWindowsOptions } from './windows-options-validation.ts';

const PROFILES = ['Localhost', 'RuntimeDefault', 'Unconfined'];
/** PATH_MAX without its terminator. */
const PROFILE_LIMIT = 4095;
const SYSCTL = /^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$/;
const SYSCTL_LIMIT = 253;

function validateIds(context: object, path: FieldPath, fields: readonly string[]): Causes {
  const causes: StatusCause[] = [];
  for (const field of fields) {
    const id: unknown = Reflect.get(context, field);
    if (typeof id === 'number')
      addAll(causes, invalidForEach(path.child(field), id, validateId(id)));
  }
  return causes;
}

export function validatePodSecurityContext(spec: PodSpec, path: FieldPath): Causes {
  const context = spec.securityContext;
  if (context === undefined) return [];
  const causes: StatusCause[] = [];
  addAll(causes, validateIds(context, path, ['fsGroup', 'runAsUser', 'runAsGroup']));
  context.supplementalGroups?.forEach((group, i) => {
    addAll(
      causes,
      invalidForEach(path.child('supplementalGroups').index(i), group, validateId(group)),
    );
  });
  if (spec.shareProcessNamespace === true && spec.hostPID === true) {
    const message = 'ShareProcessNamespace and HostPID cannot both be enabled';
    causes.push(invalidValue(path.child('shareProcessNamespace'), true, message));
  }
  if (context.sysctls) addAll(causes, validateSysctls(context, spec, path.child('sysctls')));
  const changePolicies = ['Always', 'OnRootMismatch'];
  addAll(
    causes,
    oneOf(context.fsGroupChangePolicy, path.child('fsGroupChangePolicy'), changePolicies),
  );
  addAll(causes, validateSeccompProfile(context.seccompProfile, path.child('seccompProfile')));
  addAll(causes, validateWindowsOptions(context.windowsOptions, path.child('windowsOptions')));
  addAll(causes, validateAppArmorProfile(context.appArmorProfile, path.child('appArmorProfile')));
  const groupPolicies = ['Merge', 'Strict'];
  const groupPath = path.child('supplementalGroupsPolicy');
  addAll(causes, oneOf(context.supplementalGroupsPolicy, groupPath, groupPolicies));
  // The policy MountOption is not accepted, because it is behind an upstream feature gate.
  const labelPolicies = ['Recursive'];
  addAll(
    causes,
    oneOf(context.seLinuxChangePolicy, path.child('seLinuxChangePolicy'), labelPolicies),
  );
  return causes;
}

function validateSysctls(context: PodSecurityContext, spec: PodSpec, path: FieldPath): Causes {
  const names = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [i, { name = '' }] of (context.sysctls ?? []).entries()) {
    const namePath = path.index(i).child('name');
    if (name === '') causes.push(required(namePath));
    else if (name.length > SYSCTL_LIMIT || !SYSCTL.test(name)) {
      const size = `must have at most ${SYSCTL_LIMIT} characters`;
      causes.push(invalidValue(namePath, name, `${size} and match regex ${sysctlText()}`));
    } else if (names.has(name)) causes.push(duplicate(namePath, name));
    names.add(name);
    const dotted = sysctlName(name);
    if (spec.hostNetwork === true && dotted.startsWith('net.')) {
      causes.push(invalidValue(namePath, name, "may not be specified when 'hostNetwork' is true"));
    } else if (spec.hostIPC === true && /^(kernel\.(sem$|shm|msg)|fs\.mqueue\.)/.test(dotted)) {
      causes.push(invalidValue(namePath, name, "may not be specified when 'hostIPC' is true"));
    }
  }
  return causes;
}

/** The regular expression as upstream prints it. */
function sysctlText(): string {
  const segment = '[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
  return `^(${segment}[\\./])*${segment}$`;
}

function validateSeccompProfile(profile: SeccompProfile | undefined, path: FieldPath): Causes {
  if (profile === undefined) return [];
  const { type, localhostProfile } = profile;
  const typePath = path.child('type');
  const causes: StatusCause[] = [];
  if (isBlank(type)) causes.push(required(typePath, 'type is required when seccompProfile is set'));
  else if (!PROFILES.includes(type)) causes.push(notSupported(typePath, type, PROFILES));
  const profilePath = path.child('localhostProfile');
  if (type !== 'Localhost') {
    if (localhostProfile === undefined) return causes;
    const value = { Type: type ?? '', LocalhostProfile: localhostProfile };
    causes.push(
      invalidValue(
        profilePath,
        new GoStruct(value),
        'can only be set when seccomp type is Localhost',
      ),
    );
  } else if (localhostProfile === undefined) {
    causes.push(required(profilePath, 'must be set when seccomp type is Localhost'));
  } else addAll(causes, validateDescendingPath(localhostProfile, profilePath));
  return causes;
}

function validateAppArmorProfile(profile: AppArmorProfile | undefined, path: FieldPath): Causes {
  if (profile === undefined) return [];
  const { type, localhostProfile } = profile;
  const profilePath = path.child('localhostProfile');
  const causes: StatusCause[] = [];
  if (isBlank(type)) {
    causes.push(required(path.child('type'), 'type is required when appArmorProfile is set'));
  } else if (type === 'Localhost')
    addAll(causes, validateLocalhostProfile(localhostProfile, profilePath));
  else if (!PROFILES.includes(type)) causes.push(notSupported(path.child('type'), type, PROFILES));
  else if (localhostProfile !== undefined) {
    const message = 'can only be set when AppArmor type is Localhost';
    causes.push(invalidValue(profilePath, localhostProfile, message));
  }
  return causes;
}

function validateLocalhostProfile(profile: string | undefined, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (profile === undefined || profile === '') {
    causes.push(required(path, 'must be set when AppArmor type is Localhost'));
    return causes;
  }
  if (profile.trim() !== profile) {
    causes.push(invalidValue(path, profile, 'must not be padded with whitespace'));
  }
  if (profile.length > PROFILE_LIMIT) causes.push(tooLong(path, PROFILE_LIMIT));
  return causes;
}

export function validateSecurityContext(
  context: SecurityContext | undefined,
  path: FieldPath,
  hostUsers: boolean,
): Causes {
  if (context === undefined) return [];
  const causes: StatusCause[] = [];
  addAll(causes, validateIds(context, path, ['runAsUser', 'runAsGroup']));
  addAll(causes, oneOf(context.procMount, path.child('procMount'), ['Default', 'Unmasked']));
  if (hostUsers && context.procMount === 'Unmasked') {
    const message = '`hostUsers` must be false to use `Unmasked`';
    causes.push(invalidValue(path.child('procMount'), context.procMount, message));
  }
  addAll(causes, validateSeccompProfile(context.seccompProfile, path.child('seccompProfile')));
  if (context.allowPrivilegeEscalation === false) addAll(causes, noEscalation(context, path));
  addAll(causes, validateWindowsOptions(context.windowsOptions, path.child('windowsOptions')));
  addAll(causes, validateAppArmorProfile(context.appArmorProfile, path.child('appArmorProfile')));
  return causes;
}

function noEscalation(context: SecurityContext, path: FieldPath): Causes {
  const cannot = 'cannot set `allowPrivilegeEscalation` to false and';
  const causes: StatusCause[] = [];
  if (context.privileged === true) {
    causes.push(invalidValue(path, internalContext(context), `${cannot} \`privileged\` to true`));
  }
  for (const capability of context.capabilities?.add ?? []) {
    if (capability !== 'CAP_SYS_ADMIN') continue;
    const message = `${cannot} \`capabilities.Add\` CAP_SYS_ADMIN`;
    causes.push(invalidValue(path, internalContext(context), message));
  }
  return causes;
}

/**
 * Converts a security context to upstream's internal Go form, which error messages print with all
 * fields.
 */
function internalContext(context: SecurityContext): Record<string, unknown> {
  const { capabilities, seLinuxOptions, seccompProfile, appArmorProfile } = context;
  return {
    Capabilities: capabilities
      ? { Add: capabilities.add ?? null, Drop: capabilities.drop ?? null }
      : null,
    Privileged: context.privileged ?? null,
    SELinuxOptions: seLinuxOptions
      ? {
          User: seLinuxOptions.user ?? '',
          Role: seLinuxOptions.role ?? '',
          Type: seLinuxOptions.type ?? '',
          Level: seLinuxOptions.level ?? '',
        }
      : null,
    WindowsOptions: context.windowsOptions ?? null,
    RunAsUser: context.runAsUser ?? null,
    RunAsGroup: context.runAsGroup ?? null,
    RunAsNonRoot: context.runAsNonRoot ?? null,
    ReadOnlyRootFilesystem: context.readOnlyRootFilesystem ?? null,
    AllowPrivilegeEscalation: context.allowPrivilegeEscalation ?? null,
    ProcMount: context.procMount ?? null,
    SeccompProfile: internalProfile(seccompProfile),
    AppArmorProfile: internalProfile(appArmorProfile),
  };
}

function internalProfile(profile: SeccompProfile | undefined) {
  if (profile === undefined) return null;
  return { Type: profile.type ?? '', LocalhostProfile: profile.localhostProfile ?? null };
}
