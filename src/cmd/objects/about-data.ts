// Tells the user of `delete`, `scale` and `rollout` what happens to the data, and asks before any
// is lost.
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { commandOf } from '../../core/base/pure/command.ts';
import { append } from '../../core/base/pure/lists.ts';
import { columnsOf, linesText } from '../../core/base/wrap-text.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { askDashboard } from '../../core/shell/dashboard-channel.ts';
import type { LossReason } from '../../core/volume-guard/plan/reason.ts';
import type { ChangeReview } from '../../tools/apply/review-change.ts';
import { truncatedListText } from '../../tools/explain/plan/reason.ts';
import type { DataReview } from '../../tools/objects/review-data.ts';
import { DATA_NOT_ON_PVC_TAG } from '../../tools/stops/plan/stop-losses.ts';
import { terminalConfirmation } from '../confirm.ts';
import { printNote } from './output.ts';

export interface DataLossOptions extends ClusterOptions {
  readonly allowDataLoss?: boolean;
}

type Review = DataReview & { readonly warnings?: readonly string[] };

/** Throws OrdinalError `ORD_DATA_LOSS` unless there is no risk, or the user accepts it. */
export async function confirmRisks(
  { risks, warnings = [] }: Review,
  { allowDataLoss }: DataLossOptions,
): Promise<LossReason> {
  for (const warning of warnings) printNote(`warning: ${warning}`);
  if (risks.length > 0) printNote('warning: if this command goes ahead:');
  process.stderr.write(
    linesText(
      risks.map((risk) => `  ${risk}`),
      columnsOf(process.stderr),
    ),
  );
  const confirm = async () =>
    (await terminalConfirmation()?.('Continue?')) ?? askDashboard({ losses: risks, doubts: [] });
  if (risks.length === 0 || allowDataLoss || (await confirm())) {
    return { is: 'asked', by: 'the command, and its confirmation or --allow-data-loss' };
  }
  throw new OrdinalError('ORD_DATA_LOSS', 'nothing was changed, because data could be lost', {
    action: 'to accept that, confirm it in a terminal, or add --allow-data-loss',
  });
}

export function printKeptClaims(
  { kept, risks, warnings = [] }: Review,
  options: ClusterOptions,
): void {
  const lacksData = [...risks, ...warnings].some((text) => text.endsWith(DATA_NOT_ON_PVC_TAG));
  const outlook = lacksData ? '' : ', and a pod with the same name gets its data back';
  const byPlace = new Map<string, Review['kept'][number][]>();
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
