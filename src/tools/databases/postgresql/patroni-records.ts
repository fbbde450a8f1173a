// What Patroni keeps in the annotations of its records, outside the volumes. Pure.
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';

/** The annotation with the dynamic configuration. Its record also has the ID of the database. */
const CONFIGURATION = 'config';

export const isConfigurationRecord = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[CONFIGURATION] !== undefined;

/** A merge patch that takes the ID and the history of the earlier database from that record. */
export const WITHOUT_DATABASE = { metadata: { annotations: { initialize: null, history: null } } };

/** The members that had every acknowledged write. Only the record of synchronous mode has them. */
export function synchronousMembersIn(record: KubernetesObject): string[] {
  const { leader, sync_standby: standbys = '' } = record.metadata.annotations ?? {};
  const isOfSync = nameOf(record).endsWith('-sync');
  return isOfSync && leader ? [leader, ...standbys.split(',').filter(Boolean)] : [];
}
