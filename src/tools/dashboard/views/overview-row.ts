// Builds a workload's row in the overview.
import { parseTime } from '../../../core/base/pure/time.ts';
import { readySinceMs } from '../../../core/workload/plan/pod-state.ts';
import type { Usage } from '../cluster/usage-history.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { CompactCard, OverviewRow } from '../protocol.ts';
import { claimView } from './claim-view.ts';
import { diagnose } from './diagnosis.ts';
import { replicaCardsOf, type ReplicaCard } from './replica-cards.ts';

const MINIS_MAX = 7;

export function overviewRow(workload: Workload, usage: Usage): OverviewRow {
  const { ref, set, pods } = workload;
  const diagnosis = diagnose(workload);
  const { tone, summary, ready, wanted, findings } = diagnosis;
  const boxes = set ? replicaCardsOf(set, workload, diagnosis) : [];
  const minis = shown(boxes).map((box) => miniOf(box, usage));
  const counts = { tone, ready, wanted, minis, more: boxes.length - minis.length };
  const [worst] = findings;
  if (worst) {
    const { who, reason } = worst;
    const line = who === '' || who === ref.name ? reason.message : `${who}: ${reason.message}`;
    return { ...ref, ...counts, line, sinceMs: parseTime(reason.since) };
  }
  const lastMs = pods.reduce((latest, pod) => Math.max(latest, readySinceMs(pod) ?? 0), 0);
  const isWell = tone === 'ok' && lastMs > 0;
  return { ...ref, ...counts, line: summary, sinceMs: isWell ? lastMs : undefined };
}

/** Selects the cards for a row. If there are too many, those with problems are preferred. */
function shown(boxes: readonly ReplicaCard[]): readonly ReplicaCard[] {
  if (boxes.length <= MINIS_MAX) return boxes;
  const rank = ({ tone }: ReplicaCard) => ['bad', 'wait', 'ok', 'rest'].indexOf(tone);
  return boxes
    .toSorted((left, right) => rank(left) - rank(right))
    .slice(0, MINIS_MAX)
    .toSorted((left, right) => (left.ordinal ?? 0) - (right.ordinal ?? 0));
}

function miniOf({ ordinal = 0, tone, claims }: ReplicaCard, usage: Usage): CompactCard {
  const levels = claims.flatMap((claim) => claimView(claim, usage).full ?? []);
  return { ordinal, tone, full: levels.length === 0 ? undefined : Math.max(...levels) };
}
