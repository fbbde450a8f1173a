// Tells the user of `delete`, `scale` and `rollout` what happens to the data, and asks before any
// is lost.
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { commandOf } from '../../core/base/pure/command.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import type { LossReason } from '../../core/volume-guard/plan/reason.ts';
import type { DataReview } from '../../tools/objects/review-data.ts';
import { terminalConfirmation } from '../confirm.ts';
import { printNote } from './output.ts';

export interface DataLossOptions extends ClusterOptions {
  readonly allowDataLoss?: boolean;
}

/** Throws OrdinalError `ORD_DATA_LOSS` unless there is no risk, or the user accepts it. */
export async function confirmRisks(
  { risks, warnings = [] }: DataReview & { readonly warnings?: readonly string[] },
  { allowDataLoss }: DataLossOptions,
): Promise<LossReason> {
  for (const warning of warnings) printNote(`warning: ${warning}`);
  if (risks.length > 0) printNote('warning: if this command goes ahead:');
  for (const risk of risks) printNote(`  ${risk}`);
  if (risks.length === 0 || allowDataLoss || (await terminalConfirmation()?.('Continue?'))) {
    return { is: 'asked', by: 'the command, and its confirmation or --allow-data-loss' };
  }
  throw new OrdinalError('ORD_DATA_LOSS', 'nothing was changed, because data could be lost', {
    action: 'to accept that, confirm it in a terminal, or add --allow-data-loss',
  });
}

export function printKeptClaims({ kept }: DataReview, options: ClusterOptions): void {
  for (const namespace of new Set(kept.map(namespaceOf))) {
    const names = kept.filter((claim) => namespaceOf(claim) === namespace).map(nameOf);
    printNote(
      `These PVCs remain, and a pod with the same name gets its data back: ${names.join(', ')}. To delete them and their data:`,
    );
    printNote(
      `  ${commandWriter(options).command(commandOf('ordinal', 'delete', 'pvc', ...names, '-n', namespace))}`,
    );
  }
}
