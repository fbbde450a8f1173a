// Decides whether a backup with downtime stops the pods of some PVCs. A fact may take hours to find
// out, so the decision names the next one that it needs, and copy-or-stop.ts provides it.

export interface CopyFacts {
  /** A set's member, or Deployments without `nodeName` to whose PVCs nothing else writes. */
  readonly canStop: boolean;
  readonly isMember: boolean;
  /** A database is certainly outside its PVC, so a stop would erase it. */
  readonly losesDatabase: boolean;
  /** The pod could not start again, or the members in other clusters cannot be checked. */
  readonly isStranded: boolean;
  /** The other members that a stop needs have not become ready. */
  readonly lacksOtherMembers: boolean;
  /** A copy was made while the pods ran, and no file changed meanwhile. */
  readonly staysUnchanged: boolean;
  /** The backup has other applications, and is of use without this one. */
  readonly continuesAfterFailure: boolean;
  /** Like `isStranded`, but after the copy in advance, which may have taken hours. */
  readonly isStrandedAtStop: boolean;
  /** A Redis cannot be made to save while it runs, but saves when it is stopped. */
  readonly needsStopToSave: boolean;
  /** Each Redis has written its keys or does so when it is stopped, or there is none. */
  readonly savesKeys: boolean;
  /** A Redis may miss the signal, and cannot be kept from accepting writes after its last save. */
  readonly losesLastWrites: boolean;
  /** A Redis has no save points, so a stop would erase its keys. */
  readonly forgetsKeys: boolean;
  /** Like `staysUnchanged`, but after the keys were saved. */
  readonly staysUnchangedAfterSave: boolean;
}

/** What is known once the helper pod runs. It is not asked about exclusive volumes. */
export interface LastFacts {
  /** Pods run, and their volumes have no file. A stop would erase any data that is elsewhere. */
  readonly isEmpty: boolean;
  /** A program, such as Redis, may write its first file when it stops. */
  readonly mayWriteOnStop: boolean;
  /** A copy was made while the pods ran, and the volumes still have no file. */
  readonly staysEmpty: boolean;
}

/** With `copied`, a copy that was made to find out a fact is the result. */
type Verdict = 'stop' | 'copied' | 'copy-in-use';
type Refusal = 'refuse' | 'leave-out';

/** The first rule that applies decides. Its facts are found out from left to right. */
type Rules<Facts, Result> = readonly (readonly [Partial<Facts>, Result])[];

const RULES: Rules<CopyFacts, Verdict | Refusal> = [
  [{ canStop: false }, 'copy-in-use'],
  [{ losesDatabase: true }, 'copy-in-use'],
  // Without an obstacle, a member is stopped even if its files do not change.
  [{ isMember: true, isStranded: true, staysUnchanged: true }, 'copied'],
  [{ isMember: true, isStranded: true }, 'refuse'],
  [{ isMember: true, lacksOtherMembers: true, staysUnchanged: true }, 'copied'],
  // The backup of a single set would be useless without the member, so its eviction keeps waiting.
  [{ isMember: true, lacksOtherMembers: true, continuesAfterFailure: true }, 'leave-out'],
  [{ isMember: false, needsStopToSave: false, staysUnchanged: true }, 'copied'],
  // A partial backup is better than none.
  [{ isMember: false, isStrandedAtStop: true, staysUnchanged: true }, 'copied'],
  [{ isStrandedAtStop: true }, 'refuse'],
  [{ savesKeys: false }, 'copy-in-use'],
  [{ losesLastWrites: true }, 'copy-in-use'],
  [{ forgetsKeys: true, staysUnchangedAfterSave: true }, 'copied'],
];

const LAST_RULES: Rules<LastFacts, 'copied'> = [
  [{ isEmpty: true, mayWriteOnStop: false, staysEmpty: true }, 'copied'],
];

export type Decision<Facts, Result> =
  | { readonly needs: keyof Facts }
  | { readonly verdict: Result };

export const decideCopy = (known: Partial<CopyFacts>) => decide(RULES, known);

/** Is asked after `decideCopy` has decided on a stop. */
export const decideBeforeStop = (known: Partial<LastFacts>) => decide(LAST_RULES, known);

function decide<Facts, Result>(
  rules: Rules<Facts, Result>,
  known: Partial<Facts>,
): Decision<Facts, Result | 'stop'> {
  for (const [conditions, verdict] of rules) {
    const facts = Object.keys(conditions) as (keyof Facts)[];
    const open = facts.find((fact) => known[fact] !== conditions[fact]);
    if (open === undefined) return { verdict };
    if (known[open] === undefined) return { needs: open };
  }
  return { verdict: 'stop' };
}
