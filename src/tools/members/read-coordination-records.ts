// Reads the ConfigMaps in which the members of some sets record their leader.
import { namespaceOf } from '../../core/api/meta/object.ts';
import { type AnySet } from '../../core/api/ordinal/any-set.ts';
import { configMaps } from '../../core/api/resources.ts';
import { type Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { isCoordinationRecord } from './plan/coordination-record.ts';

export async function coordinationRecords(client: Client, sets: readonly AnySet[]) {
  if (sets.length === 0) return [];
  const namespace = namespaceOf(sets[0]!);
  const { items } = await listAll(client.resource(configMaps), { namespace });
  return items.filter((configMap) => isCoordinationRecord(configMap, sets));
}
