// A source of Argo CD that is a chart. It runs `helm template`, so `lookup` finds nothing.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { inputError } from '../../render/application-source.ts';
import { jsonValueAt, jsonText, mappingsAt, textAt, textsAt } from '../fields.ts';
import type { FileTree } from '../git/file-tree.ts';
import { assembleChart, chartInputs, type ChartLocation } from '../render/assemble-chart.ts';
import { chartSourceOf, helmTemplate, valuesPath } from '../render/helm-release.ts';
import { hasPlaceholder } from '../unknown-values.ts';
import { withEnvironment } from './argo-environment.ts';
import { manifestsIn } from './argo-manifests.ts';
import { gitLocationOf, type ArgoSource, type SourceTool } from './argo-source.ts';
import { readFileParameter, readValueFiles, valuesInputs } from './argo-values-files.ts';

/**
 * Renders a Helm source. `tree` is undefined if the chart is not in this revision, although its
 * values files may be.
 */
export const argoHelm: SourceTool<FileTree | undefined> = {
  plan(source, tree) {
    const { fields } = source;
    const files = valuesInputs(source, { isChartHere: tree !== undefined });
    const ofChart = tree ? chartInputs(tree, gitLocationOf(fields).path) : [];
    const name = textAt(fields, 'chart') ?? textAt(fields, 'path') ?? '';
    return { inputs: [...ofChart, ...files], mayDeclare: /argocd-app|app-of-apps/.test(name) };
  },
  async render(source, tree) {
    const { fields, application, namespace, scope } = source;
    const { workspace } = scope;
    const place = tree ? { tree, path: gitLocationOf(fields).path } : packagedChart(source);
    const unchecked = await assembleChart(place, workspace, { checksValues: false });
    const files = await readValueFiles(source, tree ?? unchecked);
    const inline =
      jsonValueAt(fields, 'helm', 'valuesObject') ?? jsonValueAt(fields, 'helm', 'values') ?? '';
    const setFile = mappingsAt(fields, 'helm', 'fileParameters').map(async (object) => {
      const text = await readFileParameter(textAt(object, 'path') ?? '', source, tree ?? unchecked);
      return `${settingName(object)}=${valuesPath(text, workspace)}`;
    });
    const settings = {
      release: textAt(fields, 'helm', 'releaseName') ?? nameOf(application),
      namespace: textAt(fields, 'helm', 'namespace') ?? namespace,
      values: [...files, typeof inline === 'string' ? inline : jsonText(inline)],
      set: settingsOf(source, false),
      setString: settingsOf(source, true),
      setFile: await Promise.all(setFile),
      kubeVersion: textAt(fields, 'helm', 'kubeVersion'),
      apiVersions: textsAt(fields, 'helm', 'apiVersions'),
    };
    const checksValues =
      jsonValueAt(fields, 'helm', 'skipSchemaValidation') !== true &&
      !hasPlaceholder(jsonText(settings));
    const chart =
      checksValues && unchecked.hasSchemas ? await assembleChart(place, workspace) : unchecked;
    const hasCrds = jsonValueAt(fields, 'helm', 'skipCrds') !== true;
    const text = await helmTemplate(chartSourceOf(chart, settings, workspace), { hasCrds }, scope);
    return manifestsIn(text, `the output of the chart ${chart.name}`);
  },
};

function packagedChart({ fields }: ArgoSource): ChartLocation {
  const [url = '', name, version] = ['repoURL', 'chart', 'targetRevision'].map((f) =>
    textAt(fields, f),
  );
  const repository = url.includes('://') ? url : `oci://${url}`;
  if (name !== undefined && !url.endsWith(`/${name}`)) return { repository, name, version };
  if (name !== undefined && !url.startsWith('oci://')) return { repository, name, version };
  const [, parent = '', last = ''] = /^(.*)\/([^/]+)\/?$/.exec(repository) ?? [];
  return { repository: parent, name: last, version };
}

/** A comma would start another setting. */
const escaped = (text: string) => text.replaceAll(/(?<!\\),/g, '\\,');

function settingName(parameter: unknown): string {
  const name = textAt(parameter, 'name') ?? '';
  // In `--set-file`, whatever follows `=` or `,` in the name could be read as a path.
  if (/[=,]/.test(name)) throw inputError(`${name} is no name of a parameter`);
  return name;
}

const settingsOf = (source: ArgoSource, isText: boolean) =>
  mappingsAt(source.fields, 'helm', 'parameters')
    .filter((object) => (object['forceString'] === true) === isText)
    .map((object) => {
      const value = withEnvironment(textAt(object, 'value') ?? '', source);
      return `${textAt(object, 'name')}=${/^\{.*\}$/s.test(value) ? value : escaped(value)}`;
    });
