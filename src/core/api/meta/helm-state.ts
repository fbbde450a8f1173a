// Reads from the labels of Helm's records whether the last operation on a release has ended well.
import { commandOf, type Command } from '../../base/pure/command.ts';
import { namespaceOf, type KubernetesObject } from './object.ts';

export const UNSETTLED_STATUSES = [
  'pending-install',
  'pending-upgrade',
  'pending-rollback',
  'failed',
];

export interface ReleaseState {
  readonly name: string;
  readonly namespace: string;
  readonly revision: number;
  readonly status: string;
  /** When that revision was begun. */
  readonly since: string | undefined;
}

export const revisionOfRecord = ({ metadata }: KubernetesObject) =>
  Number(metadata.labels?.['version']);

/** The state of the newest among the records of one release. */
export function releaseStateOf(records: readonly KubernetesObject[]): ReleaseState | undefined {
  const [newest] = records.toSorted(
    (one, other) => revisionOfRecord(other) - revisionOfRecord(one),
  );
  if (!newest) return undefined;
  const { labels: { name = '', status = '' } = {}, creationTimestamp: since } = newest.metadata;
  return {
    name,
    namespace: namespaceOf(newest),
    revision: revisionOfRecord(newest),
    status,
    since,
  };
}

/** Helm refuses to upgrade such a release. */
export const isPending = ({ status }: ReleaseState) => status.startsWith('pending-');

export const pendingText = ({ status, revision, since }: ReleaseState) =>
  `revision ${revision} has been ${status} since ${since}, and Helm refuses any upgrade meanwhile`;

export const PENDING_ADVICE =
  'Helm may still be running, so wait for it. If it was killed, finish that revision with a rollback to itself, which deletes nothing';

export const finishCommandOf = ({ name, namespace, revision }: ReleaseState): Command =>
  commandOf('helm', 'rollback', name, `${revision}`, '-n', namespace);
