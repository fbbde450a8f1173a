// Why the data of a store is not verified, and the one step that would change that.
import type { WantedChange } from '../../catalog/plan/wanted-change.ts';
import { storedFiles } from './data-files.ts';
import { unverifiedAcceptanceOf } from './evidence.ts';
import { filesAt, type History } from './history.ts';
import { hasAnyPvc, storesOf } from './layout.ts';
import { outsideFiles } from './rules/data-outside-pvc.ts';

export interface EvidenceGap {
  readonly store: string;
  /** A clause that can follow "because". */
  readonly cause: string;
  readonly nextStep?: string;
  readonly wanted?: WantedChange;
}

const SUPPLY_WRITES =
  'Supply writes with an `http` entry in the options file (.ordinal.yaml), or with --write and --read.';

/** Why the workload that was detected for the store could not run. */
export function workloadRefusalFor({ layout }: History, store: string): string | undefined {
  const refusal = layout.refused.find(({ database }) => database.groups.includes(store));
  return refusal && `the ${refusal.database.workload} workload could not run: ${refusal.cause}`;
}

export function supplyWritesAdvice(history: History, store: string): string {
  const refusal = workloadRefusalFor(history, store);
  return refusal === undefined ? SUPPLY_WRITES : `Let the check write to it: ${refusal}.`;
}

/** The evidence gap that is already apparent before the first fault. */
function earlyGapOf(history: History, store: string): EvidenceGap | undefined {
  const { layout, limits, comparesFiles } = history;
  if (!comparesFiles) return { store, cause: '--workload none turns the comparisons off' };
  const isWritten = layout.databases.some(({ groups }) => groups.includes(store));
  if (isWritten && hasAnyPvc(layout)) return undefined;
  if (!layout.groups.some(({ object, isStore }) => object === store && isStore)) {
    const nextStep = `Switch persistence on, so that ${store} keeps its data on a PVC.`;
    return {
      store,
      cause: 'it has no PVC',
      nextStep,
      wanted: { change: 'persistence', object: store },
    };
  }
  const members = (filesAt(history, 'before')?.members ?? []).filter(
    ({ group }) => group === store,
  );
  const paths = new Set(members.flatMap(({ mounts }) => mounts.map(({ path }) => path)));
  const cause = [
    members.every(({ files }) => !files) && 'this cluster cannot list the files of a pod',
    members.every(({ isTruncated }) => isTruncated) && 'not all of its files could be listed',
    members.every((member) => storedFiles(member, limits.notData).length === 0) &&
      `it has stored no files on its PVCs at ${[...paths].join(', ')}, apart from any logs, caches and temporary files`,
  ].find((reason) => reason !== false);
  if (cause === undefined) return undefined;
  const [outside] = members.flatMap((member) => outsideFiles(history, member));
  if (outside) return { store, cause, nextStep: `Mount the PVC where it keeps ${outside.path}.` };
  return { store, cause, nextStep: supplyWritesAdvice(history, store) };
}

/** The stores of which nothing will be verified, unless the user has accepted that. */
export const expectedEvidenceGaps = (history: History): EvidenceGap[] =>
  storesOf(history.layout)
    .filter(({ object }) => unverifiedAcceptanceOf(history, object) === undefined)
    .flatMap(({ object }) => earlyGapOf(history, object) ?? []);

export const noWritesEvidenceGap = (history: History, store: string): EvidenceGap => ({
  store,
  cause: 'nothing was written to it, and a power loss cannot take files that are already on disk',
  nextStep: supplyWritesAdvice(history, store),
});

/** Explains why the run has verified nothing of a store. */
export function evidenceGapOf(history: History, store: string): EvidenceGap {
  const early = earlyGapOf(history, store);
  if (early) return early;
  if (!filesAt(history, 'after'))
    return { store, cause: 'no scenario got as far as the comparison' };
  return {
    store,
    cause: 'its data could not be compared after the faults',
    nextStep: SUPPLY_WRITES,
  };
}
