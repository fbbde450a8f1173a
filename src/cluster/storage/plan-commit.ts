// A pure function that decides which records a commit group adds to the store and which it drops,
// including automatic compaction.
import type { History } from './history.ts';
import { obsoleteRevisions } from './replay.ts';
import type { CommitGroup, StoreHead } from './store-engine.ts';
import type { StoreEvent } from './store.ts';

export interface CommitInput {
  /** The currently stored head. */
  head: StoreHead;
  history: History;
  /** Events that may remain in the history. */
  historyLimit: number;
  /**
   * True if the disk has no space for history. The history is still kept in memory, because no
   * watch could start without it.
   */
  isShort: boolean;
  /** The group's writes, ascending revisions. */
  events: readonly StoreEvent[];
  /** The requested compaction revision, or 0. */
  compactRevision: number;
}

/** A commit group whose records include their previous entries. */
export interface PlannedCommit extends CommitGroup {
  readonly appended: readonly StoreEvent[];
  /**
   * The revision up to which events are dropped from memory. The engine may have dropped more from
   * the disk.
   */
  readonly forgetRevision: number;
}

export function planCommit(input: CommitInput): PlannedCommit {
  const { head, history, events } = input;
  const revision = events.at(-1)?.entry.revision ?? head.revision;
  const forgetRevision = Math.max(
    history.compactedRevision,
    input.compactRevision,
    history.excess(events, input.historyLimit),
  );
  const compactedRevision = input.isShort
    ? revision
    : Math.max(head.compactedRevision, forgetRevision);
  const forgotten = obsoleteRevisions([
    ...history.between(head.compactedRevision, compactedRevision),
    ...events.filter((event) => event.entry.revision <= compactedRevision),
  ]);
  return {
    before: head,
    after: {
      revision,
      compactedRevision,
      recordCount: head.recordCount + events.length - forgotten.length,
    },
    appended: events,
    forgetRevision,
    forgotten,
  };
}
