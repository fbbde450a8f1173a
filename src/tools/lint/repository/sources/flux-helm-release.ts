// A HelmRelease of Flux: its chart, its values and its post-renderers.
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import {
  nameOf,
  namespaceOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { identityOf } from '../../plan/object-names.ts';
import {
  declaredFields,
  type Application,
  type DeclaredSource,
  type RenderScope,
} from '../application.ts';
import { digestOf, jsonText, mappingAt, mappingsAt, once, textAt } from '../fields.ts';
import { documentsIn } from '../manifest-index.ts';
import { assembleChart } from '../render/assemble-chart.ts';
import { chartSourceOf } from '../render/helm-release.ts';
import { applyKustomizeFields } from '../render/run-kustomize.ts';
import { hasPlaceholder } from '../unknown-values.ts';
import { chartOf, localInputs, namedChart } from './flux-chart.ts';
import { kustomizeFields, withCommonMetadata } from './flux-patches.ts';
import { kubeConfigOf } from './flux-source.ts';
import { valuesOf } from './flux-values.ts';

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

function applicationOf(declaration: KubernetesObject, scope: RenderScope): Application {
  const spec = mappingAt(declaration, 'spec');
  const chart = once(() => chartOf(declaration, scope));
  const given = once(() => valuesOf(declaration, scope));
  const isPostRendered = mappingsAt(spec, 'postRenderers').length > 0 || 'commonMetadata' in spec;
  return {
    ...declaredFields(declaration, 'flux'),
    destination: kubeConfigOf(spec),
    inputs: localInputs(declaration, scope),
    settings: async () => [(await chart()).identity, await given()],
    isRelease: true,
    targets: () => [
      `release ${releaseNameOf(declaration)}`,
      `namespace ${textAt(spec, 'targetNamespace') ?? namespaceOf(declaration)}`,
      `storage ${textAt(spec, 'storageNamespace') ?? namespaceOf(declaration)}`,
      `chart ${namedChart(declaration, scope)}`,
    ],
    async render() {
      const { locate } = await chart();
      const { values, set, setString, unknown, sources } = await given();
      const checksValues =
        unknown.length === 0 && !hasPlaceholder(jsonText([values, set, setString]));
      const { place, versioned, pin, defaults } = await locate();
      const assembled = await assembleChart(place, scope.workspace, {
        checksValues,
        dropsDefaults: defaults !== undefined,
      });
      const settings = {
        release: releaseNameOf(declaration),
        namespace: textAt(spec, 'targetNamespace') ?? namespaceOf(declaration),
        values: [...(defaults?.(assembled) ?? []), jsonText(values)],
        set,
        setString,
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

async function postRendered(
  all: readonly KubernetesObject[],
  spec: JsonObject,
  scope: RenderScope,
) {
  // Hooks are also skipped if an object occurs twice, as a normal object and as a hook, because
  // kustomize rejects duplicates.
  const skipsHooks =
    spec['postRenderStrategy'] === 'nohooks' || new Set(all.map(identityOf)).size < all.length;
  const isSkipped = (object: KubernetesObject) => skipsHooks && hookEventsOf(object).length > 0;
  let objects: readonly KubernetesObject[] = all.filter((object) => !isSkipped(object));
  for (const renderer of mappingsAt(spec, 'postRenderers')) {
    const { patches, images } = kustomizeFields(renderer['kustomize']);
    const targeted = patches.flatMap((patch) => withTargets(patch, objects));
    objects = await applyKustomizeFields(objects, { patches: targeted, images }, scope);
  }
  return [...withCommonMetadata(objects, spec), ...all.filter(isSkipped)];
}

/**
 * Adds a target to each patch that identifies its object by name only, because our objects already
 * have namespaces and the patch may not. A patch that matches no object gets no target, so that
 * kustomize rejects it as it does under Flux.
 */
function withTargets(patch: JsonObject, objects: readonly KubernetesObject[]): JsonObject[] {
  if ('target' in patch) return [patch];
  return documentsIn(textAt(patch, 'patch') ?? '', 'a patch of a post-renderer')
    .filter((document) => document !== null)
    .map((document) => {
      const target = {
        kind: textAt(document, 'kind') ?? '',
        name: textAt(document, 'metadata', 'name') ?? '',
      };
      const hasObject = objects.some((it) => it.kind === target.kind && nameOf(it) === target.name);
      // A patch for a missing Pod is tolerated, because it may be for one of the chart's tests,
      // which are not among the objects.
      const needsTarget = hasObject
        ? !textAt(document, 'metadata', 'namespace')
        : target.kind === 'Pod';
      return { patch: jsonText(document), ...(needsTarget && { target }) };
    });
}
