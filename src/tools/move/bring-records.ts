// Brings the records in which an application such as Patroni notes its leader. They change until
// the members stop, and keep one that lags from being promoted, so they follow the last copy.
import { matches, selectorFromMap } from '../../core/api/meta/labels.ts';
import {
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFound,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { membersOf, otherSide, type MoveSide } from '../../core/api/ordinal/move-record.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, endpoints } from '../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { listPods } from '../../core/client/list-pods.ts';
import { stepsFor } from '../databases/databases.ts';
import { isCoordinationRecord } from '../members/plan/coordination-record.ts';
import type { MoveView, Transfer } from './plan/view.ts';
import { assertSetUnchanged, visible, type MoveCluster } from './site.ts';

const KINDS: readonly ResourceDefinition[] = [configMaps, endpoints];

const apiOf = ({ client }: MoveCluster, { kind }: KubernetesObject) =>
  client.resource(KINDS.find((one) => one.kind === kind)!);

const readCandidates = async (site: MoveCluster, set: AnySet) =>
  (await Promise.all(KINDS.map((kind) => visible(site, kind, namespaceOf(set))))).flatMap(
    (list) => list ?? [],
  );

const recordsAmong = (set: AnySet, candidates: readonly KubernetesObject[]) => [
  ...new Set([
    ...candidates.filter((object) => isCoordinationRecord(object, [set])),
    ...stepsFor('records').flatMap(({ among }) => among(set, candidates)),
  ]),
];

export const readRecords = async (site: MoveCluster, set: AnySet) =>
  recordsAmong(set, await readCandidates(site, set));

/** Without the addresses of Endpoints, which are those of the pods that have stopped. */
function portable({ apiVersion, kind, metadata }: KubernetesObject): KubernetesObject {
  const { name, namespace, labels, annotations } = metadata;
  return { apiVersion, kind, metadata: { name, namespace, labels, annotations } };
}

/** Throws OrdinalError `ORD_MOVE_REFUSED` if the user may not create the records there. */
export async function checkRecords(to: MoveCluster, records: readonly KubernetesObject[]) {
  for (const record of records) {
    await apiOf(to, record)
      .create(portable(record), { dryRun: true })
      .catch(ignoring((error) => isAlreadyExists(error) || isNotFound(error)))
      .catch((cause: unknown) => {
        if (!isForbidden(cause)) throw cause;
        const message = `${record.kind} ${nameOf(record)} records which member may lead, and cannot be brought to ${to.name}: ${errorMessage(cause)}`;
        const action = `get the permission to create, update and delete that kind there`;
        throw new OrdinalError('ORD_MOVE_REFUSED', message, { action, cause });
      });
  }
}

/** Call it after the last copy, and before the members may start. */
export async function bringRecords(
  sites: Readonly<Record<MoveSide, MoveCluster>>,
  { home, record }: MoveView,
  { from, ordinals }: Transfer,
): Promise<void> {
  // Members that move one by one elect a leader while some of them run.
  if (ordinals.length < membersOf(record).length) return;
  const records = await readRecords(sites[from], home.set);
  if (records.length === 0) return;
  const to = sites[otherSide(from)];
  const present = await readCandidates(to, home.set);
  // Another set of the same database may have started there, and keeps the records up to date.
  const running = (await listPods(to.client, namespaceOf(home.set))).filter(
    ({ spec, metadata }) => spec?.nodeName && !metadata.deletionTimestamp,
  );
  const isInUse = ({ metadata: { labels = {} } }: KubernetesObject) =>
    Object.keys(labels).length > 0 &&
    running.some(({ metadata }) => matches(selectorFromMap(labels), metadata.labels));
  if (records.some(isInUse)) return;
  // With the versions that were just read, a superseded command cannot overwrite later records.
  await assertSetUnchanged(sites.home, home.set);
  const isSame = (one: KubernetesObject) => (other: KubernetesObject) =>
    one.kind === other.kind && nameOf(one) === nameOf(other);
  for (const old of recordsAmong(home.set, present).filter((one) => !records.some(isSame(one)))) {
    const preconditions = { uid: uidOf(old), resourceVersion: old.metadata.resourceVersion };
    await apiOf(to, old).delete(namespacedName(old), { preconditions }).catch(ignoring(isNotFound));
  }
  for (const wanted of records.map(portable)) {
    const resourceVersion = present.find(isSame(wanted))?.metadata.resourceVersion;
    const api = apiOf(to, wanted);
    if (resourceVersion === undefined) await api.create(wanted);
    else await api.update({ ...wanted, metadata: { ...wanted.metadata, resourceVersion } });
  }
}
