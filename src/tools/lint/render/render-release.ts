// Renders a chart as `helm install` and `helm upgrade` do. Both run as dry runs against a read-only
// server, so that `lookup`, `.Release` and `.Capabilities` are what they would be on a cluster.
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { JsonObject, KubernetesObject } from '../../../core/api/meta/object.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { identityOf } from '../plan/object-names.ts';
import type { RenderedVersions } from '../plan/renders.ts';
import {
  inputError,
  type ChartSource,
  type ProcessContextWithFolder,
} from './application-source.ts';
import { namedSubcharts, type ChartFiles } from './chart-files.ts';
import { withLookupServer, type ApiReader } from './lookup-server.ts';
import { objectsOfRelease, renderError, withNamespaces } from './render-source.ts';
import { chartArguments, runHelm } from './run-helm.ts';

export interface RenderedRelease {
  /** With hooks, but without tests and `crds/`. */
  readonly objects: KubernetesObject[];
  /** The rendered text from which `objects` was parsed. */
  readonly text: string;
  /** The template of each object, such as `templates/db.yaml`, by its `identityOf`. */
  readonly templates: () => ReadonlyMap<string, string>;
  /** All templates that have rendered something. */
  readonly usedTemplates: readonly string[];
  /** The user's values, merged. */
  readonly values: JsonObject;
  readonly chartVersion: string | undefined;
  readonly helmVersion: RenderedVersions['helmVersion'];
}

interface Cluster {
  readonly read: ApiReader;
  /** The revision of the installed release. Absent for an installation. */
  readonly revision?: number;
  /** The CRDs that tell which custom kinds have no namespace. */
  readonly definitions?: readonly KubernetesObject[];
  /** Another render that may have the same text. If it does, the text need not be parsed again. */
  readonly similar?: Promise<RenderedRelease | undefined>;
}

/** What `helm --output json` prints. */
interface Printed {
  readonly manifest?: string;
  readonly hooks?: readonly { readonly manifest: string; readonly path: string }[];
  readonly config?: JsonObject;
  readonly chart?: { readonly metadata?: { readonly version?: string } };
}

export async function renderRelease(
  source: ChartSource,
  { read, revision, definitions = [], similar }: Cluster,
  tools: ProcessContextWithFolder,
): Promise<RenderedRelease> {
  const { outcome, userAgent } = await withLookupServer(
    { read, folder: tools.folder },
    async (server) => {
      const releases = revision === undefined ? [] : [recordOf(source, revision)];
      writeFileSync(join(server.folder, RELEASES_FILE), JSON.stringify(releases));
      const operation = revision === undefined ? ['install'] : ['upgrade', '--reset-values'];
      const flags = ['--dry-run=server', '--output=json', `--kubeconfig=${server.kubeconfig}`];
      const args = [...operation, ...flags, ...chartArguments(source)];
      const result = await runHelm(args, tools, { cwd: server.folder, variables: VARIABLES });
      return { outcome: result, userAgent: server.userAgent() };
    },
  );
  if (outcome.exitCode !== 0) throw renderError(source, outcome);
  const name = basename(source.chart);
  const { manifest = '', hooks = [], config = {}, chart } = printedIn(outcome.stdout, name);
  const text = [
    source.postRender?.(manifest) ?? manifest,
    ...hooks.map((hook) => `---\n# Source: ${hook.path}\n${hook.manifest}`),
  ].join('\n');
  const parse = (part: string) =>
    withNamespaces(objectsOfRelease(part, name), source.namespace, definitions);
  const other = await similar;
  const objects = other?.text === text ? other.objects : parse(text);
  const [, major, minor] = /^Helm\/v?(\d+)\.(\d+)/.exec(userAgent) ?? [];
  return {
    objects,
    text,
    templates: () =>
      templatesIn(text, (part) => withNamespaces(parse(part), source.namespace, objects)),
    usedTemplates: Array.from(text.matchAll(SOURCE), ([, path = '']) => path),
    values: config,
    chartVersion: chart?.metadata?.version,
    helmVersion: major === undefined ? undefined : [Number(major), Number(minor)],
  };
}

/** Relative, because Helm splits the path at colons. */
const RELEASES_FILE = 'releases.json';
const VARIABLES = {
  // With this driver Helm does not ask the server about each object, so it needs no CRDs.
  HELM_DRIVER: 'memory',
  HELM_MEMORY_DRIVER_DATA: RELEASES_FILE,
  // Pointing at a file disables the discovery cache. That cache would never be used again, and
  // writing and deleting it takes a tenth of the whole run.
  KUBECACHEDIR: RELEASES_FILE,
};
const SOURCE = /^# Source: [^/\n]+\/(.+)$/gm;

const recordOf = ({ release, namespace }: ChartSource, version: number) => ({
  name: release,
  namespace,
  version,
  info: { status: 'deployed' },
  chart: { metadata: { apiVersion: 'v2', name: release, version: '0.0.0' } },
});

function printedIn(stdout: string, name: string): Printed {
  try {
    return JSON.parse(stdout.slice(stdout.search(/^\{/m))) as Printed;
  } catch {
    throw inputError(`helm has printed no release for the chart ${name}`);
  }
}

function templatesIn(text: string, read: (part: string) => KubernetesObject[]) {
  const [, ...parts] = text.split(SOURCE);
  const templates = new Map<string, string>();
  for (let index = 0; index < parts.length; index += 2) {
    for (const object of read(parts[index + 1] ?? '')) {
      templates.set(identityOf(object), parts[index] ?? '');
    }
  }
  return templates;
}

export interface FolderCrd {
  readonly object: KubernetesObject;
  /**
   * The subchart's folder, such as `charts/db/`. It is empty for a subchart without templates,
   * because nothing shows whether that is enabled.
   */
  readonly subchart: string;
}

/** The CRDs in the `crds/` folders of a chart and its subcharts. */
export function crdsOf(chart: ChartFiles, prefix = ''): FolderCrd[] {
  const paths = [...chart.files.keys()];
  const subchart = paths.some((path) => path.startsWith('templates/')) ? prefix : '';
  const own = paths
    .filter((path) => /^crds\/.*\.(ya?ml|json)$/.test(path))
    .flatMap((path) => manifestsIn(chart.files.get(path)?.toString() ?? ''))
    .filter(({ kind }) => kind === 'CustomResourceDefinition');
  return [
    ...withNamespaces(own, '').map((object) => ({ object, subchart })),
    ...namedSubcharts(chart).flatMap(([name, one]) => crdsOf(one, `${prefix}charts/${name}/`)),
  ];
}

/**
 * Parses a file in `crds/`. A file that is not a manifest, such as a kustomization, is skipped,
 * because the chart's .helmignore usually excludes it.
 */
function manifestsIn(text: string): KubernetesObject[] {
  try {
    return objectsOf(text, 'crds');
  } catch {
    return [];
  }
}

/** Helm leaves out the CRDs of a subchart that is switched off. */
export const crdsInUse = (crds: readonly FolderCrd[], { usedTemplates }: RenderedRelease) =>
  crds
    .filter(({ subchart }) => !subchart || usedTemplates.some((path) => path.startsWith(subchart)))
    .map(({ object }) => object);
