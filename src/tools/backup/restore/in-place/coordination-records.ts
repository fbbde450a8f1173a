// Resets the ConfigMaps in which an application such as Patroni records its leader. With records
// that are newer than its data, no member would take the lead.
import { nameOf, namespacedName, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { configMaps } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { stepsFor } from '../../../databases/databases.ts';
import { isCoordinationRecord } from '../../../members/plan/coordination-record.ts';
import { coordinationRecords } from '../../../members/read-coordination-records.ts';
import { objectCreator } from '../objects/create-objects.ts';

/**
 * Replaces the live coordination records with those from the backup, as a restore into an empty
 * cluster would create them. Returns the names of the deleted records.
 */
export async function resetCoordinationRecords(
  client: Client,
  { sets, stored }: { sets: readonly AnySet[]; stored: readonly KubernetesObject[] },
): Promise<string[]> {
  const old = await coordinationRecords(client, sets);
  for (const record of old) {
    const name = namespacedName(record);
    await client.resource(configMaps).delete(name).catch(ignoring(isNotFound));
  }
  await objectCreator(client).make(stored.filter((object) => isCoordinationRecord(object, sets)));
  return old.map(nameOf);
}

/**
 * Like `resetCoordinationRecords`, for a copy that gets the original's data. The original's records
 * may have its addresses, so the copy gets only the one that names the members with all writes. It
 * keeps its own configuration, without the ID and the history of its earlier database.
 */
export async function resetRecordsOfCopy(
  client: Client,
  { sets, stored }: { sets: readonly AnySet[]; stored: readonly KubernetesObject[] },
): Promise<string[]> {
  const api = client.resource(configMaps);
  const rules = stepsFor('records');
  const old = await coordinationRecords(client, sets);
  for (const record of old) {
    const name = namespacedName(record);
    const body = rules.map(({ patchInCopy }) => patchInCopy(record)).find(Boolean);
    if (body) await api.patch(name, { type: 'merge', body });
    else await api.delete(name).catch(ignoring(isNotFound));
  }
  const records = stored.filter((object) => isCoordinationRecord(object, sets));
  await objectCreator(client).make(
    records.filter((object) => rules.some((one) => one.membersWithAllWrites(object).length > 0)),
  );
  return old.map(nameOf);
}
