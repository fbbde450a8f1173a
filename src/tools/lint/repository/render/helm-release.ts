// A chart with its values, and `helm template` for the tools that only take its output.
import { buildError, type ChartSource } from '../../render/application-source.ts';
import { templateChart } from '../../render/render-source.ts';
import { saveValues } from '../../render/values-files.ts';
import { digestOf, jsonText } from '../fields.ts';
import type { Revision } from '../revision.ts';
import { withoutCiphertext } from '../unknown-values.ts';
import { computeOnce, type Workspace } from '../workspace.ts';
import { readMapping, type AssembledChart } from './assemble-chart.ts';

export interface ReleaseSettings extends Partial<
  Pick<ChartSource, 'set' | 'setString' | 'setFile' | 'kubeVersion' | 'apiVersions'>
> {
  readonly release: string;
  readonly namespace: string;
  /** The contents of values files. Later ones win. */
  readonly values: readonly string[];
}

/**
 * The APIs that are assumed to be installed. Without them, many charts refuse to render a
 * ServiceMonitor that their values enable.
 */
const USUAL_APIS = ['ServiceMonitor', 'PodMonitor', 'PrometheusRule'].map(
  (kind) => `monitoring.coreos.com/v1/${kind}`,
);

export function chartSourceOf(
  chart: AssembledChart,
  settings: ReleaseSettings,
  workspace: Workspace,
): ChartSource {
  const { release } = settings;
  if (!/^[a-z\d][a-z\d.-]*$/.test(release)) throw buildError(`${release} is no name of a release`);
  return {
    kind: 'chart',
    set: [],
    ...settings,
    chart: chart.folder,
    values: settings.values.map((text) => valuesPath(text, workspace)),
    kubeVersion: settings.kubeVersion ?? workspace.kubeVersion,
    apiVersions: [...USUAL_APIS, ...(settings.apiVersions ?? []), ...(workspace.apiVersions ?? [])],
  };
}

/** The text of a values file, with placeholders if SOPS has encrypted it. */
export const plainValues = (text: string, file: string, workspace: Workspace) =>
  /^\s*"?sops"?:/m.test(text) && text.includes('ENC[')
    ? jsonText(withoutCiphertext(readMapping(file, text), file, workspace))
    : text;

export function helmTemplate(
  source: ChartSource,
  { hasCrds = true, hasHooks = true },
  { workspace, isRepeat = false }: Revision,
): Promise<string> {
  const flags = [...(hasCrds ? ['--include-crds'] : []), ...(hasHooks ? [] : ['--no-hooks'])];
  // The paths in `source` are derived from the files' contents, so this key covers the chart and
  // its values.
  const key = `template ${jsonText([source, flags, isRepeat])}`;
  return computeOnce(workspace, key, () => templateChart(source, flags, workspace));
}

export const valuesPath = (text: string, workspace: Workspace) =>
  computeOnce(workspace, `values ${digestOf(text)}`, () => saveValues(text, workspace.folder));
