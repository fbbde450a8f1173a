// A source of Argo CD that is a chart. It runs `helm template`, so `lookup` finds nothing.
import { nameOf, namespaceOf } from '../../../api/meta/object.ts';
import { inputError } from '../../application/application-source.ts';
import { at, jsonText, mappingsAt, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { matchesGlob } from '../globs.ts';
import { objectsIn } from '../manifest-index.ts';
import {
  assembleChart,
  chartInputs,
  type AssembledChart,
  type ChartPlace,
} from '../render/assemble-chart.ts';
import { downloadFile } from '../render/download.ts';
import { chartSourceOf, helmTemplate, plainValues, valuesPath } from '../render/helm-release.ts';
import { rootedPath, type GitPlace } from '../revision.ts';
import { hasPlaceholder } from '../unknown-values.ts';
import { placeOf, type ArgoSource, type SourceTool } from './argo-source.ts';

/** Without a tree, the chart is not in this revision. Its values may be. */
export const argoHelm: SourceTool<FileTree | undefined> = {
  plan(source, tree) {
    const { fields, scope } = source;
    const parameters = mappingsAt(fields, 'helm', 'fileParameters').map(
      (one) => textAt(one, 'path') ?? '',
    );
    const files = [...textsAt(fields, 'helm', 'valueFiles'), ...parameters].flatMap((file) => {
      const place = fileOf(file, source);
      const isHere = typeof place !== 'string' && (place.isOfRef ? scope.isHere(place) : tree);
      return isHere ? expanded(place.path, scope.tree) : [];
    });
    const ofChart = tree ? chartInputs(tree, placeOf(fields).path) : [];
    const name = textAt(fields, 'chart') ?? textAt(fields, 'path') ?? '';
    return { inputs: [...ofChart, ...files], mayDeclare: /argocd-app|app-of-apps/.test(name) };
  },
  async render(source, tree) {
    const { fields, application, namespace, scope } = source;
    const { workspace } = scope;
    const place = tree ? { tree, path: placeOf(fields).path } : packagedChart(source);
    const unchecked = await assembleChart(place, workspace, { checksValues: false });
    const read = (file: string) => readValues(file, source, tree ?? unchecked);
    const files = (await Promise.all(textsAt(fields, 'helm', 'valueFiles').map(read))).flat();
    const inline = at(fields, 'helm', 'valuesObject') ?? at(fields, 'helm', 'values') ?? '';
    const setFile = mappingsAt(fields, 'helm', 'fileParameters').map(async (one) => {
      const [text = ''] = await read(textAt(one, 'path') ?? '');
      return `${settingName(one)}=${valuesPath(text, workspace)}`;
    });
    const settings = {
      release: textAt(fields, 'helm', 'releaseName') ?? nameOf(application).slice(0, 53),
      namespace: textAt(fields, 'helm', 'namespace') ?? namespace,
      values: [...files, typeof inline === 'string' ? inline : jsonText(inline)],
      set: settingsOf(source, false),
      setString: settingsOf(source, true),
      setFile: await Promise.all(setFile),
      kubeVersion: textAt(fields, 'helm', 'kubeVersion'),
      apiVersions: textsAt(fields, 'helm', 'apiVersions'),
    };
    const checksValues =
      at(fields, 'helm', 'skipSchemaValidation') !== true && !hasPlaceholder(jsonText(settings));
    const chart =
      checksValues && unchecked.hasSchemas ? await assembleChart(place, workspace) : unchecked;
    const hasCrds = at(fields, 'helm', 'skipCrds') !== true;
    const text = await helmTemplate(chartSourceOf(chart, settings, workspace), { hasCrds }, scope);
    return objectsIn(text, `the output of the chart ${chart.name}`);
  },
};

function packagedChart({ fields }: ArgoSource): ChartPlace {
  const [url = '', name, version] = ['repoURL', 'chart', 'targetRevision'].map((f) =>
    textAt(fields, f),
  );
  const repository = url.includes('://') ? url : `oci://${url}`;
  if (name !== undefined && !url.endsWith(`/${name}`)) return { repository, name, version };
  if (name !== undefined && !url.startsWith('oci://')) return { repository, name, version };
  const [, parent = '', last = ''] = /^(.*)\/([^/]+)\/?$/.exec(repository) ?? [];
  return { repository: parent, name: last, version };
}

/** The variables of Argo CD's build environment that are the same for each commit. */
function withEnvironment(text: string, { fields, application, namespace }: ArgoSource): string {
  const variables: Record<string, string | undefined> = {
    NAME: namespaceOf(application) === 'argocd' ? nameOf(application) : undefined,
    NAMESPACE: namespace,
    SOURCE_PATH: textAt(fields, 'path'),
    SOURCE_REPO_URL: textAt(fields, 'repoURL'),
    SOURCE_TARGET_REVISION: textAt(fields, 'targetRevision'),
  };
  return text.replaceAll(
    /\$(?:ARGOCD_APP_(\w+)|\{ARGOCD_APP_(\w+)\})/g,
    (all, plain?: string, braced?: string) => variables[plain ?? braced ?? ''] ?? all,
  );
}

/** A comma would start another setting. */
const escaped = (text: string) => text.replaceAll(/(?<!\\),/g, '\\,');

function settingName(parameter: unknown): string {
  const name = textAt(parameter, 'name') ?? '';
  // In `--set-file`, the rest would be taken for a path.
  if (/[=,]/.test(name)) throw inputError(`${name} is no name of a parameter`);
  return name;
}

const settingsOf = (source: ArgoSource, isText: boolean) =>
  mappingsAt(source.fields, 'helm', 'parameters')
    .filter((one) => (one['forceString'] === true) === isText)
    .map((one) => {
      const value = withEnvironment(textAt(one, 'value') ?? '', source);
      return `${textAt(one, 'name')}=${/^\{.*\}$/s.test(value) ? value : escaped(value)}`;
    });

/** A URL, or a place. The schemes of helm-secrets lead to an encrypted file. */
function fileOf(given: string, source: ArgoSource): string | (GitPlace & { isOfRef?: true }) {
  const file = withEnvironment(given, source).replace(/^secrets(\+[\w-]+)?:\/\/(.*\?)?/, '');
  if (file.includes('://')) return file;
  const [, ref, inner] = /^\$([^/]+)\/(.*)$/.exec(file) ?? [];
  const other = ref === undefined ? undefined : source.all.find((one) => one['ref'] === ref);
  if (other) return { ...placeOf(other), path: rootedPath(inner), isOfRef: true };
  const own = placeOf(source.fields);
  return { ...own, path: file.startsWith('/') ? rootedPath(file) : pathFrom(own.path, file) };
}

const expanded = (path: string, tree: FileTree) =>
  /[*?[]/.test(path)
    ? [...tree.entries.keys()].filter((one) => matchesGlob(one, path)).sort()
    : [path];

async function readValues(file: string, source: ArgoSource, own: FileTree | AssembledChart) {
  const { fields, scope } = source;
  const place = fileOf(file, source);
  const isOptional = at(fields, 'helm', 'ignoreMissingValueFiles') === true;
  if (typeof place === 'string') {
    if (!/^https?:/.test(place)) throw inputError(`the values file ${file} needs a Helm plugin`);
    return [(await downloadFile(place, scope.workspace)).toString()];
  }
  const tree = place.isOfRef ? await scope.treeOf(place) : own;
  if ('entries' in tree) {
    return expanded(place.path, tree)
      .filter((path) => !isOptional || tree.isFile(path))
      .map((path) => plainValues(tree.text(path), path, scope.workspace));
  }
  const text = tree.text(place.path);
  if (text === undefined && !isOptional) throw inputError(`the chart has no file ${file}`);
  return text === undefined ? [] : [text];
}
