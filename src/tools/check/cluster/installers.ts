// Installs, upgrades and uninstalls the checked application: manifests through the API, and a chart
// with helm or as Argo CD does.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { runTool } from '../../../core/shell/run-tool.ts';
import {
  notInstalled,
  type ApplicationSource,
  type ChartSource,
  type ManifestSource,
  type ProcessContext,
} from '../../lint/render/application-source.ts';
import { renderSource } from '../../lint/render/render-source.ts';
import { chartArguments } from '../../lint/render/run-helm.ts';
import type { CheckedCluster } from '../checked-cluster.ts';
import { applyObjects, deleteObjects, isNamespaceOrCrd } from './apply-objects.ts';
import { changedImmutableFields, isAboutImmutableFields } from './immutable-fields.ts';
import { runShell, processContextForCluster } from './user-commands.ts';

/** `timeoutMs` limits each hook of a chart. Helm's default is five minutes. */
type TimedTools = ProcessContext & { readonly timeoutMs?: number | undefined };

/**
 * A step that changes the cluster, such as an installation. Returns the error message if the change
 * is rejected.
 */
export type ClusterSetupStep = (
  cluster: CheckedCluster,
  tools: TimedTools,
) => Promise<string | undefined>;

export interface Installer {
  /** Installs the application, or upgrades it if it is already installed. */
  readonly install: ClusterSetupStep;
  readonly uninstall: ClusterSetupStep;
}

export const commandPreparation =
  (command: string): ClusterSetupStep =>
  (cluster, tools) =>
    runShell(command, processContextForCluster(cluster, tools));

export function installerOf(source: ApplicationSource, previous?: ApplicationSource): Installer {
  return source.kind === 'chart' ? chartInstaller(source) : manifestInstaller(source, previous);
}

const identityOf = (object: KubernetesObject) => `${object.kind}/${keyOf(object)}`;

function manifestInstaller(
  { objects, namespace }: ManifestSource,
  previous?: ApplicationSource,
): Installer {
  const kept = new Set(objects.map(identityOf));
  const old = previous?.kind === 'manifests' ? previous.objects : [];
  // Argo CD, Flux and Helm remove what a new version no longer has.
  const pruned = old.filter((object) => !kept.has(identityOf(object)) && !isNamespaceOrCrd(object));
  return {
    async install(cluster, { signal }) {
      const place = { namespace: cluster.namespace ?? namespace, signal };
      const refusal = await applyObjects(cluster, objects, place);
      if (refusal === undefined) await deleteObjects(cluster.client, pruned, place.namespace);
      return refusal;
    },
    async uninstall(cluster) {
      // PVCs are skipped, as they would be by a user who wants to keep the data.
      const removed = objects.filter(
        (object) => !isNamespaceOrCrd(object) && !object.kind.startsWith('PersistentVolume'),
      );
      await deleteObjects(cluster.client, removed, cluster.namespace ?? namespace);
      return undefined;
    },
  };
}

async function helm(args: readonly string[], cluster: CheckedCluster, tools: ProcessContext) {
  const outcome = await runTool(['helm', ...args], processContextForCluster(cluster, tools));
  if (!outcome) throw notInstalled('--chart needs helm');
  return outcome;
}

const hookLimit = ({ timeoutMs }: TimedTools) =>
  timeoutMs === undefined ? [] : [`--timeout=${timeoutMs}ms`];

const placed = (source: ChartSource, { namespace = source.namespace }: CheckedCluster) => ({
  ...source,
  namespace,
});

function chartInstaller(source: ChartSource): Installer {
  const release = (cluster: CheckedCluster) => [
    `--namespace=${placed(source, cluster).namespace}`,
    '--',
    source.release,
  ];
  return {
    async install(cluster, tools) {
      const own = placed(source, cluster);
      const create = cluster.namespace === undefined ? ['--create-namespace'] : [];
      const outcome = await helm(
        // Without any values, helm would reuse those of the previous version.
        [
          'upgrade',
          '--install',
          '--reset-values',
          ...create,
          ...hookLimit(tools),
          ...chartArguments(own),
        ],
        cluster,
        tools,
      );
      if (outcome.exitCode === 0) return undefined;
      if (!isAboutImmutableFields(outcome.stderr)) return outcome.stderr;
      // helm also records the manifest of a revision that has failed.
      const failed = await helm(['get', 'manifest', ...release(cluster)], cluster, tools);
      const objects = failed.exitCode === 0 ? objectsOf(failed.stdout, source.chart) : [];
      const fields = await changedImmutableFields(cluster.client, objects, own.namespace);
      return [...fields, outcome.stderr].join('\n');
    },
    async uninstall(cluster, tools) {
      const { exitCode, stderr } = await helm(
        ['uninstall', ...hookLimit(tools), ...release(cluster)],
        cluster,
        tools,
      );
      return exitCode === 0 ? undefined : stderr;
    },
  };
}

/** Each installation renders the chart again and without a cluster, so `lookup` finds nothing. */
export function renderingInstaller(source: ChartSource): Installer {
  const render = async (cluster: CheckedCluster, tools: ProcessContext) => {
    const own = placed(source, cluster);
    const isSynced = (object: KubernetesObject) =>
      hookEventsOf(object).length === 0 ||
      hookEventsOf(object).some((event) => /-(install|upgrade)$/.test(event));
    const objects = (await renderSource(own, tools)).filter(
      (object) => nameOf(object) && isSynced(object),
    );
    return { kind: 'manifests', objects, namespace: own.namespace } as const;
  };
  return {
    async install(cluster, tools) {
      const rendered = await render(cluster, tools);
      // Each sync runs the hooks again.
      const hooks = rendered.objects.filter(
        (object) => hookEventsOf(object).length > 0 && object.kind === 'Job',
      );
      await deleteObjects(cluster.client, hooks, rendered.namespace);
      return await manifestInstaller(rendered).install(cluster, tools);
    },
    uninstall: async (cluster, tools) =>
      await manifestInstaller(await render(cluster, tools)).uninstall(cluster, tools),
  };
}
