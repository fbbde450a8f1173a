// The cluster IPs and IP families of services, and what may change in them.
import type { ServiceSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  invalidValue,
  notSupported,
  required,
} from '../../meta/field-errors.ts';
import { isIpv6 } from '../../meta/ip-address.ts';
import { semanticEqual } from '../../meta/json-equal.ts';
import type { Causes } from '../field-rules.ts';
import { isDualStack, validateIp } from './ip-validation.ts';
import { isHeadless } from './service-defaults.ts';

const ADDRESSES = fieldPath('spec', 'clusterIPs');
const FAMILIES = fieldPath('spec', 'ipFamilies');
const POLICY = fieldPath('spec', 'ipFamilyPolicy');
const POLICIES = ['PreferDualStack', 'RequireDualStack', 'SingleStack'];
const PREFER = 'PreferDualStack';
const SINGLE = 'SingleStack';
const ONCE = 'may not change once set';

/**
 * Finds errors that prevent IP allocation on an IPv4-only cluster. If there are any, the rest of
 * the validation is skipped.
 */
export function validateAllocation(spec: ServiceSpec, old?: ServiceSpec): StatusCause[] {
  if (spec.type === 'ExternalName' || keepsPreferredFamilies(spec, old)) return [];
  for (const check of [validateClusterIps, validatePolicyFits, validateConfigured]) {
    const causes = [...check(spec, old)];
    if (causes.length > 0) return causes;
  }
  return [];
}

/** True for a PreferDualStack Service whose type, IPs and families are unchanged. */
function keepsPreferredFamilies(spec: ServiceSpec, old: ServiceSpec | undefined): boolean {
  const policies = [spec.ipFamilyPolicy, old?.ipFamilyPolicy ?? PREFER];
  return (
    old?.type === spec.type &&
    policies.every((policy) => policy === PREFER) &&
    semanticEqual(spec.clusterIPs, old?.clusterIPs) &&
    semanticEqual(spec.ipFamilies, old?.ipFamilies)
  );
}

/** Checks that `ipFamilyPolicy` agrees with the given IPs and families. */
function validatePolicyFits(spec: ServiceSpec, old?: ServiceSpec): Causes {
  const { ipFamilyPolicy, clusterIPs = [], ipFamilies = [] } = spec;
  const lists = [
    [clusterIPs, old?.clusterIPs ?? [], 'cluster IP'],
    [ipFamilies, old?.ipFamilies ?? [], 'IP family'],
  ] as const;
  const causes: StatusCause[] = [];
  for (const [list, before, what] of ipFamilyPolicy === SINGLE ? [] : lists) {
    if (list.length === 0 || list.length >= before.length) continue;
    const message = `must be 'SingleStack' to release the secondary ${what}`;
    causes.push(invalidValue(POLICY, ipFamilyPolicy ?? null, message));
  }
  if (ipFamilyPolicy === SINGLE) {
    const need = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
    if (clusterIPs.length === 2) {
      causes.push(invalidValue(POLICY, ipFamilyPolicy, `${need} cluster IPs are specified`));
    }
    if (ipFamilies.length === 2) {
      causes.push(invalidValue(POLICY, ipFamilyPolicy, `${need} IP families are specified`));
    }
  }
  for (const [i, ip] of clusterIPs.entries()) {
    if (ip === 'None') return causes;
    if (i < ipFamilies.length || !isIpv6(ip)) continue;
    causes.push(
      invalidValue(ADDRESSES.index(i), clusterIPs, 'IPv6 is not configured on this cluster'),
    );
  }
  return causes;
}

/** Dual-stack and IPv6-only Services are not supported here, except for external addresses. */
function validateConfigured(spec: ServiceSpec): Causes {
  const { ipFamilyPolicy, ipFamilies = [], selector = {} } = spec;
  if (spec.clusterIP === 'None' && Object.keys(selector).length === 0) return [];
  const causes: StatusCause[] = [];
  if (ipFamilyPolicy === 'RequireDualStack') {
    const message = 'this cluster is not configured for dual-stack services';
    causes.push(invalidValue(POLICY, ipFamilyPolicy, message));
  }
  for (const [i, family] of ipFamilies.entries()) {
    if (family === 'IPv4') continue;
    causes.push(invalidValue(FAMILIES.index(i), family, 'not configured on this cluster'));
  }
  return causes;
}

/** Validates that `clusterIP`, `clusterIPs` and `ipFamilies` are consistent with each other. */
export function validateClusterIps(spec: ServiceSpec, old?: ServiceSpec): Causes {
  if (spec.type === 'ExternalName') return [];
  const list = spec.clusterIPs ?? [];
  const found: StatusCause[] = [];
  addAll(found, validateFirst(spec.clusterIP ?? '', list));
  addAll(found, validateFamilies(spec));
  let bad = false;
  for (const [i, ip] of list.entries()) {
    if (i === 0 && ip === 'None') {
      if (list.length > 1) {
        bad = true;
        found.push(invalidValue(ADDRESSES, list, "'None' must be the first and only value"));
      }
      continue;
    }
    const causes = [...validateIp(ip, ADDRESSES.index(i), old?.clusterIPs)];
    bad ||= causes.length > 0;
    addAll(found, causes);
  }
  if (list.length > 2) found.push(invalidValue(ADDRESSES, list, 'may only hold up to 2 values'));
  if (bad) return found;
  if (list.length > 1 && !isDualStack(list)) {
    found.push(invalidValue(ADDRESSES, list, 'may specify no more than one IP for each IP family'));
  }
  if (!isHeadless(spec)) addAll(found, validateFamilyOfEach(list, spec.ipFamilies ?? []));
  return found;
}

function validateFirst(first: string, list: readonly string[]): Causes {
  const causes: StatusCause[] = [];
  if (first === '') {
    const message = 'must be empty when `clusterIP` is not specified';
    if (list.length > 0) causes.push(invalidValue(ADDRESSES, list, message));
  } else if (list.length === 0) causes.push(required(ADDRESSES));
  else if (list[0] !== first) {
    causes.push(invalidValue(ADDRESSES, list, 'first value must match `clusterIP`'));
  }
  return causes;
}

function validateFamilies({ ipFamilies = [], ipFamilyPolicy }: ServiceSpec): Causes {
  const causes: StatusCause[] = [];
  for (const [i, family] of ipFamilies.entries()) {
    const path = FAMILIES.index(i);
    if (family !== 'IPv4' && family !== 'IPv6')
      causes.push(notSupported(path, family, ['IPv4', 'IPv6']));
    if (ipFamilies.indexOf(family) < i) causes.push(duplicate(path, family));
  }
  if (ipFamilyPolicy !== undefined && !POLICIES.includes(ipFamilyPolicy)) {
    causes.push(notSupported(POLICY, ipFamilyPolicy, POLICIES));
  }
  return causes;
}

function validateFamilyOfEach(list: readonly string[], families: readonly string[]): Causes {
  const causes: StatusCause[] = [];
  for (const [i, ip] of list.entries()) {
    const family = families[i];
    if (family === undefined) return causes;
    if ((family === 'IPv6') === isIpv6(ip)) continue;
    const message = `expected an ${family} value as indicated by \`ipFamilies[${i}]\``;
    causes.push(invalidValue(ADDRESSES.index(i), ip, message));
  }
  return causes;
}

/** The primary cluster IP is immutable; a secondary one may be added or removed. */
export function validateAddressesUpdate(spec: ServiceSpec, old: ServiceSpec): Causes {
  if (spec.type === 'ExternalName' || old.type === 'ExternalName') return [];
  if (isHeadless(spec) && isHeadless(old)) return [];
  const list = spec.clusterIPs ?? [];
  const before = old.clusterIPs ?? [];
  const causes: StatusCause[] = [];
  if (list.length === before.length) {
    for (const [i, ip] of before.entries()) {
      if (ip !== list[i]) causes.push(invalidValue(ADDRESSES.index(i), list, ONCE));
    }
    return causes;
  }
  if (list.length === 0) {
    causes.push(invalidValue(ADDRESSES.index(0), list, 'primary clusterIP can not be unset'));
  } else if (before.length > 0 && list[0] !== before[0]) {
    causes.push(invalidValue(ADDRESSES.index(0), list, ONCE));
  }
  if (before.length > 1 && list.length === 1) addAll(causes, releasing(spec, 'clusterIP'));
  return causes;
}

function releasing(spec: ServiceSpec, what: string): Causes {
  if (spec.ipFamilyPolicy === 'SingleStack') return [];
  const message = `must be set to 'SingleStack' when releasing the secondary ${what}`;
  return [invalidValue(POLICY, spec.ipFamilyPolicy ?? null, message)];
}

/** The primary IP family is immutable; a secondary one may be added or removed. */
export function validateFamiliesUpdate(spec: ServiceSpec, old: ServiceSpec): Causes {
  if (spec.type === 'ExternalName' || old.type === 'ExternalName') return [];
  if (isHeadless(spec) || isHeadless(old)) return [];
  const list = spec.ipFamilies ?? [];
  const before = old.ipFamilies ?? [];
  const first = FAMILIES.index(0);
  const causes: StatusCause[] = [];
  if (list.length === before.length) {
    for (const [i, family] of before.entries()) {
      if (family !== list[i]) causes.push(invalidValue(first, list, ONCE));
    }
    return causes;
  }
  if (list.length < before.length && (spec.clusterIPs ?? []).length === 0) {
    causes.push(invalidValue(first, list, 'primary ipFamily can not be unset'));
  }
  if (list.length > 0 && before.length > 0 && list[0] !== before[0]) {
    causes.push(invalidValue(first, spec.clusterIPs ?? null, ONCE));
  }
  if (before.length > 1 && list.length === 1) addAll(causes, releasing(spec, 'ipFamily'));
  return causes;
}
