// Finds databases that leave the application: workloads that others use, and custom resources.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../api/meta/object.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import {
  deletesClaims,
  operatedStoreOf,
  type OperatedStore,
} from '../../../catalog/plan/operated-store.ts';
import { isDeleted, type Change, type Rule } from '../change.ts';
import { hostsOf, remainingClients } from '../clients.ts';
import { keepCommand } from '../commands.ts';
import type { Problem } from '../finding.ts';
import { identityOf, labelOf, listText } from '../object-names.ts';
import { successionsOf } from '../successors.ts';
import { containersOn, type Workload } from '../workload.ts';

type Clients = ReadonlyMap<string, readonly Workload[]>;

const MIGRATE =
  'If the chart has a value for it, keep the database switched on. Otherwise copy the data to its successor first, and accept this finding.';

export const databaseRemoved: Rule = (change) => {
  const workloads = successionsOf(change).flatMap(({ old, next }) =>
    !next && isDeleted(old.object, change) ? old : [],
  );
  const resources = [...change.before.objects.values()].flatMap((object) => {
    const store = operatedStoreOf(object);
    return store && isDeleted(object, change) ? { object, store } : [];
  });
  if (workloads.length + resources.length === 0) return [];
  const clients = remainingClients(change);
  return [
    ...workloads.flatMap((old) => removedWorkload(old, clients, change) ?? []),
    ...resources.map((one) => removedResource(one, clients, change)),
  ];
};

const usersText = (users: readonly Workload[]) =>
  listText([...new Set(users.map(({ object }) => labelOf(object)))]);

function removedWorkload(old: Workload, clients: Clients, change: Change): Problem | undefined {
  const [database] = containersOn(old, old.disks).flatMap((one) => databaseOf(one) ?? []);
  if (!database) return undefined;
  // A Service that stays with other pods, as when replicas are removed, still leads to the data.
  const served = new Set(
    [...change.after.workloads]
      .filter(([identity]) => change.before.workloads.has(identity))
      .flatMap(([, workload]) =>
        workload.disks.length > 0 ? hostsOf(workload, change.before) : [],
      ),
  );
  const hosts = hostsOf(old, change.before).filter((host) => !served.has(host));
  const users = hosts.flatMap((host) => clients.get(host) ?? []).filter((one) => one !== old);
  if (users.length === 0) return undefined;
  const claims = listText(old.disks.flatMap((disk) => disk.claims));
  const hasPeer = users.every((user) =>
    user.pod.containers?.some((one) => databaseOf(one) === database),
  );
  return {
    severity: database.mayBeCache || hasPeer ? 'warning' : 'error',
    object: old.object,
    message: `The new version does not have this ${database.name}, which ${usersText(users)} used. The application continues without the data in ${claims}.`,
    steps: [{ how: MIGRATE }],
    scenarios: ['upgrade'],
  };
}

interface Resource {
  readonly object: KubernetesObject;
  readonly store: OperatedStore;
}

function removedResource({ object, store }: Resource, clients: Clients, change: Change): Problem {
  const { database, operator } = store;
  const name = nameOf(object);
  const isItsName = (word: string) =>
    (operator?.endings ?? ['']).some((ending) =>
      ending.endsWith('-') ? word.startsWith(`${name}${ending}`) : word === `${name}${ending}`,
    );
  const users = [...clients].flatMap(([word, workloads]) => (isItsName(word) ? workloads : []));
  const successor = [...change.after.objects.values()].find(
    (one) =>
      one.kind === object.kind &&
      namespaceOf(one) === namespaceOf(object) &&
      !change.before.objects.has(identityOf(one)),
  );
  const losesClaims =
    operator && deletesClaims(operator, change.live.get(identityOf(object)) ?? object);
  const fate = operator
    ? `${operator.name} then ${losesClaims ? 'deletes its PVCs' : 'stops the database, and keeps its PVCs'}.`
    : 'Its operator then stops the database, and may delete its PVCs.';
  const sentences = [
    `The upgrade deletes this ${database.name}. ${fate}`,
    successor && `${labelOf(successor)} is a new database, which does not get these PVCs.`,
    users.length > 0 && `It was used by ${usersText(users)}.`,
  ];
  const isMissed = !database.mayBeCache && (successor !== undefined || users.length > 0);
  return {
    severity: losesClaims || isMissed ? 'error' : 'warning',
    object,
    message: sentences.filter(Boolean).join(' '),
    steps: [
      { how: successor ? `Keep the name ${name}, or copy the data to the new database.` : MIGRATE },
      {
        how: 'To keep the old database running after the upgrade:',
        commands: [keepCommand(object, change)],
      },
    ],
  };
}
