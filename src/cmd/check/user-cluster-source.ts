// `ordinal check --context`: each run gets a new namespace on the user's cluster.
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { isJsonObject, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { namespaces } from '../../core/api/resources.ts';
import { foregroundClock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { commandOf } from '../../core/base/pure/command.ts';
import { nameSuffix, systemRandom } from '../../core/base/random.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import { poll } from '../../core/client/poll.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { readYamlMapping } from '../../core/user-files/user-file.ts';
import { deleteNamespace } from '../../core/volume-guard/guard.ts';
import type { CheckedCluster, ClusterSource } from '../../tools/check/checked-cluster.ts';
import { deleteObjects, pathOf } from '../../tools/check/cluster/apply-objects.ts';
import { kindAndNameOf } from '../../tools/check/plan/subject.ts';
import {
  inputError,
  type ApplicationSource,
  type ProcessContextWithFolder,
} from '../../tools/lint/render/application-source.ts';
import { renderSource } from '../../tools/lint/render/render-source.ts';
import { announceChange } from '../chosen-cluster.ts';
import { warn } from '../until-interrupted.ts';
import type { CheckFlags } from './check-flags.ts';

const DELETION_MS_MAX = 300_000;
const KUBECONFIG_MIB_MAX = 16;

export async function userClusterSource(
  flags: CheckFlags & { readonly context: string },
  versions: readonly ApplicationSource[],
  tools: ProcessContextWithFolder,
): Promise<ClusterSource> {
  const { context, kubeconfig } = flags;
  const other = (['setup', 'namespace', 'nodes', 'in', 'baseImage'] as const).find(
    (name) => flags[name] !== undefined,
  );
  if (other) {
    const flag = other.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`);
    throw inputError(
      `--${flag} cannot be used with --context, which only creates a namespace of its own`,
    );
  }
  const { client, connection } = openCluster({ context, ...(kubeconfig && { kubeconfig }) });
  announceChange('checking the application', { connection });
  const start = async (): Promise<CheckedCluster> => {
    const namespace = `ordinal-check-${nameSuffix(systemRandom)}`;
    const rendered = await Promise.all(
      versions.map((source) => renderSource({ ...source, namespace }, tools)),
    );
    const shared = await clusterScoped(client, rendered.flat(), { ...flags, namespace });
    const folder = mkdtempSync(join(tools.folder, 'namespace-'));
    const kubeconfigPath = kubeconfigFor(namespace, flags, { ...tools, folder });
    tools.signal.throwIfAborted();
    const labels = { 'app.kubernetes.io/managed-by': 'ordinal-check' };
    await client
      .resource(namespaces)
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } });
    const removal = commandWriter({ kubeconfig, context }).command(
      commandOf('kubectl', 'delete', 'namespace', namespace),
    );
    return {
      client,
      connection,
      namespace,
      folder,
      kubeconfigPath,
      keep: async () => `The namespace ${namespace} still exists. To delete it:\n  ${removal}`,
      stop: () =>
        remove(client, namespace, shared).catch((error: unknown) =>
          warn(
            `the namespace ${namespace} is left, because ${errorMessage(error)}; run: ${removal}`,
          ),
        ),
    };
  };
  return { start };
}

/**
 * Returns the application's cluster-scoped objects. Throws if an object names another namespace, or
 * if a cluster-scoped object already exists or is not permitted by --allow-cluster-scoped.
 */
async function clusterScoped(
  client: Client,
  objects: readonly KubernetesObject[],
  { namespace, allowClusterScoped, app }: CheckFlags & { readonly namespace: string },
): Promise<KubernetesObject[]> {
  const kinds = new KindFinder(client);
  const shared: KubernetesObject[] = [];
  for (const object of objects) {
    const isNamespaced = (await kinds.find(object))?.namespaced ?? namespaceOf(object) !== '';
    if (!isNamespaced) shared.push(object);
    else if (namespaceOf(object) !== namespace) {
      const message = `${kindAndNameOf(object)} names the namespace ${namespaceOf(object)}, and --context touches only its own`;
      // The object is not moved to the test namespace, because rendered manifests may refer to
      // their real namespace.
      throw inputError(message, app ? 'leave out --context' : 'remove metadata.namespace');
    }
  }
  if (shared.length > 0 && !allowClusterScoped) {
    const message = `the application has cluster-scoped objects: ${[...new Set(shared.map(kindAndNameOf))].join(', ')}`;
    throw inputError(
      message,
      'leave them out, or let the check create and delete them with --allow-cluster-scoped',
    );
  }
  for (const object of shared) {
    const path = await pathOf(client, object, namespace);
    const existing =
      path && (await client.transport.request({ method: 'GET', path }).catch(ignoring(isNotFound)));
    if (existing)
      throw inputError(
        `${kindAndNameOf(object)} exists in the cluster, and the check would change and delete it`,
        'leave it out',
      );
  }
  return shared;
}

async function remove(
  client: Client,
  name: string,
  shared: readonly KubernetesObject[],
): Promise<void> {
  const api = client.resource(namespaces);
  await deleteNamespace(client, name, { is: 'own-copy', of: 'the check' });
  const look = () => api.get({ name }).catch(ignoring(isNotFound));
  const { timedOut } = await poll(look, (found) => !found, {
    clock: foregroundClock,
    timeoutMs: DELETION_MS_MAX,
  });
  await deleteObjects(client, shared, name);
  if (timedOut) throw new Error('its deletion did not finish');
}

/**
 * The value of KUBECONFIG for helm and the user's commands. Its first file selects the context and
 * the namespace, so that the user's current context is never used.
 */
function kubeconfigFor(
  namespace: string,
  { context, kubeconfig }: CheckFlags,
  { environment, folder }: ProcessContextWithFolder,
): string {
  const listed = kubeconfig ?? (environment['KUBECONFIG'] || join(homedir(), '.kube', 'config'));
  const files = listed
    .split(delimiter)
    .filter((path) => path !== '' && existsSync(path))
    .map((path) => resolve(path));
  const entry = files
    .flatMap(
      (path) =>
        readYamlMapping({ path, name: path, mibMax: KUBECONFIG_MIB_MAX, code: 'ORD_CHECK_INPUT' })[
          'contexts'
        ] ?? [],
    )
    .filter(isJsonObject)
    .find(({ name }) => name === context)?.['context'];
  if (!isJsonObject(entry)) throw inputError(`${listed} has no context named ${context}`);
  const contexts = [{ name: namespace, context: { ...entry, namespace } }];
  const file = join(folder, 'kubeconfig');
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'v1', kind: 'Config', 'current-context': namespace, contexts }),
    { mode: 0o600 },
  );
  return [file, ...files].join(delimiter);
}
