// What a copy has to know about Patroni, which keeps its state outside the volumes. Pure.
import { containersOf, podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

/** The annotation with the dynamic configuration. Its record also has the ID of the database. */
const CONFIGURATION = 'config';

export const runsPatroni = (set: AnySet) =>
  podSpecsOf(set)
    .flatMap(containersOf)
    .some(
      ({ image = '', command = [], env = [] }) =>
        /\b(patroni|spilo)\b/.test(image) ||
        /(^|exec )(\S*\/)?patroni(\s|$)/m.test(command.join(' ')) ||
        env.some(({ name }) => /^PATRONI_(NAME|SCOPE)$/.test(name)),
    );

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
