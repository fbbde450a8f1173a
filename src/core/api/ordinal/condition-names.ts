// The names by which the tools recognize what the controller reports in the status of a set.
import { ORDINAL_GROUP } from './any-set.ts';

export const SYNC_FAILED = 'SyncFailed';

export const UNKNOWN_FIELDS = 'UnknownFields';

/** The type and the reason of the condition. */
export const NO_LEADER = 'NoLeader';

/**
 * The condition on a set that has `minAvailable` but no PDB of its own, because a third-party PDB
 * selects its pods.
 */
export const OTHER_BUDGET_CONDITION = 'OtherDisruptionBudget';

/** The condition that says why the names of members in other clusters do not resolve here. */
export const MEMBER_NAMES_MISSING_CONDITION = 'MemberNamesMissing';

export const CHANGED_OUTSIDE_HOME = 'ChangedOutsideHome';

/** Stays on a reverted copy until the home changes the spec, or a user removes it. */
export const CHANGE_DISCARDED = `${ORDINAL_GROUP}/change-discarded`;

/** What a copy reports about a home cluster that was rebuilt, or whose set was removed by force. */
export const HOME_LACKS_SET = 'the home cluster has no such set';

export const LINK_MISSING = 'LinkMissing';

/** The two clusters that the message of `LinkMissing` begins with. */
export const unlinkedClustersIn = (message: string) =>
  /^(.+?) cannot reach (.+?) \(/.exec(message)?.slice(1);
