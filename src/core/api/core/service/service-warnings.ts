// Warnings about services: fields without effect, old names, odd forms of addresses.
import type { Service, ServiceSpec } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath } from '../../meta/field-errors.ts';
import { isBlank } from '../field-rules.ts';
import { cidrWarnings, ipWarnings } from './ip-warnings.ts';

const SPEC = fieldPath('spec');
const HINTS = 'service.kubernetes.io/topology-aware-hints';
const MODE = 'service.kubernetes.io/topology-mode';

/** Warnings about a new or changed service. */
export function serviceWarnings({ metadata, spec = {} }: Service): readonly string[] {
  const warnings: string[] = [];
  if (metadata.annotations?.[HINTS] !== undefined) {
    warnings.push(`annotation ${HINTS} is deprecated, please use ${MODE} instead`);
  }
  const headless = spec.type === 'ClusterIP' && spec.clusterIP === 'None';
  for (const [i, ip] of (headless ? [] : (spec.clusterIPs ?? [])).entries()) {
    addAll(warnings, ipWarnings(ip, SPEC.child('clusterIPs').index(i)));
  }
  if (headless) addAll(warnings, headlessWarnings(spec));
  addAll(warnings, addressWarnings(spec, headless));
  if (spec.type === 'ExternalName' && (spec.externalIPs ?? []).length > 0) {
    warnings.push('spec.externalIPs is ignored when spec.type is "ExternalName"');
  }
  if (spec.type !== 'ExternalName' && !isBlank(spec.externalName)) {
    warnings.push('spec.externalName is ignored when spec.type is not "ExternalName"');
  }
  if (spec.trafficDistribution === 'PreferClose') {
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  }
  return warnings;
}

function headlessWarnings(spec: ServiceSpec): readonly string[] {
  const warnings: string[] = [];
  if (!isBlank(spec.loadBalancerIP))
    warnings.push('spec.loadBalancerIP is ignored for headless services');
  if ((spec.externalIPs ?? []).length > 0) {
    warnings.push('spec.externalIPs is ignored for headless services');
  }
  if (spec.sessionAffinity !== 'None')
    warnings.push('spec.SessionAffinity is ignored for headless services');
  return warnings;
}

function addressWarnings(spec: ServiceSpec, headless: boolean): readonly string[] {
  const { externalIPs = [], loadBalancerIP, loadBalancerSourceRanges = [] } = spec;
  const warnings: string[] = [];
  for (const [i, ip] of externalIPs.entries()) {
    addAll(warnings, ipWarnings(ip, SPEC.child('externalIPs').index(i)));
  }
  if (externalIPs.length > 0 && !headless && spec.type !== 'ExternalName') {
    warnings.push(
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    );
  }
  if (!isBlank(loadBalancerIP))
    addAll(warnings, ipWarnings(loadBalancerIP, SPEC.child('loadBalancerIP')));
  for (const [i, range] of loadBalancerSourceRanges.entries()) {
    addAll(warnings, cidrWarnings(range, SPEC.child('loadBalancerSourceRanges').index(i)));
  }
  return warnings;
}
