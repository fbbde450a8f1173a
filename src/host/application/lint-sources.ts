// Renders the versions of an application and judges them. No cluster is involved.
import type { KubernetesObject } from '../../api/meta/object.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { Acceptance, Finding } from '../../lint/plan/finding.ts';
import type { Renders } from '../../lint/plan/renders.ts';
import type { ChartSource, ToolsWithFolder } from './application-source.ts';
import { readerOf } from './lookup-server.ts';
import { renderSource, renderUpgrade } from './render-source.ts';
import type { Sources } from './resolve-sources.ts';
import { valuePathsOf } from './value-paths.ts';

/** They take as long to load as helm takes for a small chart, so both happen at once. */
const loadRules = () => import('../../lint/lint-objects.ts');

/** `writeFindings` makes a report of the result. It runs helm only as often as it has to. */
export async function lintSources(
  sources: Sources,
  tools: ToolsWithFolder,
  accepted: readonly Acceptance[] = [],
): Promise<Finding[]> {
  const source = sources.current;
  const [current, previous, { lintObjects }] = await Promise.all([
    renderSource(source, tools),
    sources.previous && renderSource(sources.previous, tools),
    loadRules(),
  ]);
  if (source.kind !== 'chart') return lintObjects({ current, previous }, accepted).findings;
  let renders: Renders = { current, previous, release: source.release };
  let judgement = lintObjects(renders, accepted);
  if (!previous && judgement.hasCredentials()) {
    renders = { ...renders, repeated: await renderSource(source, tools) };
    judgement = lintObjects(renders, accepted);
  }
  if (!judgement.dependsOnLookup()) return judgement.findings;
  const upgrade = await tryUpgrade(source, { installed: previous ?? current, current }, tools);
  return await lintChart({ ...renders, ...upgrade }, { source, tools, accepted });
}

async function tryUpgrade(
  source: ChartSource,
  { installed, current }: Record<'installed' | 'current', readonly KubernetesObject[]>,
  tools: ToolsWithFolder,
): Promise<Pick<Renders, 'upgraded' | 'refusal'>> {
  try {
    return { upgraded: await renderUpgrade(source, readerOf(installed, current), tools) };
  } catch (error) {
    if (!(error instanceof OrdinalError)) throw error;
    return { refusal: error.message };
  }
}

interface ChartContext {
  readonly source: ChartSource;
  readonly tools: ToolsWithFolder;
  readonly accepted?: readonly Acceptance[] | undefined;
}

/** As `lintObjects`, but it asks the chart how to pin a password that would change. */
export async function lintChart(renders: Renders, { source, tools, accepted }: ChartContext) {
  const { lintObjects } = await loadRules();
  const { findings } = lintObjects(renders, accepted);
  const needsPin = ({ rule, severity, accepted: reason }: Finding) =>
    rule === 'secret-regenerated' && severity === 'error' && reason === undefined;
  if (!findings.some(needsPin)) return findings;
  const valuePaths = await valuePathsOf(source, tools);
  return lintObjects({ ...renders, valuePaths }, accepted).findings;
}
