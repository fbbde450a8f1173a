// A HelmRelease of Flux: its chart, its values and its post-renderers.
import { hookEventsOf } from '../../../api/helm-hooks.ts';
import {
  nameOf,
  namespaceOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../api/meta/object.ts';
import type {
  UnknownValue,
  ValuesSource,
} from '../../../lint/plan/repository/rendered-application.ts';
import { inputError } from '../../application/application-source.ts';
import { declared, type Application, type DeclaredSource, type Scope } from '../application.ts';
import { at, digestOf, jsonText, mappingAt, mappingsAt, merged, once, textAt } from '../fields.ts';
import { documentsIn } from '../manifest-index.ts';
import { assembleChart, readMapping } from '../render/assemble-chart.ts';
import { chartSourceOf } from '../render/helm-release.ts';
import { transformed } from '../render/run-kustomize.ts';
import {
  dataOf,
  hasPlaceholder,
  isEncrypted,
  placeholderFor,
  valuesSourceOf,
  withoutCiphertext,
} from '../unknown-values.ts';
import { chartOf, localInputs } from './flux-chart.ts';
import { kustomizeFields, withCommonMetadata } from './flux-patches.ts';
import { kubeConfigOf, referenceOf } from './flux-source.ts';

export const fluxHelmRelease: DeclaredSource = {
  deployer: 'flux',
  group: 'helm.toolkit.fluxcd.io',
  kind: 'HelmRelease',
  namespace: 'default',
  fields: ['chart', 'chartRef'],
  isBranch: false,
  applications: (declaration, scope) => [applicationOf(declaration, scope)],
};

/** Helm's limit. */
const RELEASE_LENGTH_MAX = 53;

function applicationOf(declaration: KubernetesObject, scope: Scope): Application {
  const spec = mappingAt(declaration, 'spec');
  const chart = once(() => chartOf(declaration, scope));
  const given = once(() => valuesOf(declaration, scope));
  const isPostRendered = mappingsAt(spec, 'postRenderers').length > 0 || 'commonMetadata' in spec;
  return {
    ...declared(declaration, 'flux'),
    destination: kubeConfigOf(spec),
    inputs: localInputs(declaration, scope),
    settings: async () => [(await chart()).identity, await given()],
    isRelease: true,
    async render() {
      const [{ locate }, { values, set, unknown, sources }] = [await chart(), await given()];
      const checksValues = unknown.length === 0 && !hasPlaceholder(jsonText([values, set]));
      const { place, versioned, pin, defaults } = await locate();
      const assembled = await assembleChart(place, scope.workspace, { checksValues });
      const settings = {
        release: releaseNameOf(declaration),
        namespace: textAt(spec, 'targetNamespace') ?? namespaceOf(declaration),
        values: [...defaults(assembled), jsonText(values)],
        set,
      };
      return {
        source: chartSourceOf(assembled, settings, scope.workspace),
        chartName: assembled.name,
        versioned,
        pin,
        valuesSources: sources,
        unknown,
        postRender: isPostRendered ? (objects) => postRendered(objects, spec, scope) : undefined,
      };
    },
  };
}

function releaseNameOf(declaration: KubernetesObject): string {
  const target = textAt(declaration, 'spec', 'targetNamespace');
  const name =
    textAt(declaration, 'spec', 'releaseName') ??
    [target ?? [], nameOf(declaration)].flat().join('-');
  if (name.length <= RELEASE_LENGTH_MAX) return name;
  return `${name.slice(0, 40)}-${digestOf(name).slice(0, 12)}`;
}

/** A value with a `targetPath` is set as by `--set`, and wins even over `spec.values`. */
async function valuesOf(declaration: KubernetesObject, scope: Scope) {
  const [layers, set, unknown] = [
    new Array<JsonObject>(),
    new Array<string>(),
    new Array<UnknownValue>(),
  ];
  const sources: ValuesSource[] = [];
  for (const entry of mappingsAt(declaration, 'spec', 'valuesFrom')) {
    const reference = referenceOf(entry, declaration);
    const [key, path] = [textAt(entry, 'valuesKey') ?? 'values.yaml', textAt(entry, 'targetPath')];
    const where = `${reference.kind.toLowerCase()}/${reference.name}`;
    const source = await scope.find(reference);
    const text = source && dataOf(source).get(key);
    const isOptional = at(entry, 'optional') === true;
    if (text === undefined && isOptional && (source || reference.kind === 'ConfigMap')) continue;
    if (source && text === undefined) throw inputError(`${where} has no key ${key}`);
    if (path !== undefined) {
      const value =
        text ?? placeholderFor(`${key} in ${where}`, `${where} ${key}`, scope.workspace);
      set.push(
        `${path}=${value.replace(/^(["'])(.*)\1$/s, '$2').replaceAll(/[\\,]|^\{/g, '\\$&')}`,
      );
      sources.push({ ...valuesSourceOf(where, [path, value]), isExternal: !source });
    } else if (text === undefined || /^unknown-\w+$/.test(text)) {
      unknown.push({ name: `the values in ${where}` });
      sources.push({ name: where, placeholders: [text ?? where], isExternal: !source });
    } else {
      const layer = readMapping(`${key} of ${where}`, text);
      const plain = isEncrypted(layer) ? withoutCiphertext(layer, where, scope.workspace) : layer;
      layers.push(plain);
      sources.push(valuesSourceOf(where, plain));
    }
  }
  const inline = mappingAt(declaration, 'spec', 'values');
  sources.push(valuesSourceOf('spec.values', inline));
  return { values: merged(...layers, inline), set, unknown, sources };
}

/** Helm does not pass hooks to a post-renderer. */
async function postRendered(all: readonly KubernetesObject[], spec: JsonObject, scope: Scope) {
  const isHook = (object: KubernetesObject) => hookEventsOf(object).length > 0;
  let objects: readonly KubernetesObject[] = all.filter((one) => !isHook(one));
  for (const renderer of mappingsAt(spec, 'postRenderers')) {
    const { patches, images } = kustomizeFields(renderer['kustomize']);
    objects = await transformed(objects, { patches: patches.flatMap(withTargets), images }, scope);
  }
  return [...withCommonMetadata(objects, spec), ...all.filter(isHook)];
}

/** The objects have namespaces by now, which a patch that is found by its name need not have. */
function withTargets(patch: JsonObject): JsonObject[] {
  if ('target' in patch) return [patch];
  return documentsIn(textAt(patch, 'patch') ?? '', 'a patch of a post-renderer')
    .filter((one) => one !== null)
    .map((one) => ({
      patch: jsonText(one),
      target: { kind: textAt(one, 'kind') ?? '', name: textAt(one, 'metadata', 'name') ?? '' },
    }));
}
