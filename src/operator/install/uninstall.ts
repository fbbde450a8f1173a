// `ordinal uninstall`: removes the controller and the database operators. Sets, their pods and
// their PVCs are never touched.
import { defineResource } from '../../core/api/define-resource.ts';
import type { ClusterRole, CustomResourceDefinition } from '../../core/api/generated/types.ts';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../core/api/meta/helm-release.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { DATABASES_GROUP, OPERATOR_NAMES } from '../../core/api/ordinal/operator-names.ts';
import { customResourceDefinitions } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { builtinResources, clusterRoleBindings, leases } from '../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import { poll } from '../../core/client/poll.ts';
import { deleteProtection, PROTECTION_FINALIZER, PROTECTION_NAME } from './delete-protection.ts';
import { controllerObjects, databaseOperatorObjects, outlivesController } from './installation.ts';
import { CONTROLLER_NAME } from './set-controller.ts';

export interface UninstallOptions {
  readonly client: Client;
  readonly clock: Clock;
  /** The controller's namespace. Default: where it is installed. */
  readonly namespace?: string | undefined;
  /** Also removes the CRDs, provided that no objects of their kinds exist. */
  readonly crds: boolean;
  readonly timeoutMs: number;
  readonly onDeleted: (object: KubernetesObject) => void;
}

type Run = UninstallOptions & { readonly deadlineMs: number };

const POLL_MS = 200;
const NAMED_OBJECTS_MAX = 5;

/** Safe to repeat. Throws OrdinalError `ORD_UNINSTALL` and `ORD_TIMEOUT`, and StatusError. */
export async function uninstall(options: UninstallOptions): Promise<void> {
  const run = { ...options, deadlineMs: monotonicMs(options.clock) + options.timeoutMs };
  const installed = await findInstalled(run.client, await namespaceOf(run));
  const running = installed.filter((object) => !outlivesController(object));
  const definitions = installed.filter(isDefinition);
  assertNotManagedByHelm(running);
  if (run.crds) await assertUnused(run.client, definitions);

  // The pods stop first, while they still have the permissions to finish what they do.
  const isDeployment = ({ kind }: KubernetesObject) => kind === 'Deployment';
  // Cluster-scoped objects are removed last, because a repeated run recognises the installation by
  // them.
  const isClusterWide = ({ metadata }: KubernetesObject) => metadata.namespace === undefined;
  await removeAll(run, running.filter(isDeployment));
  await removeAll(
    run,
    running.filter((object) => !isDeployment(object) && !isClusterWide(object)),
  );
  await removeAll(run, running.filter(isClusterWide).toReversed());
  if (!run.crds) return;
  await assertUnused(run.client, definitions);
  await removeProtection(run);
  await removeAll(run, installed.filter(outlivesController));
}

async function namespaceOf({ client, namespace }: Run): Promise<string> {
  const binding = await client
    .resource(clusterRoleBindings)
    .get({ name: CONTROLLER_NAME })
    .catch(ignoring(isNotFound));
  const found = binding?.subjects?.find(({ name }) => name === CONTROLLER_NAME)?.namespace;
  if (found === undefined) return namespace ?? 'ordinal-system';
  if (namespace === undefined || namespace === found) return found;
  const message = `the controller is installed in namespace ${found}, not in ${namespace}`;
  throw new OrdinalError('ORD_UNINSTALL', message, { action: 'omit --namespace' });
}

/** Returns every object in the cluster that an installation with all options would have created. */
async function findInstalled(client: Client, namespace: string): Promise<KubernetesObject[]> {
  const place = { image: '', namespace };
  const installed = await readAll(client, controllerObjects(['ordinalset'], place));
  for (const name of OPERATOR_NAMES) {
    const found = await readAll(client, databaseOperatorObjects(name, place));
    // A third-party operator may have the same name, such as mongodb-operator.
    const isOurs = found.some((object) => !outlivesController(object) && grantsDatabases(object));
    installed.push(...(isOurs ? found : found.filter(outlivesController)));
  }
  return installed;
}

/** Reads the objects, and the Leases of the Deployments among them. */
async function readAll(client: Client, objects: KubernetesObject[]): Promise<KubernetesObject[]> {
  const leaseOf = ({ metadata }: KubernetesObject) => ({ kind: leases.kind, metadata });
  const held = objects.filter(({ kind }) => kind === 'Deployment').map(leaseOf);
  const found = await Promise.all([...objects, ...held].map((object) => read(client, object)));
  return found.filter((object) => object !== undefined);
}

function grantsDatabases(object: KubernetesObject): boolean {
  const { rules } = object as ClusterRole;
  return rules?.some(({ apiGroups }) => apiGroups?.includes(DATABASES_GROUP)) === true;
}

function assertNotManagedByHelm(objects: readonly KubernetesObject[]): void {
  for (const { metadata } of objects) {
    const release = metadata.annotations?.[HELM_RELEASE_NAME];
    if (release === undefined) continue;
    const namespace = metadata.annotations?.[HELM_RELEASE_NAMESPACE] ?? 'NAMESPACE';
    throw new OrdinalError('ORD_UNINSTALL', `the Helm release ${release} manages the controller`, {
      action: `run ${quotedCommand('helm', 'uninstall', release, '--namespace', namespace)}, which keeps CRDs and sets`,
    });
  }
}

async function assertUnused(client: Client, definitions: readonly CustomResourceDefinition[]) {
  const names: string[] = [];
  for (const { spec } of definitions) {
    const { kind, plural } = spec.names;
    const version = spec.versions.find(({ storage }) => storage)?.name ?? '';
    const resource = defineResource({ group: spec.group, version, kind, plural });
    const { items } = await client.resource(resource).list({ limit: NAMED_OBJECTS_MAX });
    names.push(...items.map((item) => `${kind} ${keyOf(item)}`));
  }
  if (names.length === 0) return;
  throw new OrdinalError('ORD_UNINSTALL', `the CRDs are still used by ${names.join(', ')}`, {
    action: 'omit --crds, or delete these objects first',
  });
}

async function removeProtection(run: Run): Promise<void> {
  for (const object of deleteProtection().toReversed()) {
    const stored = await read(run.client, object);
    if (!stored) continue;
    const { resourceVersion, finalizers = [] } = stored.metadata;
    const others = finalizers.filter((finalizer) => finalizer !== PROTECTION_FINALIZER);
    const body = { metadata: { resourceVersion, finalizers: others } };
    await apiOf(run.client, stored).patch(placeOf(stored), { type: 'merge', body });
    await removeAll(run, [stored]);
  }
}

async function removeAll(run: Run, objects: readonly KubernetesObject[]): Promise<void> {
  // The API server keeps enforcing an admission policy for a moment after the policy is deleted.
  const isStillProtected = (error: unknown) =>
    isForbidden(error) && String(error).includes(PROTECTION_NAME);
  for (const object of objects) {
    const propagationPolicy = object.kind === 'Deployment' ? 'Foreground' : 'Background';
    const api = apiOf(run.client, object);
    const request = () =>
      api.delete(placeOf(object), { propagationPolicy }).catch(ignoring(isNotFound));
    await untilDeleted(run, object, () => request().then(() => true, ignoring(isStillProtected)));
  }
  for (const object of objects) {
    await untilDeleted(run, object, async () => !(await read(run.client, object)));
    run.onDeleted(object);
  }
}

async function untilDeleted(
  { clock, deadlineMs, timeoutMs }: Run,
  object: KubernetesObject,
  step: () => Promise<boolean | undefined>,
): Promise<void> {
  const polling = { clock, timeoutMs: deadlineMs - monotonicMs(clock), intervalMs: POLL_MS };
  if (!(await poll(step, Boolean, polling)).timedOut) return;
  const awaited = `the deletion of ${object.kind} ${keyOf(object)}`;
  const message = `timed out after ${timeoutMs / 1000}s waiting for ${awaited}`;
  throw new OrdinalError('ORD_TIMEOUT', message, { action: 'run the command again' });
}

type Named = Pick<KubernetesObject, 'metadata'> & { readonly kind: string };

function read(client: Client, object: Named): Promise<KubernetesObject | undefined> {
  return apiOf(client, object).get(placeOf(object)).catch(ignoring(isNotFound));
}

function apiOf(client: Client, { kind }: Named) {
  const resource = builtinResources.find((definition) => definition.kind === kind);
  return client.resource(assertDefined<ResourceDefinition>(resource, `the resource of ${kind}`));
}

function placeOf(object: Named) {
  const { namespace } = object.metadata;
  return { name: nameOf(object), ...(namespace !== undefined && { namespace }) };
}

function isDefinition(object: KubernetesObject): object is CustomResourceDefinition {
  return object.kind === customResourceDefinitions.kind;
}
