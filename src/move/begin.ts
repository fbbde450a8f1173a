// Before the first member moves: the target gets what the set needs, and the set without members.
// Each part may be done again; the record, written last, says that the move has begun.
import { semanticEqual } from '../api/meta/json-equal.ts';
import { isTerminating, nameOf, uidOf, type KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isAlreadyExists, isForbidden, isInvalid } from '../api/meta/status-error.ts';
import { serviceExports } from '../api/multicluster/service-resources.ts';
import type { AnySet } from '../api/ordinal/any-set.ts';
import { namespaces } from '../api/resources.ts';
import { fieldOwners, withFieldOwners } from '../backup/field-owners.ts';
import { portable } from '../backup/kept-objects.ts';
import { objectMaker } from '../backup/make-objects.ts';
import { readObjects } from '../backup/read-objects.ts';
import { withoutNodePorts } from '../backup/renamed-objects.ts';
import { restoreSteps } from '../backup/restore-order.ts';
import { OrdinalError } from '../base/errors.ts';
import { copyOrderOf } from './copy-order.ts';
import type { Hands } from './hands.ts';
import { emptyTwin } from './plan/new-objects.ts';
import { obstaclesOf, remarksOn, sharedClaims } from './plan/obstacles.ts';
import type { Survey, Wishes } from './plan/obstacles.ts';
import { annotationOf, heldFieldsOf, isOutdated, isStandIn, membersOf } from './plan/record.ts';
import { MOVE, MOVER, STANDS_FOR, type MoveRecord } from './plan/record.ts';
import { hasShape, patchTo, shapeOf } from './plan/shape.ts';
import { changeSet, placeOf, readSet, setsAt } from './site.ts';
import { surveyOf, type Route } from './survey.ts';

export interface Beginning extends Wishes {
  readonly hands: Hands;
  readonly mover: string;
  readonly warn: (message: string) => void;
}

/** Throws OrdinalError `ORD_MOVE_REFUSED` for the first obstacle. */
export function refuseObstacles(survey: Survey, wishes: Wishes): void {
  const [obstacle] = obstaclesOf(survey, wishes);
  if (obstacle) throw new OrdinalError('ORD_MOVE_REFUSED', obstacle.message, obstacle);
}

/** Throws with the server's reason if either cluster would refuse a pod of the move. */
export async function checkAdmission(route: Route, survey: Survey, hands: Hands): Promise<void> {
  const { source, target } = survey;
  const record = { own: heldFieldsOf(source.set), shared: sharedClaims(survey) };
  // The user may have prepared a set with another template there.
  const isPrepared = target.set && !isOutdated(target.set, source.set);
  const to = { site: route.to, set: (isPrepared && target.set) || source.set };
  const from = { ...source, site: route.from };
  for (const ordinal of membersOf(record)) {
    await hands.checkAdmission(copyOrderOf({ from, to, record }, ordinal));
  }
}

/** False: an old set at the target has to be gone first. */
export async function begin(route: Route, set: AnySet, options: Beginning): Promise<boolean> {
  const { from, to, name } = route;
  const survey = await surveyOf(route, set);
  refuseObstacles(survey, options);
  await checkAdmission(route, survey, options.hands);
  const there = survey.target.set;
  if (there && (isTerminating(there) || isOutdated(there, set))) {
    // Much of a StatefulSet can't be changed.
    const preconditions = { uid: uidOf(there), resourceVersion: there.metadata.resourceVersion };
    await setsAt(to, name).delete(placeOf(name), { preconditions, propagationPolicy: 'Orphan' });
    return false;
  }
  for (const remark of remarksOn(survey, options)) options.warn(remark);
  await bringObjects(route, survey, options.warn);
  const away = await makeTwin(route, survey, options);
  const record: MoveRecord = {
    to: to.name,
    awayUid: uidOf(away),
    own: heldFieldsOf(set),
    atHome: set.spec?.replicas ?? 1,
    shared: sharedClaims(survey),
    isAtOnce: options.isAtOnce === true,
  };
  // Its status may well have changed meanwhile; all else has to be looked at again.
  const now = await readSet(from, name);
  const isSame = (one: AnySet) =>
    uidOf(one) === uidOf(set) &&
    one.metadata.generation === set.metadata.generation &&
    semanticEqual(one.metadata.annotations, set.metadata.annotations);
  const annotations = { [MOVE]: JSON.stringify(record), [MOVER]: options.mover };
  await changeSet(from, now && isSame(now) ? now : set, { annotations });
  return true;
}

const portableOf = (objects: readonly KubernetesObject[]) =>
  withFieldOwners(objects.map(portable), fieldOwners(objects));

async function bringObjects(route: Route, survey: Survey, warn: Beginning['warn']): Promise<void> {
  const { to, name } = route;
  const { namespace } = name;
  await to.client
    .resource(namespaces)
    .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    // Who may not make one may still use it.
    .catch(ignoring((error) => isAlreadyExists(error) || isForbidden(error)));
  const present = await readObjects(to.client, name);
  const maker = objectMaker(to.client);
  for (const object of restoreSteps(portableOf(survey.objects)).before) {
    const words = `${object.kind} ${nameOf(object)}`;
    const same = present.find((one) => one.kind === object.kind && nameOf(one) === nameOf(object));
    // The account `default` exists everywhere, and gets the pull secrets that it lacks.
    const isExtended = words === 'ServiceAccount default';
    if (same && !isExtended && differ(same, object))
      warn(`${to.name} has another ${words}, which stays as it is`);
    if (same && !isExtended) continue;
    await maker.make([object]).catch(async (error: unknown) => {
      const { cause } = error as Error;
      if (object.kind !== 'Service' || !isInvalid(cause)) throw cause ?? error;
      await maker.make([withoutNodePorts(object)]);
      warn(`${words} has other node ports at ${to.name}`);
    });
  }
  await exportService(route, survey);
}

function differ(one: KubernetesObject, other: KubernetesObject): boolean {
  const essence = (object: KubernetesObject) => {
    const { metadata: _, ...rest } = withoutNodePorts(portable(object));
    return rest;
  };
  return !semanticEqual(essence(one), essence(other));
}

/** So members on either side have their names on both. */
async function exportService({ from, to, name }: Route, survey: Survey): Promise<void> {
  const service = survey.source.set.spec?.serviceName;
  const isIt = (object: KubernetesObject) =>
    object.kind === 'Service' && nameOf(object) === service;
  if (!survey.canExport || !service || !survey.objects.some(isIt)) return;
  const type = { apiVersion: 'multicluster.x-k8s.io/v1alpha1', kind: 'ServiceExport' };
  const object = { ...type, metadata: { namespace: name.namespace, name: service } };
  for (const { client } of [from, to]) {
    await client.resource(serviceExports).create(object).catch(ignoring(isAlreadyExists));
  }
}

async function makeTwin({ to, name }: Route, survey: Survey, wishes: Wishes): Promise<AnySet> {
  const { set } = survey.source;
  const shape = shapeOf(set.kind, heldFieldsOf(set), []);
  let twin = survey.target.set;
  if (twin) {
    const mark = isStandIn(twin, set) ? annotationOf(twin, STANDS_FOR)! : uidOf(set);
    const annotations = { [STANDS_FOR]: mark };
    twin = await changeSet(to, twin, { annotations, spec: patchTo(twin, shape) });
  } else {
    const classes = { known: survey.target.classes, chosen: wishes.storageClass };
    const [plain] = portableOf([set]) as [AnySet];
    const { metadata: all, ...rest } = emptyTwin(set, plain, classes);
    const { uid: _uid, ownerReferences: _owners, managedFields, ...metadata } = all;
    twin = await setsAt(to, name).create({ ...rest, metadata });
    // A list that comes with a new object is not taken as it is.
    const body = { metadata: { managedFields } };
    if (managedFields) await setsAt(to, name).patch(placeOf(name), { type: 'merge', body });
  }
  if (isStandIn(twin, set) && hasShape(twin, shape)) return twin;
  throw new OrdinalError('ORD_MOVE_REFUSED', `${to.name} does not keep ${nameOf(set)} as made`, {
    action: 'it needs spec.ordinals, which Kubernetes has since 1.27; delete the set there',
  });
}
