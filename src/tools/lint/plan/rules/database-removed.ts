// Finds databases that leave the application: workloads that others use, and custom resources.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { containersOn, type Workload } from '../../../catalog/plan/data/workload.ts';
import {
  deletesClaims,
  operatedStoreOf,
  type OperatedStore,
} from '../../../catalog/plan/operated-store.ts';
import { isDeleted, type Change, type Rule } from '../change.ts';
import { serviceNameFinder, remainingClients } from '../clients.ts';
import { isConditional, preventionSteps, severityOf } from '../deletions.ts';
import { isDeletedOrReplaced, type ObjectOutcome } from '../effect/outcome.ts';
import type { Problem, Step } from '../finding.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';
import { successionsOf } from '../successors.ts';
import { successorOf } from './left-with-operator.ts';

type Clients = ReadonlyMap<string, readonly Workload[]>;

const MIGRATE =
  'If the chart has a value for it, keep the database switched on. Otherwise copy the data to its successor first, and accept this finding.';

export const databaseRemoved: Rule = (change) => {
  const workloads = successionsOf(change).flatMap(({ old, next }) =>
    !next && isDeleted(old.object, change) ? old : [],
  );
  const resources = [...change.before.objects.values()].flatMap((object) => {
    const store = operatedStoreOf(object);
    const outcome = store && change.effect.outcomeOf(object);
    return store && outcome && isDeletedOrReplaced(outcome) ? { object, store, outcome } : [];
  });
  if (workloads.length + resources.length === 0) return [];
  const clients = remainingClients(change);
  const hostsOf = serviceNameFinder(change.before);
  // A Service that still selects a remaining workload with data still leads to that data, for
  // example when only the replicas are removed.
  const staying = [...change.before.workloads].flatMap(([identity, one]) =>
    one.disks.length > 0 && change.after.workloads.has(identity) ? one : [],
  );
  const served = new Set(staying.flatMap(hostsOf));
  const usersOf = (old: Workload) =>
    hostsOf(old)
      .flatMap((host) => (served.has(host) ? [] : (clients.get(host) ?? [])))
      .filter((user) => user !== old);
  return [
    ...workloads.flatMap((old) => removedWorkload(old, usersOf(old), change) ?? []),
    ...resources.map((resource) => removedResource(resource, clients, change)),
  ];
};

const usersText = (users: readonly Workload[]) =>
  listText([...new Set(users.map(({ object }) => kindAndNameOf(object)))]);

function removedWorkload(
  old: Workload,
  users: readonly Workload[],
  change: Change,
): Problem | undefined {
  const [database] = containersOn(old, old.disks).flatMap(
    (container) => databaseOf(container) ?? [],
  );
  if (!database || users.length === 0) return undefined;
  const claims = listText(old.disks.flatMap((disk) => disk.claims));
  const hasPeer = users.every((user) =>
    user.pod.containers?.some((container) => databaseOf(container) === database),
  );
  const outcome = change.effect.outcomeOf(old.object);
  const mayStay = outcome !== undefined && isConditional(outcome, change);
  return {
    severity: database.mayBeCache || hasPeer || mayStay ? 'warning' : 'error',
    object: old.object,
    message: `The new version does not have this ${database.name}, which ${usersText(users)} used. The application continues without the data in ${claims}.`,
    steps: [{ how: MIGRATE }],
    scenarios: ['upgrade'],
  };
}

interface Resource {
  readonly object: KubernetesObject;
  readonly store: OperatedStore;
  readonly outcome: ObjectOutcome;
}

function removedResource(
  { object, store, outcome }: Resource,
  clients: Clients,
  change: Change,
): Problem {
  const { database, operator } = store;
  const name = nameOf(object);
  const isItsName = (word: string) =>
    (operator?.endings ?? ['']).some((ending) =>
      ending.endsWith('-') ? word.startsWith(`${name}${ending}`) : word === `${name}${ending}`,
    );
  const users = [...clients].flatMap(([word, workloads]) => (isItsName(word) ? workloads : []));
  const successor = successorOf(object, change);
  const losesClaims =
    operator && deletesClaims(operator, change.live.get(identityOf(object)) ?? object);
  const fate = operator
    ? `${operator.name} then ${losesClaims ? 'deletes its PVCs' : 'stops the database, and keeps its PVCs'}.`
    : 'Its operator then stops the database, and may delete its PVCs.';
  const sentences = [
    `The upgrade deletes this ${database.name}. ${fate}`,
    successor && `${kindAndNameOf(successor)} is a new database, which does not get these PVCs.`,
    users.length > 0 && `It was used by ${usersText(users)}.`,
  ];
  const isMissed = !database.mayBeCache && (successor !== undefined || users.length > 0);
  return {
    severity: losesClaims || isMissed ? severityOf(outcome, change) : 'warning',
    object,
    message: sentences.filter(Boolean).join(' '),
    steps: alternatives(preventionSteps(outcome, change).steps, successor ? name : undefined),
  };
}

/** `oldName` is given if the database is renamed. */
function alternatives(keeping: readonly Step[], oldName: string | undefined): Step[] {
  const commands = keeping.flatMap((step) => step.commands ?? []);
  if (commands.length === 0) {
    const how = oldName
      ? `Keep the name ${oldName}, or copy the data to the new database.`
      : MIGRATE;
    return [{ how }, ...keeping];
  }
  const how = 'Or keep the old database through the upgrade, and copy its data afterwards:';
  return [{ how: oldName ? `Keep the name ${oldName}.` : MIGRATE }, { how, commands }];
}
