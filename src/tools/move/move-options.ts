// What a move is given, what it reports on its way, and its result.
import type { Clock } from '../../core/base/clock.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import type { BeginMoveOptions } from './begin.ts';
import type { MoveState } from './move-state.ts';
import type { CopyPassProgress } from './volume-transfer.ts';

export type MoveEvent =
  | { readonly type: 'waits'; readonly what: string }
  | ({
      readonly type: 'copied';
      readonly pods: string[];
      readonly isLast: boolean;
    } & CopyPassProgress)
  | { readonly type: 'copies' | 'hands-over' | 'stops' | 'stays'; readonly pods: string[] }
  | { readonly type: 'skips'; readonly set: string; readonly hasArrived: boolean }
  | { readonly type: 'updated'; readonly fields: readonly string[]; readonly at: string }
  | { readonly type: 'starts'; readonly pods: string[]; readonly at: string };

export interface MoveOptions extends OperationContext, Omit<BeginMoveOptions, 'warn'> {
  readonly clock: Clock;
  /** The timeout of each wait. */
  readonly timeoutMs: number;
  readonly tell: (event: MoveEvent) => void;
}

export type FinishedMove = Extract<MoveState, { type: 'arrived' }> & {
  /** Data that may have been lost on the way, a sentence each. */
  readonly losses?: readonly string[];
};
