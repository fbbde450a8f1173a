// Derives the level of evidence for each store's data from the rules' comparisons.
import { acceptanceOf, faultStepsOf, type History } from './history.ts';
import { hasAnyPvc, storesOf } from './layout.ts';
import {
  EVIDENCE_LEVELS,
  type ComparedData,
  type EvidenceLevel,
  type Outcome,
  type PassingEvidence,
  type StoreEvidence,
} from './report.ts';

export const comparedCountOf = (
  compared: readonly ComparedData[],
  store: string,
  what: ComparedData['what'],
) =>
  compared.reduce(
    (sum, comparedData) =>
      sum + (comparedData.store === store && comparedData.what === what ? comparedData.count : 0),
    0,
  );

/**
 * Returns the user's reason for accepting that the store's data is not verified. Undefined if the
 * user has not accepted that.
 */
export function unverifiedAcceptanceOf(
  { comparesFiles, limits }: History,
  store: string,
): string | undefined {
  if (!comparesFiles) return '--workload none';
  return acceptanceOf(limits, 'nothing-verified', store)?.reason;
}

/**
 * Whether only a workload's writes can prove anything in this run. That is so if all faults are
 * power losses: files are flushed before the first fault, so only later writes can be lost.
 */
function needsWrites(history: History): boolean {
  const faults = faultStepsOf(history);
  return faults.length > 0 && faults.every(({ fault }) => fault === 'power-loss');
}

export function evidenceOf(history: History, compared: readonly ComparedData[]): StoreEvidence[] {
  return storesOf(history.layout).map(({ object: store }): StoreEvidence => {
    const kinds = ['writes', 'files'] as const;
    const verified = kinds.find((what) => comparedCountOf(compared, store, what) > 0);
    // If the application has no PVC, surviving writes prove nothing, because an emptyDir also
    // survives a crash.
    const isCompared = verified !== undefined && hasAnyPvc(history.layout);
    const lacksWrites = isCompared && verified === 'files' && needsWrites(history);
    if (isCompared && !lacksWrites) return { store, verified };
    const nothing = { store, verified: 'nothing', ...(lacksWrites && { lacksWrites }) } as const;
    const accepted = unverifiedAcceptanceOf(history, store);
    return accepted === undefined ? nothing : { ...nothing, accepted };
  });
}

export const isPassing = (evidence: StoreEvidence): evidence is PassingEvidence =>
  evidence.verified !== 'nothing' || evidence.accepted !== undefined;

/** The outcome of a run that was completed without a failure. */
export function outcomeOf(stores: readonly StoreEvidence[]): Outcome {
  const [first, ...others] = stores.filter(isPassing);
  return first && stores.every(isPassing)
    ? { result: 'passed', stores: [first, ...others] }
    : { result: 'unverified', stores };
}

export const weakestEvidenceOf = (
  all: readonly { readonly verified: EvidenceLevel }[],
): EvidenceLevel =>
  EVIDENCE_LEVELS.find((kind) => all.some(({ verified }) => verified === kind)) ?? 'nothing';
