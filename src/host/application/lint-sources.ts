// Renders the versions of an application and judges them. No cluster is involved.
import { lintObjects } from '../../lint/lint-objects.ts';
import type { Acceptance, Finding } from '../../lint/plan/finding.ts';
import type { ToolsWithFolder } from './application-source.ts';
import { renderSource } from './render-source.ts';
import type { Sources } from './resolve-sources.ts';

/** `writeFindings` makes a report of the result. */
export async function lintSources(
  sources: Sources,
  tools: ToolsWithFolder,
  accepted: readonly Acceptance[] = [],
): Promise<Finding[]> {
  const [current, previous] = await Promise.all([
    renderSource(sources.current, tools),
    sources.previous && renderSource(sources.previous, tools),
  ]);
  const release = sources.current.kind === 'chart' ? sources.current.release : undefined;
  return lintObjects({ current, previous, release }, accepted);
}
