// Matches the `accept` entries of the options file with the applications of a repository.
import {
  acceptsFinding,
  isAudited,
  isRecurringRule,
  type UnexaminedAcceptance,
} from '../acceptance.ts';
import type { Acceptance } from '../finding.ts';
import { matchesApplicationName, type RepositoryFinding } from './judge-applications.ts';
import type { RenderedApplication } from './rendered-application.ts';

export interface AcceptOptions {
  readonly accepted?: readonly Acceptance[] | undefined;
  /** The applications that need not be examined. */
  readonly acceptedUnexamined?: readonly UnexaminedAcceptance[] | undefined;
  /** Path arguments have excluded some of the affected applications. */
  readonly isNarrowed?: boolean;
}

type Entry = Acceptance | UnexaminedAcceptance;

/** What has become of an application that the change affects. */
export interface ApplicationOutcome {
  readonly application: RenderedApplication;
  /** Why it was not examined. */
  readonly reason: string | undefined;
  /**
   * A digest of the application's previous version. It is set only if the change may delete the
   * data of an application that was not examined.
   */
  readonly from: string | undefined;
  /** The entry that accepts that it was not examined. */
  readonly entry: Entry | undefined;
}

/**
 * Finds the entry that accepts an unexamined application. If the change may delete its data
 * (`from`), a general entry is not enough: the entry must name that version, or accept the deletion
 * of PVCs.
 */
export function acceptanceForUnexamined(
  application: RenderedApplication,
  from: string | undefined,
  { accepted = [], acceptedUnexamined = [] }: AcceptOptions,
): Entry | undefined {
  const ofAnyLoss = accepted.filter(({ rule, object }) => rule === 'pvc-deleted' && !object);
  return [
    ...acceptedUnexamined.filter((acceptance) => acceptance.from === from),
    ...(from === undefined ? [] : ofAnyLoss),
  ].find(
    (acceptance) =>
      acceptance.application && matchesApplicationName(application, acceptance.application),
  );
}

interface Run {
  readonly findings: readonly RepositoryFinding[];
  readonly changed: readonly ApplicationOutcome[];
  readonly isUpgrade: boolean;
}

/** The entries that accept nothing, as far as this run can tell. */
export function unusedAcceptEntries(options: AcceptOptions, { findings, changed, isUpgrade }: Run) {
  const { accepted = [], acceptedUnexamined = [], isNarrowed = false } = options;
  const used = new Set(changed.map(({ entry }) => entry));
  const isFor = ({ application: name }: Entry, application: RenderedApplication) =>
    name === undefined || matchesApplicationName(application, name);
  /**
   * Whether the entry is unused. `isLasting` means that future changes of its application will need
   * the entry too.
   */
  const isUnused = (entry: Entry, isLasting: boolean) => {
    const own = changed.filter(({ application }) => isFor(entry, application));
    if (used.has(entry) || own.some(({ reason }) => reason !== undefined)) return false;
    if (entry.application !== undefined && own.length > 0) return true;
    return !isNarrowed && !(isLasting && isUpgrade);
  };
  const ofRules = accepted
    .filter(({ rule, application }) => application !== undefined || !isAudited(rule))
    .filter(
      (entry) =>
        !findings.some(
          (finding) => acceptsFinding(entry, finding) && isFor(entry, finding.application),
        ),
    )
    // The other recurring rules need an upgrade to show whether their entries are used.
    .filter(({ rule }) => isUpgrade || isAudited(rule) || !isRecurringRule(rule))
    .filter((entry) => isUnused(entry, isRecurringRule(entry.rule)));
  const ofGaps = acceptedUnexamined.filter((entry) =>
    entry.from === undefined ? isUnused(entry, true) : !used.has(entry) && !isNarrowed,
  );
  return [...ofRules, ...ofGaps.map((entry) => ({ rule: 'not-examined', ...entry }))];
}
