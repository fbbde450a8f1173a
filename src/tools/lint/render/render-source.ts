// The objects that installing an application would create, found without a cluster.
import { basename } from 'node:path';
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { isJsonObject, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { otherResources } from '../../../core/api/other-resources.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import type { ToolOutcome } from '../../../core/shell/run-tool.ts';
import { redact } from '../../catalog/plan/hide-secrets.ts';
import { definedKindOf } from '../plan/object-names.ts';
import {
  BuildError,
  type ApplicationSource,
  type ChartSource,
  type ProcessContext,
} from './application-source.ts';
import { servedKindsOf, serverVersionOf } from './cluster-apis.ts';
import { chartArguments, helmProblem, runHelm } from './run-helm.ts';
import { secretTextsOf } from './secret-texts.ts';

/**
 * Renders the application's objects, including CRDs, namespaces and hooks (see `hookEventsOf`), but
 * not the chart's tests.
 */
export async function renderSource(
  source: ApplicationSource,
  tools: ProcessContext,
): Promise<KubernetesObject[]> {
  if (source.kind === 'chart') return await renderChart(source, tools);
  return withNamespaces(source.objects, source.namespace);
}

async function renderChart(source: ChartSource, tools: ProcessContext) {
  const text = await templateChart(source, ['--include-crds'], tools);
  return withNamespaces(objectsOfRelease(text, basename(source.chart)), source.namespace);
}

/** As Argo CD renders it: with the capabilities of a cluster, but without `lookup`. */
export async function templateChart(
  source: ChartSource,
  given: readonly string[],
  tools: ProcessContext,
) {
  const apis = servedKindsOf(source).map(({ apiVersion, kind }) =>
    [apiVersion, kind].filter(Boolean),
  );
  const names = new Set(apis.flatMap((parts) => [parts[0], parts.join('/')]));
  const flags = [
    `--kube-version=${serverVersionOf(source).gitVersion}`,
    `--api-versions=${[...names].join()}`,
  ];
  const args = ['template', ...given, '--skip-tests', ...flags, ...chartArguments(source)];
  const outcome = await runHelm(args, tools);
  if (outcome.exitCode !== 0) throw renderError(source, outcome);
  return source.postRender?.(outcome.stdout) ?? outcome.stdout;
}

/** Its `cause` is what Helm says. */
export function renderError(source: ChartSource, outcome: ToolOutcome) {
  const problem = redact(helmProblem(outcome), secretTextsOf(source));
  const action = /requires kubeVersion/.test(problem)
    ? "give your cluster's version with --kube-version"
    : /\bCRDs?\b|\bAPI\b|\/v\d+((alpha|beta)\d+)?\b/.test(problem)
      ? 'if the chart needs the API of an operator, name it with --api-versions'
      : undefined;
  const message = `helm cannot render the chart ${basename(source.chart)}: ${problem}`;
  // A missing version or API is not a fault of the chart, because the user's cluster may have it.
  const Type = action === undefined ? BuildError : OrdinalError;
  return new Type('ORD_CHECK_INPUT', message, { action, cause: problem });
}

/** Reads what helm has rendered. */
export function objectsOfRelease(manifest: string, name: string): KubernetesObject[] {
  const isTest = (object: KubernetesObject) =>
    hookEventsOf(object).length > 0 && hookEventsOf(object).every((on) => on.startsWith('test'));
  // A hook may leave its name to the API server.
  const objects = objectsOf(manifest, `the output of the chart ${name}`, { generatesNames: true });
  return objects.filter((object) => !isTest(object));
}

/** `definitions` may have further CRDs, which tell the kinds that have no namespace. */
export function withNamespaces(
  objects: readonly KubernetesObject[],
  namespace: string,
  definitions: readonly KubernetesObject[] = [],
) {
  const clusterKinds = new Set([
    ...[...builtinResources, ...otherResources]
      .filter(({ namespaced }) => !namespaced)
      .map(({ group, kind }) => `${group}/${kind}`),
    ...[...objects, ...definitions].flatMap(clusterKindDefinedBy),
  ]);
  return objects.map((object): KubernetesObject => {
    const group = object.apiVersion.split('/').at(-2) ?? '';
    const { namespace: own, ...metadata } = object.metadata;
    if (clusterKinds.has(`${group}/${object.kind}`)) return { ...object, metadata };
    return { ...object, metadata: { ...metadata, namespace: own || namespace } };
  });
}

function clusterKindDefinedBy(object: KubernetesObject): string[] {
  const spec = 'spec' in object && object.spec;
  const kind = isJsonObject(spec) && spec['scope'] === 'Cluster' && definedKindOf(object);
  return kind ? [kind] : [];
}
