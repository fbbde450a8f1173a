// Installs and upgrades the checked application: manifests through the API, a chart with helm.
import { join } from 'node:path';
import { keyOf, nameOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isAlreadyExists, StatusError } from '../api/meta/status-error.ts';
import { namespaces } from '../api/resources.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { KindFinder } from '../client/kind-finder.ts';
import { objectsOf } from '../client/manifest-objects.ts';
import { poll } from '../client/until-seen.ts';
import { runTool } from '../host/process/run-tool.ts';
import type { CheckedCluster } from './checked-cluster.ts';
import { changedImmutableFields, isAboutImmutableFields } from './immutable-fields.ts';

interface Tools {
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

/** Installs the application, or upgrades it if it exists. Returns the message if it is rejected. */
export type Installer = (cluster: CheckedCluster, tools: Tools) => Promise<string | undefined>;

/** An operator in the same manifests needs this long to serve its webhooks. */
const WEBHOOK_MS_MAX = 60_000;
const CRD_MS_MAX = 5000;

export function manifestInstaller(
  objects: readonly KubernetesObject[],
  namespace: string,
): Installer {
  const isFirst = ({ kind }: KubernetesObject) =>
    kind === 'Namespace' || kind === 'CustomResourceDefinition';
  const ordered = [...objects.filter(isFirst), ...objects.filter((object) => !isFirst(object))];
  return async ({ client }, { signal }) => {
    for (const name of new Set([namespace, ...objects.map(namespaceOf)])) {
      if (name === '') continue;
      await client
        .resource(namespaces)
        .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
        .catch(ignoring(isAlreadyExists));
    }
    for (const object of ordered) {
      const refusal = await apply(client, object, { namespace, signal });
      if (refusal === undefined) continue;
      const fields = isAboutImmutableFields(refusal)
        ? await changedImmutableFields(client, [object], namespace)
        : [];
      return [...fields, `${object.kind} ${keyOf(object)}: ${refusal}`].join('\n');
    }
    return undefined;
  };
}

async function apply(
  client: Client,
  object: KubernetesObject,
  { namespace, signal }: { namespace: string; signal: AbortSignal },
): Promise<string | undefined> {
  const find = () => new KindFinder(client).find(object);
  const { last: kind } = await poll(find, Boolean, { timeoutMs: CRD_MS_MAX, signal });
  if (!kind) return `the cluster does not serve this kind; install its operator with --setup`;
  const scope = kind.namespaced ? ['namespaces', namespaceOf(object) || namespace] : [];
  const path = [kind.root, ...[...scope, kind.name, nameOf(object)].map(encodeURIComponent)];
  const request = {
    method: 'PATCH',
    path: path.join('/'),
    query: { fieldManager: 'ordinal-check', force: 'true', fieldValidation: 'Strict' },
    contentType: 'application/apply-patch+yaml',
    body: object,
  } as const;
  const attempt = () =>
    client.transport.request(request).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof StatusError) return errorMessage(error);
        throw error;
      },
    );
  const isFinal = (refusal?: string) => !refusal?.includes('failed calling webhook');
  return (await poll(attempt, isFinal, { timeoutMs: WEBHOOK_MS_MAX, signal })).last;
}

export interface Chart {
  readonly chart: string;
  readonly release: string;
  readonly namespace: string;
  readonly values: readonly string[];
  readonly set: readonly string[];
}

export function chartInstaller({ chart, release, namespace, values, set }: Chart): Installer {
  const command = [
    'helm',
    'upgrade',
    '--install',
    '--create-namespace',
    `--namespace=${namespace}`,
    ...values.map((file) => `--values=${file}`),
    ...set.map((setting) => `--set=${setting}`),
    '--',
    release,
    chart,
  ];
  return async (cluster, { environment, signal }) => {
    const tools = { environment: toolEnvironment(cluster, environment), signal };
    const outcome = await runTool(command, tools);
    if (!outcome) throw notInstalled('--chart needs helm');
    if (outcome.exitCode === 0) return undefined;
    if (!isAboutImmutableFields(outcome.stderr)) return outcome.stderr;
    // helm also records the manifest of a revision that has failed.
    const failed = await runTool(
      ['helm', 'get', 'manifest', `--namespace=${namespace}`, '--', release],
      tools,
    );
    const objects = failed?.exitCode === 0 ? objectsOf(failed.stdout, chart) : [];
    const fields = await changedImmutableFields(cluster.client, objects, namespace);
    return [...fields, outcome.stderr].join('\n');
  };
}

export async function buildKustomization(folder: string, tools: Tools) {
  const outcome =
    (await runTool(['kustomize', 'build', '--', folder], tools)) ??
    (await runTool(['kubectl', 'kustomize', '--', folder], tools));
  if (!outcome) throw notInstalled('-k needs kustomize or kubectl');
  if (outcome.exitCode === 0) return objectsOf(outcome.stdout, folder);
  throw new OrdinalError('ORD_CHECK_INPUT', `kustomize cannot build ${folder}: ${outcome.stderr}`);
}

export function commandInstaller(command: string): Installer {
  return async (cluster, { environment, signal }) => {
    const tools = { environment: toolEnvironment(cluster, environment), signal };
    const outcome = await runTool(['sh', '-c', command], tools);
    if (!outcome) throw notInstalled('--setup needs sh');
    return outcome.exitCode === 0 ? undefined : `exit code ${outcome.exitCode} ${outcome.stderr}`;
  };
}

/** Without the variables that would lead helm, kubectl or ordinal to a cluster of the user. */
function toolEnvironment(cluster: CheckedCluster, own: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const leadsElsewhere = /^(HELM_(KUBE|NAMESPACE|DRIVER)|KUBERNETES_|ORDINAL_)/;
  return {
    ...Object.fromEntries(Object.entries(own).filter(([name]) => !leadsElsewhere.test(name))),
    KUBECONFIG: cluster.kubeconfigPath,
    KUBECACHEDIR: join(cluster.folder, 'kube-cache'),
    ORDINAL_DATA_DIR: join(cluster.folder, 'data'),
  };
}

function notInstalled(need: string): OrdinalError {
  return new OrdinalError('ORD_CHECK_INPUT', `${need}, which is not on the PATH`, {
    action: 'install it, or pass rendered manifests with -f',
  });
}
