// The API server's rules for Services. Cluster IPs and node ports are allocated by the server, not
// by these rules.
import { defineKind } from '../../define-kind.ts';
import type { Service, ServiceSpec } from '../../generated/types.ts';
import { labelName } from '../object-meta-validation.ts';
import { loadBalancerWarnings } from './ip-warnings.ts';
import {
  carryOverServiceFields,
  defaultIpFamilies,
  normalizeClusterIps,
  serviceDefaults,
} from './service-defaults.ts';
import {
  validateService,
  validateServiceStatus,
  validateServiceUpdate,
} from './service-validation.ts';
import { serviceWarnings } from './service-warnings.ts';

/**
 * Drops the internal traffic policy of an ExternalName Service. An invalid value is kept so that
 * validation rejects it.
 */
function dropInternalPolicy(spec: ServiceSpec): void {
  const { type, internalTrafficPolicy: policy = '' } = spec;
  if (type === 'ExternalName' && ['Cluster', 'Local'].includes(policy)) {
    delete spec.internalTrafficPolicy;
  }
}

export const serviceRules = defineKind<Service>({
  namespaced: true,
  // API-410: since 1.36 a name may start with a digit.
  nameRule: labelName,
  hasStatus: true,
  createOnUpdate: true,
  initialStatus: () => ({ loadBalancer: {} }),
  fieldSelectors: {
    'spec.clusterIP': ({ spec }) => spec?.clusterIP ?? '',
    'spec.type': ({ spec }) => spec?.type ?? '',
  },
  applyDefaults: serviceDefaults,
  prepareForCreate({ spec }) {
    if (spec === undefined) return;
    normalizeClusterIps(spec);
    defaultIpFamilies(spec);
    dropInternalPolicy(spec);
  },
  prepareForUpdate(service, old) {
    const { spec } = service;
    if (spec === undefined) return;
    // As upstream, omitted fields are carried over first, before `normalizeClusterIps` compares
    // them with the old spec.
    carryOverServiceFields(spec, old.spec ?? {});
    normalizeClusterIps(spec, old.spec);
    defaultIpFamilies(spec);
    dropInternalPolicy(spec);
    if (spec.type !== 'LoadBalancer') service.status = { ...service.status, loadBalancer: {} };
  },
  validate: validateService,
  validateUpdate: validateServiceUpdate,
  validateStatusUpdate: validateServiceStatus,
  warnings: (service) => [...serviceWarnings(service)],
  statusWarnings: ({ status }) => loadBalancerWarnings(status?.loadBalancer?.ingress),
});
