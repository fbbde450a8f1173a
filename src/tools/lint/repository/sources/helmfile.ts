// The releases of a helmfile, for each of its environments.
import { posix } from 'node:path';
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { inputError } from '../../render/application-source.ts';
import {
  unreadableApplication,
  type Application,
  type FileSource,
  type InstallationVariant,
} from '../application.ts';
import {
  jsonValueAt,
  jsonText,
  listAt,
  mappingAt,
  mappingsAt,
  mapTexts,
  once,
  textAt,
  textsAt,
} from '../fields.ts';
import { pathFrom } from '../git/file-tree.ts';
import { assembleChart, chartInputs, type ChartLocation } from '../render/assemble-chart.ts';
import { chartSourceOf } from '../render/helm-release.ts';
import { evaluateHelmfileTemplate } from '../render/helmfile-templates.ts';
import type { Revision } from '../revision.ts';
import { hasPlaceholder, valuesSourceOf } from '../unknown-values.ts';
import { lockFileOf, withLockedVersion } from './helmfile-lock.ts';
import {
  contextOf,
  readStates,
  readValues,
  releasesOf,
  valuesFilesOf,
  type HelmfileState,
  type HelmfileReadContext,
} from './helmfile-state.ts';

export const helmfile: FileSource = {
  matches: (file, { index }) =>
    /(^|\/)([^/]*helmfile[^/]*|helmfile\.d\/[^/]+)\.ya?ml(\.gotmpl)?$/.test(file) &&
    /^(releases|helmfiles|bases):/m.test(index.readText(file)),
  // A folder's main helmfile claims all files there as inputs, so that it is considered before the
  // folder's other helmfiles.
  inputs: (file, { tree }) =>
    /(^|\/)helmfile\.y[^/]+$/.test(file) ? tree.filesUnder(posix.dirname(file)) : [],
  leadsAnywhere: true,
  async variants(file, revision) {
    const environments = new Set<string>();
    const first = await variantOf(file, {
      revision,
      environment: 'default',
      environments,
      files: new Set(),
    });
    const names = [...environments].filter((name) => name !== 'default');
    const others = names.map((environment) =>
      variantOf(file, { revision, environment, environments, files: new Set() }),
    );
    return [{ ...first, isGuess: names.length > 0 }, ...(await Promise.all(others))];
  },
};

/**
 * The release fields that are not supported, because they make helmfile or another program change
 * Helm's output.
 */
const UNSUPPORTED = [
  'postRenderer',
  'jsonPatches',
  'strategicMergePatches',
  'transformers',
  'dependencies',
];

async function variantOf(file: string, reading: HelmfileReadContext): Promise<InstallationVariant> {
  const name = reading.environment === 'default' ? undefined : reading.environment;
  try {
    const states = await readStates(file, reading);
    const repositories = states.flatMap(({ content }) => mappingsAt(content, 'repositories'));
    const applications = states.flatMap((state) =>
      releasesOf(state)
        .filter((release) => isEnabled(release, state))
        .map(async (release) =>
          applicationOf(await filled(release, state, reading), { state, reading, repositories }),
        ),
    );
    return { name, applications: await Promise.all(applications) };
  } catch (error) {
    const beside = reading.revision.tree.filesUnder(posix.dirname(file));
    const inputs = [
      ...[...reading.files].sort(),
      ...beside.filter((path) => /\.gotmpl$|values/.test(path)),
    ];
    const fields = {
      key: `file ${file}`,
      name: file,
      deployer: 'helmfile',
      inputs,
      isRelease: true,
    } as const;
    return { name, applications: [unreadableApplication(fields, error)] };
  }
}

function isEnabled(release: JsonObject, { values }: HelmfileState): boolean {
  const condition = textAt(release, 'condition');
  return condition === undefined || jsonValueAt(values, ...condition.split('.')) === true;
}

const releaseContext = (
  release: JsonObject,
  state: HelmfileState,
  reading: HelmfileReadContext,
) => ({
  ...contextOf(state.values, reading),
  Namespace: textAt(release, 'namespace') ?? '',
  Release: {
    Name: textAt(release, 'name') ?? '',
    Namespace: textAt(release, 'namespace') ?? '',
    Chart: textAt(release, 'chart') ?? '',
    ChartVersion: textAt(release, 'version') ?? '',
    KubeContext: textAt(release, 'kubeContext') ?? '',
    Labels: { ...mappingAt(state.content, 'commonLabels'), ...mappingAt(release, 'labels') },
  },
});

/** The fields of a release are templates, which may refer to its name and its namespace. */
async function filled(
  release: JsonObject,
  state: HelmfileState,
  reading: HelmfileReadContext,
): Promise<JsonObject> {
  let result = release;
  for (const fields of [
    /^(name|namespace|labels)$/,
    /^(chart|version|values|secrets|\w+Template)$/,
  ]) {
    const context = releaseContext(result, state, reading);
    const entries = Object.entries(result).map(async ([field, value]) => {
      const texts = new Map<string, string>();
      // In `values`, only file paths are templates. Inline values are not.
      const templated = field === 'values' ? textsAt(result, field) : value;
      if (fields.test(field)) mapTexts(templated, (text) => (texts.set(text, text), text));
      await Promise.all(
        [...texts.keys()].map(async (text) =>
          texts.set(
            text,
            await evaluateHelmfileTemplate({ text, file: state.file, context }, reading.revision),
          ),
        ),
      );
      return [field, mapTexts(value, (text) => texts.get(text) ?? text)] as const;
    });
    result = Object.fromEntries(await Promise.all(entries));
  }
  return result;
}

interface ReleaseContext {
  readonly state: HelmfileState;
  readonly reading: HelmfileReadContext;
  readonly repositories: readonly JsonObject[];
}

function applicationOf(release: JsonObject, surroundings: ReleaseContext): Application {
  const { state, reading } = surroundings;
  const { tree, workspace } = reading.revision;
  const name = textAt(release, 'name') ?? '';
  const namespace = textAt(release, 'namespace') ?? textAt(state.content, 'namespace') ?? 'default';
  const isInstalled = ![release['installed'], release['installedTemplate']].some((setting) =>
    /^(false|no)$/.test(textAt(setting) ?? ''),
  );
  const place = chartPlaceOf(release, surroundings, reading.revision);
  const locked = once(() => withLockedVersion(place, release, { state, tree }));
  const entries = ['valuesTemplate', 'values', 'secrets'].flatMap((field) =>
    listAt(release, field),
  );
  const handler =
    textAt(release, 'missingFileHandler') ?? textAt(state.content, 'missingFileHandler');
  const context = releaseContext(release, state, reading);
  const isOptional = (handler ?? 'Error') !== 'Error';
  const values = once(() =>
    readValues(entries, { state, reading: { ...reading, files: new Set() }, context, isOptional }),
  );
  const ownContext = textAt(release, 'kubeContext');
  const destination =
    ownContext ??
    textAt(state.content, 'environments', reading.environment, 'kubeContext') ??
    textAt(state.content, 'helmDefaults', 'kubeContext');
  return {
    key: `release ${ownContext ?? ''} ${namespace}/${name}`,
    name: `${namespace}/${name}`,
    deployer: 'helmfile',
    destination,
    isRelease: true,
    targets: () => (isInstalled ? [`chart ${posix.basename(textAt(release, 'chart') ?? '')}`] : []),
    inputs: 'tree' in place && isInstalled ? chartInputs(tree, place.path) : [],
    reads: [
      state.file,
      lockFileOf(state),
      ...valuesFilesOf(entries, state, reading),
      ...reading.files,
    ],
    settings: async () =>
      isInstalled && [
        release,
        'tree' in place || locked(),
        settingsOf(release, surroundings),
        await values(),
      ],
    async render() {
      if (!isInstalled) return { objects: [] };
      const unsupported = UNSUPPORTED.find(
        (field) => release[field] ?? jsonValueAt(state.content, 'helmDefaults', field),
      );
      if (unsupported) throw inputError(`it has ${unsupported}, which is not applied`);
      const settings = {
        release: name,
        namespace,
        values: (await values()).map(jsonText),
        ...settingsOf(release, surroundings),
      };
      const chart = await assembleChart(locked(), workspace, {
        checksValues: !hasPlaceholder(jsonText(settings)),
        rebuilds: true,
      });
      const valuesSources = [valuesSourceOf('its values files', await values())];
      const source = chartSourceOf(chart, settings, workspace);
      return { source, chartName: chart.name, valuesSources };
    },
  };
}

function chartPlaceOf(
  release: JsonObject,
  { state, repositories }: ReleaseContext,
  { tree }: Revision,
): ChartLocation {
  const [chart = '', version] = ['chart', 'version'].map((field) => textAt(release, field));
  const path = pathFrom(posix.dirname(state.file), chart);
  const [, first = '', rest = ''] = /^(\w+:\/\/.*|[^/]+)\/(.+)$/.exec(chart) ?? [];
  if (/^[./]/.test(chart) || rest === '' || tree.isFolder(path)) return { tree, path };
  if (first.includes('://')) {
    const [name = '', tag] = rest.split(/[:@]/);
    return { repository: first, name, version: tag ?? version };
  }
  const own = [...mappingsAt(state.content, 'repositories'), ...repositories].find(
    (object) => object['name'] === first,
  );
  const url = textAt(own, 'url') ?? `@${first}`;
  const isRegistry = jsonValueAt(own, 'oci') === true && !url.includes('://');
  return { repository: isRegistry ? `oci://${url}` : url, name: rest, version };
}

function settingsOf(release: JsonObject, { state, reading }: ReleaseContext) {
  const escaped = (text = '') => text.replaceAll(/[\\,{}]/g, '\\$&');
  const settingOf = (entry: JsonObject) => {
    const name = textAt(entry, 'name');
    const file = textAt(entry, 'file');
    if (file !== undefined) {
      return `${name}=${escaped(reading.revision.tree.text(pathFrom(posix.dirname(state.file), file)))}`;
    }
    const list = textsAt(entry, 'values');
    return `${name}=${list.length > 0 ? `{${list.map(escaped).join()}}` : escaped(textAt(entry, 'value'))}`;
  };
  const set = [...mappingsAt(release, 'setTemplate'), ...mappingsAt(release, 'set')];
  return {
    set: set.filter((object) => !('file' in object)).map(settingOf),
    setString: [
      ...set.filter((object) => 'file' in object),
      ...mappingsAt(release, 'setString'),
    ].map(settingOf),
  };
}
