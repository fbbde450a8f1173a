// Renders an entry of a kustomization's `helmCharts`. kustomize would download the chart each time,
// into the folder that it builds.
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { jsonValueAt, jsonText, mappingAt, mergeHelmValues, textAt, textsAt } from '../fields.ts';
import { pathFrom } from '../git/file-tree.ts';
import type { Revision } from '../revision.ts';
import { assembleChart, readMapping } from './assemble-chart.ts';
import { downloadFile } from './download.ts';
import { chartSourceOf, helmTemplate } from './helm-release.ts';
import { chartHomeOf, type Kustomization } from './kustomization-file.ts';

export async function inflateChart(
  entry: JsonObject,
  kustomization: Kustomization & { readonly namespace: string | undefined },
  revision: Revision,
): Promise<string> {
  const { workspace } = revision;
  const { tree, folder } = kustomization;
  const [name = '', repository, version] = ['name', 'repo', 'version'].map((f) => textAt(entry, f));
  const path = chartHomeOf(kustomization, entry);
  const isLocal = repository === undefined || tree.isFolder(path);
  const chart = await assembleChart(
    isLocal ? { tree, path } : { repository, name, version },
    workspace,
  );
  const read = async (file: string) =>
    /^https?:\/\//.test(file)
      ? (await downloadFile(file, workspace)).toString()
      : tree.text(pathFrom(folder, file));
  const file = textAt(entry, 'valuesFile');
  const ofFile = file === undefined ? (chart.text('values.yaml') ?? '') : await read(file);
  const additional = await Promise.all(textsAt(entry, 'additionalValuesFiles').map(read));
  const inline = mappingAt(entry, 'valuesInline');
  const mode = textAt(entry, 'valuesMerge');
  const own =
    mode === 'merge'
      ? [jsonText(mergeHelmValues(inline, readMapping(file ?? name, ofFile)))]
      : [...(mode === 'replace' || file === undefined ? [] : [ofFile]), jsonText(inline)];
  const source = chartSourceOf(
    chart,
    {
      release: textAt(entry, 'releaseName') ?? textAt(entry, 'nameTemplate') ?? 'release-name',
      namespace: textAt(entry, 'namespace') ?? kustomization.namespace ?? 'default',
      values: [...own, ...additional],
      kubeVersion: textAt(entry, 'kubeVersion'),
      apiVersions: textsAt(entry, 'apiVersions'),
    },
    workspace,
  );
  const hasCrds = jsonValueAt(entry, 'includeCRDs') === true;
  return await helmTemplate(
    source,
    { hasCrds, hasHooks: jsonValueAt(entry, 'skipHooks') !== true },
    revision,
  );
}
