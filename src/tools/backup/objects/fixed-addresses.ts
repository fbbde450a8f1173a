// The addresses of a Service that its manifest has set. Clients may depend on them, and applying
// that manifest again fails if they differ. Pure.
import type { Service } from '../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';

const isService = (object: KubernetesObject): object is Service =>
  groupKindOf(object) === '/Service';

/** Adds those of `live` to its stored form. No manager owns a value that the cluster assigned. */
export function withFixedAddresses(stored: KubernetesObject, live: KubernetesObject) {
  if (!isService(live) || !live.spec || live.spec.clusterIP === 'None') return stored;
  const isSet = (field: string) =>
    live.metadata.managedFields?.some(({ fieldsV1 }) => {
      const spec = (fieldsV1 as JsonObject | undefined)?.['f:spec'];
      return isJsonObject(spec) && `f:${field}` in spec;
    });
  const { clusterIP, clusterIPs, healthCheckNodePort } = live.spec;
  const fixed = {
    ...(clusterIP && (isSet('clusterIP') || isSet('clusterIPs')) && { clusterIP }),
    ...(clusterIPs && isSet('clusterIPs') && { clusterIPs }),
    ...(healthCheckNodePort && isSet('healthCheckNodePort') && { healthCheckNodePort }),
  };
  return { ...stored, spec: { ...(stored as Service).spec, ...fixed } } as KubernetesObject;
}

export function hasFixedAddress(object: KubernetesObject): boolean {
  const { clusterIP = 'None', healthCheckNodePort } = (isService(object) && object.spec) || {};
  return clusterIP !== 'None' || healthCheckNodePort !== undefined;
}

type Spec = NonNullable<Service['spec']>;

/** What a cluster may refuse because it is taken or out of range, by the API server's words. */
const REPLACEABLE: readonly { sign: RegExp; what: string; drop: (spec: Spec) => Spec }[] = [
  {
    sign: /spec\.clusterIP/,
    what: 'a new cluster IP',
    drop: ({ clusterIP: _ip, clusterIPs: _ips, ...spec }) => spec,
  },
  {
    sign: /health ?check ?node ?port/i,
    what: 'a new health check node port',
    drop: ({ healthCheckNodePort: _port, ...spec }) => spec,
  },
  {
    sign: /\.nodePort/,
    what: 'new node ports',
    drop: ({ ports = [], ...spec }) => ({
      ...spec,
      ports: ports.map(({ nodePort: _port, ...port }) => port),
    }),
  },
];

/** The Service without the value that the API server has refused. Undefined for other refusals. */
export function withoutRefusedAddress(object: KubernetesObject, refusal: string) {
  if (!isService(object) || !object.spec) return undefined;
  for (const { sign, what, drop } of REPLACEABLE) {
    const spec = drop(object.spec);
    if (sign.test(refusal) && !jsonEqual(spec, object.spec))
      return { service: { ...object, spec } as KubernetesObject, what };
  }
  return undefined;
}
