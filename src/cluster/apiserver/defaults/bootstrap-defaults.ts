// Creates the default flow control objects, ServiceCIDR and IPAddresses at each start.
import type {
  FlowSchema,
  PriorityLevelConfiguration,
  ServiceCIDR,
} from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { flowSchemas, priorityLevels, serviceCidrs } from '../../../core/api/other-resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { ensureStored, type EnsureOptions } from '../registry/ensure-stored.ts';
import { repairAddresses } from '../registry/service-addresses.ts';
import {
  AUTO_UPDATE,
  defaultFlowSchemas,
  defaultPriorityLevels,
  MANDATORY_FLOW_CONTROL_NAMES,
} from './default-flows.ts';

/**
 * Creates the default objects that are missing, and resets those that are updated automatically.
 */
export async function bootstrapDefaults(
  options: EnsureOptions,
  clusterIpRange: string,
): Promise<void> {
  const now = formatTime(options.clock.now());
  const range = defaultRange(clusterIpRange, now);
  const levels = { resource: priorityLevels, improve: withSpec<PriorityLevelConfiguration> };
  const flows = { resource: flowSchemas, improve: withSpec<FlowSchema> };
  // Write concurrently, so that all writes share one disk commit.
  await Promise.all([
    ...defaultPriorityLevels().map((object) => ensureStored(options, { ...levels, object })),
    ...defaultFlowSchemas(now).map((object) => ensureStored(options, { ...flows, object })),
    ensureStored(options, { resource: serviceCidrs, object: range, improve: () => undefined }),
    repairAddresses(options),
  ]);
}

type Flowing = FlowSchema | PriorityLevelConfiguration;

/**
 * Returns the object with its spec reset to the default. Returns undefined if the spec is already
 * the default, or if the object is not auto-updated.
 */
function withSpec<T extends Flowing>(stored: T, expected: T): T | undefined {
  const { name = '', annotations = {}, generation = 1 } = stored.metadata;
  // Without the annotation, only an object that nobody has edited is auto-updated.
  const isKept = annotations[AUTO_UPDATE] ?? (generation === 1 ? 'true' : 'false');
  if (isKept !== 'true' && !MANDATORY_FLOW_CONTROL_NAMES.includes(name)) return undefined;
  if (jsonEqual(stored.spec, expected.spec)) return undefined;
  const metadata = { ...stored.metadata, generation: generation + 1 };
  return { ...stored, metadata, spec: expected.spec };
}

function defaultRange(cidr: string, now: string): ServiceCIDR {
  const ready = {
    type: 'Ready',
    status: 'True',
    lastTransitionTime: now,
    reason: '',
    message: 'Kubernetes default Service CIDR is ready',
  };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: 'kubernetes' },
    spec: { cidrs: [cidr] },
    status: { conditions: [ready] },
  };
}
