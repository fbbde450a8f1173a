// What the data and the settings of a database say about its members. A copy of data that holds
// their addresses leads to the original's members.

export interface StoredPeers {
  /** What the messages call it, if that is not the name of the database. */
  readonly title?: string;
  /** Matches the settings under which the data holds the addresses. Absent: it always does. */
  readonly when?: RegExp;
  /** The addresses are pod IPs, unless the settings match `unless`. */
  readonly byPodIp?: { readonly unless?: RegExp };
  /** Matches the paths of the file with the addresses, which may be off the PVC. */
  readonly file?: RegExp;
  /** A failover may drop the last writes that the earlier primary has acknowledged. */
  readonly hasLossyFailover?: true;
  /** No member takes over from another, so members that are separated lose no write. */
  readonly hasNoFailover?: true;
  /** A copy is refused. Without this, only the documentation says so, and a copy gets a warning. */
  readonly isCertain?: true;
}

export interface PeerFacts {
  /** False if the members take their peers from their settings at each start, or have none. */
  readonly stored: StoredPeers | false;
  /** Even the data of a single member holds its name, so no other set can take it over. */
  readonly holdsOwnName?: true;
  /** The setting in which the data of a replica keeps the address of its primary. */
  readonly primarySetting?: string;
  /** Set if a replica replays its primary's log, and cannot repair itself if that does not fit. */
  readonly strandedReplica?: StrandedSigns;
  /** Matches the settings under which the data has the peers' names with variables expanded. */
  readonly expandsNames?: RegExp;
  /** Matches the settings of a replica, if they have no variable such as `PRIMARY_HOST`. */
  readonly replicaSetting?: RegExp;
  /** Matches the settings of a member that only votes, in any image. */
  readonly arbiterSetting?: RegExp;
  /** Matches the name or the component label of a set of such members. */
  readonly arbiterName?: RegExp;
  /** Settings, in any image, that make more of a member's host name than a fixed primary. */
  readonly ties?: readonly { readonly sign: RegExp; readonly clause: string }[];
  /** Matches the files that it opens although its command does not name them. Absent: any. */
  readonly opensUnnamed?: readonly RegExp[];
  /** The server looks for its data in a directory that is named after its Erlang node. */
  readonly node?: NodeNaming;
}

/** The lines in the log of a replica that cannot follow its primary. */
export interface StrandedSigns {
  readonly sign: RegExp;
  /** A sound replica logs these too when it starts, but does not keep repeating them. */
  readonly repeatedSign?: RegExp;
  /** A line after which the earlier ones do not count. */
  readonly endedBy: RegExp;
}

export interface NodeNaming {
  /** Captures the name. It has the flag `g`. */
  readonly setting: RegExp;
  readonly defaultName: string;
  /** Matches the settings under which the host name in it has its domain. */
  readonly isLong: RegExp;
}
