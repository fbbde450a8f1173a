// The objects that installing an application would create, found without a cluster.
import { basename, dirname } from 'node:path';
import { hookEventsOf } from '../../api/helm-hooks.ts';
import { isJsonObject, type KubernetesObject } from '../../api/meta/object.ts';
import { otherResources } from '../../api/other-resources.ts';
import { builtinResources } from '../../api/resources.ts';
import { redact } from '../../catalog/plan/hide-secrets.ts';
import { objectsOf } from '../../client/manifest-objects.ts';
import {
  inputError,
  type ApplicationSource,
  type ChartSource,
  type Tools,
  type ToolsWithFolder,
} from './application-source.ts';
import { withLookupServer, type ApiReader } from './lookup-server.ts';
import { chartArguments, helmProblem, runHelm } from './run-helm.ts';
import { secretTextsOf } from './secret-texts.ts';

/** With CRDs, namespaces and hooks (see `hookEventsOf`), but without the chart's tests. */
export async function renderSource(
  source: ApplicationSource,
  tools: Tools,
): Promise<KubernetesObject[]> {
  if (source.kind === 'chart') return await renderChart(source, [], tools);
  return withNamespaces(source.objects, source.namespace);
}

/** As `helm upgrade` renders the chart when `lookup` gets its answers from `read`. */
export function renderUpgrade(source: ChartSource, read: ApiReader, tools: ToolsWithFolder) {
  return withLookupServer({ read, folder: tools.folder }, (kubeconfig) => {
    const flags = ['--is-upgrade', '--dry-run=server', '--disable-openapi-validation'];
    // kubectl's cache of discovery would otherwise grow in the user's home with each run.
    const environment = { ...tools.environment, KUBECACHEDIR: dirname(kubeconfig) };
    return renderChart(source, [...flags, `--kubeconfig=${kubeconfig}`], { ...tools, environment });
  });
}

/** `flags` are further options of `helm template`. */
async function renderChart(source: ChartSource, flags: readonly string[], tools: Tools) {
  const args = ['template', '--include-crds', '--skip-tests', ...flags, ...chartArguments(source)];
  const outcome = await runHelm(args, tools);
  const name = basename(source.chart);
  if (outcome.exitCode !== 0) {
    const problem = redact(helmProblem(outcome), secretTextsOf(source));
    throw inputError(`helm cannot render the chart ${name}: ${problem}`);
  }
  return withNamespaces(objectsOfRelease(outcome.stdout, name), source.namespace);
}

/** Reads what helm has rendered. */
export function objectsOfRelease(manifest: string, name: string): KubernetesObject[] {
  const isTest = (object: KubernetesObject) =>
    hookEventsOf(object).length > 0 && hookEventsOf(object).every((on) => on.startsWith('test'));
  // A hook may leave its name to the API server.
  const objects = objectsOf(manifest, `the output of the chart ${name}`, { generatesNames: true });
  return objects.filter((object) => !isTest(object));
}

export function withNamespaces(objects: readonly KubernetesObject[], namespace: string) {
  const clusterKinds = new Set([
    ...[...builtinResources, ...otherResources]
      .filter(({ namespaced }) => !namespaced)
      .map(({ group, kind }) => `${group}/${kind}`),
    ...objects.flatMap(clusterKindDefinedBy),
  ]);
  return objects.map((object): KubernetesObject => {
    const group = object.apiVersion.split('/').at(-2) ?? '';
    const { namespace: own, ...metadata } = object.metadata;
    if (clusterKinds.has(`${group}/${object.kind}`)) return { ...object, metadata };
    return { ...object, metadata: { ...metadata, namespace: own || namespace } };
  });
}

function clusterKindDefinedBy(object: KubernetesObject): string[] {
  const spec = object.kind === 'CustomResourceDefinition' && 'spec' in object && object.spec;
  if (!isJsonObject(spec) || spec['scope'] !== 'Cluster' || !isJsonObject(spec['names'])) return [];
  const [group, kind] = [spec['group'], spec['names']['kind']];
  return typeof group === 'string' && typeof kind === 'string' ? [`${group}/${kind}`] : [];
}
