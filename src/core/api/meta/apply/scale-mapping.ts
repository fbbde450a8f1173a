// Maps the field managers of a workload's replicas to and from its Scale (API-649, SS-743).
import type { ManagedFieldsEntry } from '../../generated/types.ts';
import { difference, fieldSetOf, hasField, isEmptySet } from './field-set.ts';
import {
  encodeManagers,
  storedManagers,
  withManagerId,
  withOwnedFields,
  type Manager,
} from './managers.ts';

const SCALE_VERSION = 'autoscaling/v1';
/** The same path in Scale and in the built-in workloads. */
const REPLICAS_PATH = ['f:spec', 'f:replicas'];
const replicas = fieldSetOf(REPLICAS_PATH);

/** What is scaled. */
export interface ScaledType {
  readonly apiVersion: string;
  /** The path of the replicas field. Default: `spec.replicas`. */
  readonly replicasPath?: readonly string[];
}

type Entries = ManagedFieldsEntry[] | undefined;

/** The managers of a workload's replicas, as the managedFields of its Scale. */
export function managedFieldsOfScale(
  parent: Entries,
  { apiVersion, replicasPath = REPLICAS_PATH }: ScaledType,
): Entries {
  const owners = [...storedManagers(parent).values()]
    .filter((owner) => owner.apiVersion === apiVersion && hasField(owner.fields, replicasPath))
    .map((owner) =>
      withManagerId({ ...withOwnedFields(owner, replicas), apiVersion: SCALE_VERSION }),
    );
  return encodeManagers(new Map(owners.map((owner) => [owner.id, owner])));
}

/**
 * Returns a workload's managedFields after a write to its Scale. `scale` is the Scale's
 * managedFields. As upstream, a manager that newly owns the replicas gets no timestamp.
 */
export function managedFieldsAfterScale(
  parent: Entries,
  scale: Entries,
  { apiVersion, replicasPath = REPLICAS_PATH }: ScaledType,
): Entries {
  const owned = fieldSetOf(replicasPath);
  // A manager that owns the workload's replicas keeps them if it owns any field of the Scale.
  // Another manager gains them only if it owns the Scale's replicas.
  const keepers = new Set<string>();
  const fresh = new Map<string, Manager>();
  for (const owner of storedManagers(scale).values()) {
    const { entry: _, ...known } = owner;
    const scaler = withManagerId({ ...known, apiVersion, time: undefined, fields: owned });
    keepers.add(scaler.id);
    if (hasField(owner.fields, REPLICAS_PATH)) fresh.set(scaler.id, scaler);
  }
  const managers = new Map<string, Manager>();
  for (const [id, owner] of storedManagers(parent)) {
    if (owner.apiVersion !== apiVersion) continue;
    if (!hasField(owner.fields, replicasPath) || keepers.has(id)) {
      managers.set(id, owner);
      fresh.delete(id);
    } else {
      const rest = difference(owner.fields, owned);
      if (!isEmptySet(rest)) managers.set(id, withOwnedFields(owner, rest));
    }
  }
  for (const [id, owner] of fresh) managers.set(id, owner);
  return encodeManagers(managers);
}
