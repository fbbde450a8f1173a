// Searches for the chart values that would implement the advice of `ordinal check`.
import { quoteForUserShell } from '../../core/shell/printed-commands.ts';
import {
  keyOfChange,
  withSettings,
  type ChartSettings,
  type WantedChange,
} from '../../tools/catalog/plan/wanted-change.ts';
import type { EvidenceGap } from '../../tools/check/plan/unverified.ts';
import type {
  ApplicationSource,
  ProcessContext,
} from '../../tools/lint/render/application-source.ts';
import { findSettings } from '../../tools/lint/render/find-settings.ts';
import { showMilestone, showProgress } from './progress.ts';

/**
 * Finds the chart settings that make the wanted changes. Never throws, because the report must be
 * printed even after Ctrl-C.
 */
export async function chartSettingsFor(
  source: ApplicationSource,
  changes: readonly WantedChange[],
  tools: ProcessContext,
): Promise<ChartSettings> {
  if (source.kind !== 'chart' || changes.length === 0 || tools.signal.aborted) return {};
  showProgress('looking for values of the chart that help');
  return await findSettings(source, changes, tools).catch(() => ({}));
}

export async function printEvidenceGaps(
  gaps: readonly EvidenceGap[],
  source: ApplicationSource,
  tools: ProcessContext,
): Promise<void> {
  const settings = await chartSettingsFor(
    source,
    gaps.flatMap(({ wanted }) => wanted ?? []),
    tools,
  );
  for (const { store, cause, nextStep = '', wanted } of gaps) {
    const step = withSettings(nextStep, wanted && settings[keyOfChange(wanted)], quoteForUserShell);
    showMilestone(
      `The check cannot pass: no data of ${store} can be verified, because ${cause}. ${step}`,
    );
  }
}
