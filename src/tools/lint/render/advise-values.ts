// Adds to each lint finding the chart values that would implement its advice.
import { nameOf } from '../../../core/api/meta/object.ts';
import { quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import {
  keyOfChange,
  withSettings,
  type WantedChange,
  type RecommendedChange,
} from '../../catalog/plan/wanted-change.ts';
import type { Finding, RuleName } from '../plan/finding.ts';
import type { ChartSource, ProcessContext } from './application-source.ts';
import { findSettings } from './find-settings.ts';

/** What the first step of each rule recommends. */
const WISHES: Partial<Record<RuleName, RecommendedChange>> = {
  'rolling-update-on-rwo': { change: 'recreate-strategy' },
  'data-not-on-pvc': { change: 'persistence' },
  'eviction-blocked': { change: 'one-eviction' },
  'no-readiness-probe': { change: 'readiness-probe' },
  'mode-rejected': { change: 'fs-group-policy' },
};

function wantedBy({ rule, object, accepted, directory }: Finding): WantedChange | undefined {
  const wish = accepted === undefined ? WISHES[rule] : undefined;
  const where = directory && { path: `${directory}/` };
  return wish && { ...wish, ...where, object: `${object.kind.toLowerCase()}/${nameOf(object)}` };
}

export async function adviseValues<T extends { readonly findings: readonly Finding[] }>(
  judgement: T,
  source: ChartSource,
  tools: ProcessContext,
): Promise<T> {
  const changes = judgement.findings.flatMap((finding) => wantedBy(finding) ?? []);
  const settings = await findSettings(source, changes, tools);
  const findings = judgement.findings.map((finding) => {
    const wanted = wantedBy(finding);
    const [first, ...others] = finding.steps;
    if (!wanted || !first) return finding;
    const how = withSettings(first.how, settings[keyOfChange(wanted)], quoteForUserShell);
    return { ...finding, steps: [{ ...first, how }, ...others] };
  });
  return { ...judgement, findings };
}
