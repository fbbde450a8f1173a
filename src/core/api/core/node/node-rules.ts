// The API server's rules for nodes.
import { defineKind } from '../../define-kind.ts';
import type { Node, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  GoStruct,
  duplicate,
  fieldPath,
  forbidden,
  invalidValue,
} from '../../meta/field-errors.ts';
import { semanticEqual } from '../../meta/json-equal.ts';
import { isBlank, sortedEntries, type Causes } from '../field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../object-meta-validation.ts';
import { validateTaints } from '../pod/toleration-validation.ts';
import { validateQuantity } from '../resource-validation.ts';
import { isDualStack, validateCidr } from '../service/ip-validation.ts';

/** Upstream reports taints under the metadata. */
const TAINTS = fieldPath('metadata', 'taints');
const CIDRS = fieldPath('spec', 'podCIDRs');
const STATUS = fieldPath('status');

export const nodeRules = defineKind<Node>({
  namespaced: false,
  nameRule: subdomainName,
  hasStatus: true,
  // A kubelet that registers itself sends the first status with the node.
  initialStatus: ({ status }) => status ?? {},
  fieldSelectors: { 'spec.unschedulable': ({ spec }) => String(spec?.unschedulable ?? false) },
  applyDefaults(node) {
    node.spec ??= {};
    node.status ??= {};
    syncPodCidrs(node);
    const { status } = node;
    if (status.capacity !== undefined) status.allocatable ??= { ...status.capacity };
  },
  prepareForCreate({ spec, status }) {
    delete spec?.configSource;
    delete status?.config;
  },
  prepareForUpdate({ spec }) {
    delete spec?.configSource;
  },
  prepareForStatusUpdate({ status }) {
    delete status?.config;
  },
  validate: validateNode,
  validateUpdate(node, old) {
    return [...validateNode(node), ...validateNodeChange(node, old)];
  },
  validateStatusUpdate: validateNodeChange,
  warnings: ({ spec }) =>
    isBlank(spec?.externalID)
      ? []
      : ['spec.externalID: this field is deprecated, and is unused by Kubernetes'],
});

/** `podCIDR` is the first of `podCIDRs`. */
function syncPodCidrs({ spec = {} }: Node): void {
  const first = spec.podCIDRs?.[0];
  if (!isBlank(spec.podCIDR)) {
    if (first !== spec.podCIDR) spec.podCIDRs = [spec.podCIDR];
  } else if (first !== undefined) spec.podCIDR = first;
}

function validateNode(node: Node): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(node.metadata, { namespaced: false, nameRule: subdomainName }));
  addAll(causes, validateTaints(node.spec?.taints ?? [], TAINTS));
  addAll(causes, validateResources(node));
  const ranges = node.spec?.podCIDRs ?? [];
  for (const [i, range] of ranges.entries()) addAll(causes, validateCidr(range, CIDRS.index(i)));
  const addresses = ranges.map((range) => range.split('/')[0] ?? '');
  if (ranges.length > 2 || (ranges.length === 2 && !isDualStack(addresses))) {
    const message = 'may specify no more than one CIDR for each IP family';
    causes.push(invalidValue(CIDRS, ranges, message));
  }
  return causes;
}

function validateResources({ status }: Node): Causes {
  const causes: StatusCause[] = [];
  for (const list of ['capacity', 'allocatable'] as const) {
    for (const [name, amount] of sortedEntries(status?.[list])) {
      addAll(causes, validateQuantity(name, amount, STATUS.child(list, name)));
    }
  }
  return causes;
}

function validateNodeChange(node: Node, old: Node): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(node.metadata, old.metadata));
  addAll(causes, validateResources(node));
  const addresses = new Set<string>();
  for (const [i, { type = '', address = '' }] of (node.status?.addresses ?? []).entries()) {
    const own = `${type} ${address}`;
    if (addresses.has(own)) {
      const shown = new GoStruct({ Type: type, Address: address });
      causes.push(duplicate(STATUS.child('addresses').index(i), shown));
    }
    addresses.add(own);
  }
  const ranges = old.spec?.podCIDRs ?? [];
  if (ranges.length > 0 && !semanticEqual(node.spec?.podCIDRs, ranges)) {
    causes.push(forbidden(CIDRS, 'node updates may not change podCIDR except from "" to valid'));
  }
  if ((node.spec?.externalID ?? '') !== (old.spec?.externalID ?? '')) {
    causes.push(forbidden(fieldPath('spec', 'externalID'), 'may not be updated'));
  }
  const provider = old.spec?.providerID;
  if (!isBlank(provider) && node.spec?.providerID !== provider) {
    const message = 'node updates may not change providerID except from "" to valid';
    causes.push(forbidden(fieldPath('spec', 'providerID'), message));
  }
  addAll(causes, validateTaints(node.spec?.taints ?? [], TAINTS));
  return causes;
}
