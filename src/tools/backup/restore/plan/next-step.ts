// What the restore of some PVCs does next. Flux, Argo CD or an operator may create or delete any of
// them between two requests, so each step is decided from what the cluster shows at that moment.
import { treatmentOf, claimState, type ClaimFacts } from './claim-state.ts';

export interface ClaimProgress extends ClaimFacts {
  readonly name: string;
  /** No pod of the PVC's workloads can start. */
  readonly isBlocked: boolean;
  /** How often this run has filled a PVC of this name. */
  readonly fills: number;
}

export type RestoreStep =
  | { readonly do: 'refuse' | 'give-up' | 'block' | 'wait' | 'fill'; readonly claims: string[] }
  | { readonly do: 'nothing' };

/**
 * How often one run fills the same PVC. If something deletes the restored PVC this often, further
 * attempts are pointless.
 */
const FILLS_MAX = 3;

export function nextRestoreStep(claims: readonly ClaimProgress[], backup: string): RestoreStep {
  const stepOf = (claim: ClaimProgress) => treatmentOf(claimState(claim, backup)).step;
  const left = claims.filter((claim) => stepOf(claim) !== 'nothing');
  const step = (
    action: Exclude<RestoreStep['do'], 'nothing'>,
    test: (claim: ClaimProgress) => boolean,
  ) => {
    const names = left.filter(test).map(({ name }) => name);
    return names.length > 0 ? { do: action, claims: names } : undefined;
  };
  return (
    step('refuse', (claim) => stepOf(claim) === 'refuse') ??
    step('give-up', ({ fills }) => fills >= FILLS_MAX) ??
    step('block', ({ isBlocked }) => !isBlocked) ??
    step('wait', (claim) => stepOf(claim) === 'wait') ??
    step('fill', () => true) ?? { do: 'nothing' }
  );
}
