// Keeps the settings of the start gate (gated-objects.ts) in the namespace of an isolated copy,
// where its pods and later restores read them.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
} from '../../../../core/api/meta/status-error.ts';
import { networkPolicies } from '../../../../core/api/other-resources.ts';
import { configMaps } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { isOrdinalCluster } from '../../../../core/client/is-ordinal-cluster.ts';
import { NOBODY } from '../../../../core/volume-copy/admission.ts';
import { apiPolicyPrefix, ISOLATION_LABEL } from '../../objects/plan/isolation-policy.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import type { GateTarget } from './gate-scripts.ts';
import { gatedObjects, type GatedObjects, type GateSettings } from './gated-objects.ts';

/** The ConfigMap has the name of the main NetworkPolicy. */
interface GatePlace {
  readonly namespace: string;
  readonly name: string;
}

/** The embedded cluster starts a pod's containers only when its rules include the pod. */
export const needsStartGate = async (client: Client) => !(await isOrdinalCluster(client));

/** The gate runs with the image of the test pod, which has found the `targets` to be blocked. */
export async function saveStartGate(
  client: Client,
  place: GatePlace,
  { pod: { spec }, targets }: { readonly pod: Pod; readonly targets: readonly GateTarget[] },
): Promise<void> {
  const data: GateSettings = {
    image: spec?.containers[0]?.image ?? '',
    user: `${spec?.securityContext?.runAsUser || NOBODY}`,
    targets: targets.join(' '),
    targetsOfApiUsers: targets.filter((target) => target !== 'api-server').join(' '),
  };
  const metadata = { ...place, labels: { [ISOLATION_LABEL]: place.name } };
  const api = client.resource(configMaps);
  await api.delete(place).catch(ignoring(isNotFoundOrForbidden));
  await api
    .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data })
    .catch(ignoring(isForbidden));
}

/** Gives the pods of the objects the gate of their namespace, if that has one. */
export async function withStartGate(
  client: Client,
  place: GatePlace,
  wanted: readonly ObjectToRestore[],
): Promise<GatedObjects & { readonly hasGate: boolean }> {
  if (!(await needsStartGate(client))) return { wanted, hasGate: false };
  const saved = await client.resource(configMaps).get(place).catch(ignoring(isNotFoundOrForbidden));
  if (!saved) return { ...gatedObjects(wanted, undefined), hasGate: false };
  const { items } = await client.resource(networkPolicies).list({ namespace: place.namespace });
  const apiUsers = items
    .filter((policy) => nameOf(policy).startsWith(apiPolicyPrefix(place.name)))
    .map(({ spec }) => spec?.podSelector ?? {});
  const gate = { configMap: place.name, settings: saved.data as GateSettings, apiUsers };
  return { ...gatedObjects(wanted, gate), hasGate: true };
}
