// Tells the user of `delete`, `scale` and `rollout` what happens to the data, and asks before any
// is lost.
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { obtainConsent, type ConsentWording } from '../../core/base/consent.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { commandOf } from '../../core/base/pure/command.ts';
import { isLoss } from '../../core/base/pure/concern.ts';
import { append } from '../../core/base/pure/lists.ts';
import { concernText, markedText } from '../../core/base/pure/warning.ts';
import { columnsOf, linesText } from '../../core/base/wrap-text.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import type { LossReason } from '../../core/volume-guard/plan/reason.ts';
import type { ChangeReview } from '../../tools/apply/review-change.ts';
import { truncatedListText } from '../../tools/explain/plan/reason.ts';
import type { DataReview } from '../../tools/objects/review-data.ts';
import { isLostDatabase } from '../../tools/stops/plan/stop-losses.ts';
import { userConfirmation } from '../confirm.ts';
import { printNote } from './output.ts';

export interface DataLossOptions extends ClusterOptions {
  readonly allowDataLoss?: boolean;
}

const WORDING: ConsentWording = {
  reasonOf: concernText,
  question: () => 'Continue?',
  refusal: () =>
    new OrdinalError('ORD_DATA_LOSS', 'nothing was changed, because data could be lost', {
      action: 'to accept that, confirm it in a terminal, or add --allow-data-loss',
    }),
};

/** Throws OrdinalError `ORD_DATA_LOSS` unless there is no risk, or the user accepts it. */
export async function confirmRisks(
  { concerns }: DataReview,
  { allowDataLoss }: DataLossOptions,
): Promise<LossReason> {
  for (const concern of concerns) if (!isLoss(concern)) printNote(markedText(concern));
  const losses = concerns.filter(isLoss).map((loss) => `  ${concernText(loss)}`);
  if (losses.length > 0) printNote('warning: if this command goes ahead:');
  process.stderr.write(linesText(losses, columnsOf(process.stderr)));
  await obtainConsent(concerns, { allowDataLoss, confirm: userConfirmation() }, WORDING);
  return { is: 'asked', by: 'the command, and its confirmation or --allow-data-loss' };
}

export function printKeptClaims({ kept, concerns }: DataReview, options: ClusterOptions): void {
  const outlook = concerns.some(isLostDatabase)
    ? ''
    : ', and a pod with the same name gets its data back';
  const byPlace = new Map<string, DataReview['kept'][number][]>();
  for (const claim of kept) append(byPlace, `${namespaceOf(claim)} ${claim.context}`, claim);
  for (const claims of byPlace.values()) {
    const { context, ...first } = claims[0]!;
    const names = claims.map(nameOf);
    const where = context === undefined ? '' : ` in cluster ${context}`;
    printNote(
      `These PVCs remain${where}${outlook}: ${names.join(', ')}. To delete them and their data:`,
    );
    const deletion = commandOf('ordinal', 'delete', 'pvc', ...names, '-n', namespaceOf(first));
    const writer = commandWriter({ ...options, context: context ?? options.context });
    printNote(`  ${writer.command(deletion)}`);
  }
}

/** The quorum may need a member whose removal waits, so no PVC is offered for deletion then. */
export function printOutlookOfScaling(review: ChangeReview, options: ClusterOptions): void {
  const held = review.forecasts.filter(({ rollout }) => rollout?.waitingRemovals);
  if (held.length === 0) return printKeptClaims(review, options);
  for (const { object, namespace = '', rollout } of held) {
    const members = truncatedListText(rollout?.waitingRemovals ?? []);
    const why = commandOf('ordinal', 'why', object.toLowerCase(), '-n', namespace);
    printNote(`The scale-down waits to remove ${members}. To see what it waits for:`);
    printNote(`  ${commandWriter(options).command(why)}`);
  }
}
