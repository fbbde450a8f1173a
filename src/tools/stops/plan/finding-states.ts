// What follows from the finding that a database is outside its PVC: its state, and what each
// command does in that state. `lint` and `audit` judge templates instead of pods, and never look.
import { containerStatusOf } from '../../../core/api/core/pod/container-status.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import type { DataOutside } from '../../catalog/plan/data/data-outside.ts';
import { mustHaveFiles } from '../../catalog/plan/data/persistence.ts';
import { hasFilesToLose } from './lost-data.ts';

/** The result of a look at PVCs. Only `absent` is evidence that the files are elsewhere. */
export type LookResult = 'found' | 'absent' | 'not-examined';

export interface PodWithDataOutside {
  readonly pod: Pod;
  /** What the manifests show. */
  readonly outside: DataOutside;
  /** The workload has the annotation that accepts the finding. */
  readonly isAccepted: boolean;
  /** Undefined if the command has not looked at the pod's PVCs. */
  readonly look?: LookResult | undefined;
}

type FindingState =
  /** The look found the server's files on a PVC after all. */
  | 'overruled'
  /** The workload accepts a finding that would be `down` or `guessed`. */
  | 'dismissed'
  /** The server does not run, and has left no files that a stop would erase. */
  | 'down'
  /** The manifests only suggest it. A look that finds nothing does not change that. */
  | 'guessed'
  /** The workload accepts a finding that would be `certain` or `proven`. */
  | 'accepted'
  /** The manifests leave no doubt. */
  | 'certain'
  /** It is certain, the server runs and must have files, and the look found none. */
  | 'proven';

export function stateOf(finding: PodWithDataOutside): FindingState {
  const { pod, outside, isAccepted, look } = finding;
  if (look === 'found') return 'overruled';
  if (!hasFilesToLose(pod, outside)) return isAccepted ? 'dismissed' : 'down';
  if (!outside.isCertain) return isAccepted ? 'dismissed' : 'guessed';
  if (isAccepted) return 'accepted';
  const isRunning = containerStatusOf(pod, outside.server.container)?.state?.running !== undefined;
  const isProven = look === 'absent' && isRunning && mustHaveFiles(outside.server) === 'certainly';
  return isProven ? 'proven' : 'certain';
}

interface Actions {
  /** Deleting a pod, and a restore in place. They look only if they would otherwise ask. */
  readonly stop: 'none' | 'warn' | 'ask';
  /** A change such as `apply` or `scale`. It looks before it asks, and leaves a guess to `lint`. */
  readonly edit: 'none' | 'ask';
  /** Deleting a whole workload. It never looks. */
  readonly delete: 'none' | 'warn';
  /** It looks whenever the pod has files to lose, except in a dry run. */
  readonly move: 'none' | 'warn' | 'refuse';
  /** It never looks. */
  readonly why: 'none' | 'warn';
  /**
   * What a backup records. It always looks. `partial` becomes a `note` if one of the server's PVCs
   * is excluded or not selected. A PVC without any file is also judged apart from any finding.
   */
  readonly backup: 'none' | 'note' | 'partial';
  /**
   * Whether a backup with downtime stops the pod. With `if-files`, a pod whose PVCs are empty keeps
   * running even if its program may write its first file when it stops.
   */
  readonly downtime: 'as-usual' | 'if-files' | 'never';
}

// prettier-ignore
const ACTIONS: Record<FindingState, Actions> = {
  overruled: { stop: 'none', edit: 'none', delete: 'none', move: 'none',   why: 'none', backup: 'none',    downtime: 'as-usual' },
  dismissed: { stop: 'none', edit: 'none', delete: 'none', move: 'none',   why: 'none', backup: 'none',    downtime: 'if-files' },
  down:      { stop: 'none', edit: 'none', delete: 'none', move: 'none',   why: 'warn', backup: 'note',    downtime: 'if-files' },
  guessed:   { stop: 'warn', edit: 'none', delete: 'none', move: 'warn',   why: 'warn', backup: 'note',    downtime: 'if-files' },
  accepted:  { stop: 'ask',  edit: 'ask',  delete: 'warn', move: 'refuse', why: 'none', backup: 'none',    downtime: 'never' },
  certain:   { stop: 'ask',  edit: 'ask',  delete: 'warn', move: 'refuse', why: 'warn', backup: 'note',    downtime: 'never' },
  proven:    { stop: 'ask',  edit: 'ask',  delete: 'warn', move: 'refuse', why: 'warn', backup: 'partial', downtime: 'never' },
};

export const actionsOn = (finding: PodWithDataOutside): Actions => ACTIONS[stateOf(finding)];
