// Creates the objects that the set needs in the target cluster. Existing objects are not changed,
// except for the records of its Helm release.
import { isReleaseRecordOf } from '../../core/api/meta/helm-release.ts';
import { semanticEqual } from '../../core/api/meta/json-equal.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isInvalid,
} from '../../core/api/meta/status-error.ts';
import { serviceExports } from '../../core/api/multicluster/service-resources.ts';
import type { ReleaseMove } from '../../core/api/ordinal/move-record.ts';
import { namespaces } from '../../core/api/resources.ts';
import { fieldOwners, withFieldOwners } from '../backup/format/field-owners.ts';
import { readSetObjects } from '../backup/objects/read-objects.ts';
import { withoutNodePorts } from '../backup/objects/renamed-objects.ts';
import { withoutClusterFields } from '../backup/objects/stored-objects.ts';
import { restoreSteps } from '../backup/restore/creation/restore-order.ts';
import { objectCreator } from '../backup/restore/objects/create-objects.ts';
import { isInstalledAtTarget, lastHelmRevisionOf, updateHelmHistory } from './helm-history.ts';
import type { PreMoveState } from './plan/pre-move-state.ts';
import type { MoveCluster } from './site.ts';
import type { MoveEndpoints } from './survey.ts';

type Warn = (message: string) => void;

export const portableObjectsOf = (objects: readonly KubernetesObject[]) =>
  withFieldOwners(objects.map(withoutClusterFields), fieldOwners(objects));

export async function createTargetObjects(
  route: MoveEndpoints & { readonly release?: ReleaseMove | undefined },
  survey: PreMoveState,
  warn: Warn,
): Promise<void> {
  const { to, name, release } = route;
  await createNamespace(to, name.namespace);
  const present = await readSetObjects(to.client, name);
  const isRelease = isReleaseRecordOf(survey.source.set);
  const records = survey.objects.filter(isRelease);
  const recordsThere = present.filter(isRelease);
  const isInstalled = release?.isInstalledAtTarget ?? isInstalledAtTarget(survey, recordsThere);
  const isAhead = lastHelmRevisionOf(recordsThere) > lastHelmRevisionOf(records);
  // Of several sets, only the first brings the history.
  const follows = release !== undefined && release.sets[0]?.name !== name.name;
  const keepsHistory = isInstalled || isAhead || follows;
  if (isAhead && records.length > 0)
    warn(`the Helm release has later revisions in ${to.name}, so its history there is kept`);
  const objects = survey.objects.filter((object) => !(isRelease(object) && keepsHistory));
  await createMissingObjects(to, objects, { present, warn });
  if (!keepsHistory) await updateHelmHistory(to, records, recordsThere);
  await exportService(route, survey, warn);
}

export async function createNamespace({ client }: MoveCluster, name: string): Promise<void> {
  await client
    .resource(namespaces)
    .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    // A user who may not create namespaces may still use this one.
    .catch(ignoring((error) => isAlreadyExists(error) || isForbidden(error)));
}

/** `present` are objects that the target is known to have. */
export async function createMissingObjects(
  to: MoveCluster,
  objects: readonly KubernetesObject[],
  { present, warn }: { present: readonly KubernetesObject[]; warn: Warn },
): Promise<void> {
  const maker = objectCreator(to.client);
  const { before, after } = restoreSteps(portableObjectsOf(objects));
  for (const object of [...before, ...after]) {
    const words = `${object.kind} ${nameOf(object)}`;
    const differs = `${words} differs in ${to.name}, and was left as it is there`;
    const same = present.find(
      (other) => other.kind === object.kind && nameOf(other) === nameOf(object),
    );
    // The default ServiceAccount always exists, and gets the pull secrets added.
    if (same && words !== 'ServiceAccount default') {
      // The survey has compared the Secrets and ConfigMaps.
      if (!isConfig(object) && differ(same, object)) warn(differs);
      continue;
    }
    await maker.make([object]).catch(async (error: unknown) => {
      const { cause } = error as Error;
      if (object.kind !== 'Service' || !isInvalid(cause)) throw cause ?? error;
      await maker.make([withoutNodePorts(object)]);
      warn(`${words} has other node ports in ${to.name}`);
    });
    if (maker.differing.has(object) && !same && !isConfig(object)) warn(differs);
  }
}

const isConfig = ({ kind }: KubernetesObject) => kind === 'Secret' || kind === 'ConfigMap';

function differ(one: KubernetesObject, other: KubernetesObject): boolean {
  const essence = (object: KubernetesObject) => {
    const { metadata: _, ...rest } = withoutNodePorts(withoutClusterFields(object));
    return rest;
  };
  return !semanticEqual(essence(one), essence(other));
}

/** Exports the Service, so that the DNS names of members on either side resolve on both. */
async function exportService({ from, to, name }: MoveEndpoints, survey: PreMoveState, warn: Warn) {
  const service = survey.source.set.spec?.serviceName;
  const isIt = (object: KubernetesObject) =>
    object.kind === 'Service' && nameOf(object) === service;
  if (!survey.canExport || !service || !survey.objects.some(isIt)) return;
  const type = { apiVersion: 'multicluster.x-k8s.io/v1alpha1', kind: 'ServiceExport' };
  const object = { ...type, metadata: { namespace: name.namespace, name: service } };
  for (const site of [from, to]) {
    try {
      await site.client.resource(serviceExports).create(object);
    } catch (error) {
      if (isForbidden(error))
        warn(`you may not create the ServiceExport ${service} in ${site.name}`);
      else if (!isAlreadyExists(error)) throw error;
    }
  }
}
