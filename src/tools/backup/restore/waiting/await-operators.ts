// Waits for the operators' own signs of health, and reports those that it did not get.
import type { Condition } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import {
  titleOf,
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { dataRecordsOf } from '../../../../core/api/ordinal/data-records.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import type { Client } from '../../../../core/client/client.ts';
import { KindFinder } from '../../../../core/client/kind-finder.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import {
  isFinishedAction,
  operatorRecoveryOf,
  databaseKindOf,
} from '../../../catalog/plan/judge-recovery.ts';
import { isDatabaseCustomResource } from '../../objects/operated-objects.ts';
import { collectionOf } from '../objects/create-objects.ts';
import { operatorHealth, type Health } from '../plan/operator-health.ts';
import { notesOnStoppedSets } from './stopped-sets.ts';

/**
 * How long to wait for an operator that has reported nothing. A newly started operator waits 15
 * seconds for its lease.
 */
const SILENCE_MS_MAX = 30_000;
const UNREADABLE: Health = { state: 'unknown', reason: 'it does not exist, or may not be read' };

/** Maps each object of the backup to its live object. */
export type LiveObjectMap = ReadonlyMap<KubernetesObject, KubernetesObject>;

/**
 * Reads the live versions of the `objects` that `awaitOperators` would wait for. Missing ones are
 * skipped.
 */
export const readOperatorManagedObjects = (client: Client, objects: readonly KubernetesObject[]) =>
  readLive(client, operatedAmong(objects), new KindFinder(client));

async function readLive(
  client: Client,
  objects: readonly KubernetesObject[],
  kinds: KindFinder,
): Promise<LiveObjectMap> {
  const found = new Map<KubernetesObject, KubernetesObject>();
  for (const object of objects) {
    const kind = await kinds.find(object);
    if (!kind) continue;
    const path = `${collectionOf(object, kind)}/${encodeURIComponent(nameOf(object))}`;
    const live = await client.transport
      .request({ method: 'GET', path })
      .catch(ignoring(isNotFoundOrForbidden));
    if (live) found.set(object, live as unknown as KubernetesObject);
  }
  return found;
}

/**
 * Says why the owner of a set with data records is not ready. The set's pods do not show that,
 * because its operator takes the members offline whose data it rejects.
 */
export async function operatorObstacles(
  client: Client,
  set: KubernetesObject,
  kinds: KindFinder,
): Promise<string[]> {
  const reference = dataRecordsOf(set) && controllerOf(set);
  if (!reference) return [];
  const { apiVersion, kind, name } = reference;
  const wanted = { apiVersion, kind, metadata: { name, namespace: namespaceOf(set) } };
  const [owner] = (await readLive(client, [wanted], kinds)).values();
  return unreadyClauses(owner);
}

/** One clause if the object has a Ready condition that is not true. */
export function unreadyClauses(object: KubernetesObject | undefined): string[] {
  if (!object) return [];
  const { status } = object as { status?: { conditions?: Condition[] } };
  const ready = findCondition(status?.conditions, 'Ready');
  return ready && ready.status !== 'True'
    ? [`${object.kind} ${nameOf(object)}: ${ready.message}`]
    : [];
}

/**
 * Waits until the operators report their restored objects as healthy. `objects` are all selected
 * objects, under their new names. `before` has the live objects as they were before their pods
 * could start on the restored data; a new copy needs none. Returns a warning for each object
 * without a health report. Throws OrdinalError `ORD_TIMEOUT` if an object stays unhealthy.
 */
export async function awaitOperators(
  client: Client,
  { objects, before }: { objects: readonly KubernetesObject[]; before?: LiveObjectMap | undefined },
  work: OperationContext,
): Promise<string[]> {
  const earlier = new Map(
    operatedAmong(objects).map((object) => [object, before?.get(object) ?? object]),
  );
  const kinds = new KindFinder(client);
  const timeoutMs = timeoutOf(work);
  const patientUntilMs = monotonicMs(systemClock) + Math.min(SILENCE_MS_MAX, timeoutMs / 2);
  const open = new Map<KubernetesObject, Health>();
  const lines = () => [...open].map(([object, { reason }]) => `${titleOf(object)}: ${reason}`);
  const look = async () => {
    const present = await readLive(client, [...earlier.keys()], kinds);
    let isDone = true;
    for (const [object, old] of earlier) {
      const live = present.get(object);
      const health = live ? operatorHealth(live, old) : UNREADABLE;
      const isPatient = monotonicMs(systemClock) < patientUntilMs;
      if (health.state === 'unhealthy' || (health.state === 'silent' && isPatient)) {
        if (!open.has(object)) work.warn(`waiting for the operator of ${titleOf(object)}`);
        isDone = false;
      }
      // After an unhealthy status, any healthy status counts as new, even if it equals the status
      // from before the restore.
      if (health.state === 'unhealthy') earlier.set(object, object);
      if (health.state === 'healthy') open.delete(object);
      else open.set(object, health);
    }
    return isDone || undefined;
  };
  const what = 'the operators report the restored objects as healthy';
  await pollUntilDefined(look, {
    what,
    reason: () => lines().join('; '),
    timeoutMs,
    signal: work.signal,
  });
  const warnings = lines().map((line) => `no operator has confirmed the health of ${line}`);
  for (const warning of warnings) work.warn(warning);
  for (const note of await notesOnStoppedSets(client, objects)) work.warn(...note);
  return warnings;
}

/**
 * Selects the databases of known operators, and the custom resources of unknown operators that
 * control a set or a PVC.
 */
function operatedAmong(objects: readonly KubernetesObject[]): KubernetesObject[] {
  return objects.filter((object) =>
    operatorRecoveryOf(object)
      ? databaseKindOf(object)?.health
      : isDatabaseCustomResource(objects, object) && !isFinishedAction(object),
  );
}
