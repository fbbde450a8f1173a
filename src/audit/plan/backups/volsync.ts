// VolSync's ReplicationSource has the time of its last successful synchronization.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { labelOf } from '../../../lint/plan/object-names.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { Traces, type BackupSource, type Trace } from './source.ts';

const SOURCES = 'replicationsources.volsync.backube';
/** These keep another PVC equal to this one. */
const MIRRORS = ['rsync', 'rsyncTLS', 'syncthing'];

export const volsync: BackupSource = {
  name: 'VolSync',
  resources: [SOURCES],
  index(inventory) {
    const traces = new Traces();
    for (const source of objectsOf(inventory, SOURCES)) {
      traces.add(namespaceOf(source), fieldOf(source, 'spec.sourcePVC'), [
        traceOf(source),
        ...failureOf(source),
      ]);
    }
    return ({ claim }) => traces.of(namespaceOf(claim), nameOf(claim));
  },
};

const failureOf = (source: KubernetesObject): Trace[] =>
  fieldOf(source, 'status.latestMoverStatus.result') === 'Failed'
    ? [{ doubt: `The last run of ${labelOf(source)} has failed.` }]
    : [];

function traceOf(source: KubernetesObject): Trace {
  const doubt = (text: string) => ({ doubt: `${labelOf(source)} ${text}.` });
  if (MIRRORS.some((mover) => fieldOf(source, `spec.${mover}`))) {
    return doubt('mirrors it to another PVC, and so also repeats each deletion');
  }
  const atMs = timeOf(fieldOf(source, 'status.lastSyncTime'));
  if (atMs === undefined) return doubt('has never succeeded');
  // The mover for restic reports success then.
  const isEmpty = /Directory is empty/.test(
    String(fieldOf(source, 'status.latestMoverStatus.logs')),
  );
  return isEmpty ? doubt('found the volume empty, and stored nothing') : { atMs };
}
