// What the clients of a workload have written and read. Each write stores one integer ID.

/** The first and the last of consecutive IDs. */
export type IdRange = readonly [first: number, last: number];

/**
 * Consecutive writes of one client with the same outcome. A run of acknowledged writes covers at
 * most a tenth of a second, so a million writes take little memory and keep their times.
 */
export interface WriteRun {
  readonly ids: IdRange;
  /** When the first of them was sent. Like all times, it is in milliseconds since 1970. */
  readonly startMs: number;
  /** When the last of them ended. */
  readonly endMs: number;
  /** A write that timed out or lost its connection is `unknown`: it may have been stored. */
  readonly outcome: 'acknowledged' | 'refused' | 'unknown';
  readonly error?: string;
  /** The member that answered, if the client knows it. */
  readonly member?: string;
  /** The writes came from a node that was cut off, so they do not show what other clients saw. */
  readonly isFromCutNode?: boolean;
}

/** Every member of a database without a single leader, such as Galera, is a `peer`. */
export type Role = 'leader' | 'follower' | 'peer';

/** The IDs that a client finds when it asks one member. They are sorted and do not overlap. */
export type MemberRead = { readonly member: string; readonly role?: Role } & (
  | { readonly ids: readonly IdRange[]; readonly hasOnlyCopy?: boolean }
  | { readonly error: string }
);
