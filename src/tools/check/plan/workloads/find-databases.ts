// Finds the databases of an application, in its manifests or in the objects of a cluster.
import type { Container } from '../../../../core/api/generated/types.ts';
import type { WorkloadName } from '../../../catalog/plan/workload-names.ts';
import type { PodGroup, CheckedApplication } from '../subject.ts';
import { findCredentials } from './credentials.ts';
import type { HttpEntry } from './http-entries.ts';
import { groupsOfDatabase } from './related-groups.ts';
import { findServer, sentinelPortOf, serverIn, type Server } from './servers.ts';
import type { GivenCredentials } from './settings.ts';

export { customResourceStores } from './custom-resource-stores.ts';

export interface WorkloadChoice extends GivenCredentials {
  readonly workload?: WorkloadName | 'files' | 'none' | undefined;
  readonly commands?: { readonly write: string; readonly read: string } | undefined;
  readonly http?: readonly HttpEntry[] | undefined;
  readonly clientImage?: string | undefined;
}

export interface Database {
  /** Unique within the application. */
  readonly name: string;
  readonly workload: WorkloadName | 'commands';
  /** The `object` of each of its groups. */
  readonly groups: readonly string[];
  /** Describes the source of the credentials, never their values. */
  readonly credentials: string;
  /** Where the members of a group are independent servers, each is a database of its own. */
  readonly member?: string;
  /** A Service that spreads its clients over several of the members, independent or not. */
  readonly sharedService?: string | undefined;
}

/** A database, with what its clients need to know. */
export interface ServedDatabase {
  readonly database: Database;
  readonly servers: readonly [Server, ...Server[]];
  /** The groups whose pods run Redis Sentinel. */
  readonly sentinels: readonly PodGroup[];
}

export function findDatabases(subject: CheckedApplication, choice: WorkloadChoice): Database[] {
  if (!choice.commands) return findServedDatabases(subject, choice).map(({ database }) => database);
  const base = commandBaseContainer(subject);
  if (!base) return [];
  const groups = base.groups.map(({ object }) => object);
  const credentials = `the variables and Secrets of ${base.group.object}`;
  return [{ name: base.group.name, workload: 'commands', groups, credentials }];
}

/**
 * Returns the container that serves as the template for the client pod of `--write` and `--read`.
 */
export function commandBaseContainer(subject: CheckedApplication) {
  const group = firstStore(subject);
  if (!group) return undefined;
  const served = findServedDatabases(subject, {});
  const { servers } =
    served.find(({ database }) => database.groups.includes(group.object)) ?? served[0] ?? {};
  if (servers) return { ...servers[0], groups: servers.map((server) => server.group) };
  const container = mainContainerOf(group);
  return container && { group, container, groups: [group] };
}

export function findServedDatabases(
  subject: CheckedApplication,
  choice: WorkloadChoice,
): ServedDatabase[] {
  const { workload } = choice;
  if (workload === 'files' || workload === 'none') return [];
  const hasStores = subject.groups.some(({ isStore }) => isStore);
  const known = workload === 'http' ? [] : findServers(subject, workload);
  const given = (choice.http ?? []).flatMap((entry) => serverFor(subject, entry, known) ?? []);
  const others = known.filter(({ group }) => !given.some((server) => server.group === group));
  const parts = [
    ...given.map((server): [Server] => [server]),
    ...joinRelated(subject, others).filter(
      (servers) => workload || !hasStores || servers.some(({ group }) => group.isStore),
    ),
  ];
  const names = parts.map(([{ group }]) => group.name);
  return parts.map((servers) => {
    const [{ group, workload: protocol }] = servers;
    const sentinels = protocol === 'redis' ? sentinelsOf(subject, servers) : [];
    const isUnique = names.indexOf(group.name) === names.lastIndexOf(group.name);
    const groups = new Set([...servers.map((server) => server.group), ...sentinels]);
    const database = {
      name: isUnique ? group.name : `${group.namespace}/${group.object}`,
      workload: protocol,
      groups: [...groups].map(({ object }) => object),
      credentials: findCredentials(subject, servers, choice).source,
    };
    return { database, servers, sentinels };
  });
}

const runningGroups = ({ groups }: CheckedApplication) =>
  groups.filter(({ replicas }) => replicas > 0);

function firstStore(subject: CheckedApplication): PodGroup | undefined {
  const groups = runningGroups(subject);
  const isSet = ({ kind }: PodGroup) => kind !== 'Deployment';
  const stores = groups.filter(({ isStore }) => isStore);
  return stores.find(isSet) ?? stores[0] ?? groups.find(isSet) ?? groups[0];
}

function mainContainerOf({ podSpec: { containers, volumes } }: PodGroup) {
  const isClaim = (name: string) =>
    volumes?.some((volume) => volume.name === name && volume.persistentVolumeClaim);
  const mountsClaim = containers.find((container) =>
    container.volumeMounts?.some(({ name }) => isClaim(name)),
  );
  return mountsClaim ?? containers[0];
}

function findServers(subject: CheckedApplication, workload: WorkloadName | undefined): Server[] {
  const groups = runningGroups(subject);
  const detected = groups.flatMap((group) => findServer(subject, group) ?? []);
  if (!workload) return detected;
  // Detection finds one server per group, so a server of another protocol in the same pod may hide
  // the requested one. In that case the search is repeated for that protocol.
  const sure = detected.filter((server) => server.workload === workload);
  if (sure.length > 0) return sure;
  const likely = groups.flatMap((group) => findServer(subject, group, workload) ?? []);
  if (likely.length > 0) return likely;
  const group = firstStore(subject);
  const container = group && mainContainerOf(group);
  return container ? [serverIn(subject, group, { container, workload })] : [];
}

/**
 * Finds the server for an entry of `http` in the options file. `known` are the servers that already
 * have a workload.
 */
function serverFor(
  subject: CheckedApplication,
  entry: HttpEntry,
  known: readonly Server[],
): Server | undefined {
  const groups = runningGroups(subject);
  const free = groups.filter((group) => !known.some((server) => server.group === group));
  const hasPort = ({ ports = [] }: Container) =>
    ports.some((port) => port.containerPort === entry.port);
  const listening = groups.filter(({ podSpec }) => podSpec.containers.some(hasPort));
  const group =
    entry.store === undefined
      ? [listening, free, groups]
          .map((some) => firstStore({ ...subject, groups: some }))
          .find(Boolean)
      : groups.find(({ object }) => object === entry.store);
  const container = group && (group.podSpec.containers.find(hasPort) ?? mainContainerOf(group));
  if (!container) return undefined;
  const server = serverIn(subject, group, { container, workload: 'http' });
  return { ...server, port: entry.port ?? server.port, entry };
}

/** Why an entry of `http` has no server, if that is so. */
export function httpProblemOf(
  subject: CheckedApplication,
  { http = [] }: WorkloadChoice,
): string | undefined {
  const names = runningGroups(subject).map(({ object }) => object);
  const { store } =
    http.find((entry) => entry.store !== undefined && !names.includes(entry.store)) ?? {};
  return (
    store && `http.store names ${store}, but the application has ${names.join(', ') || 'no pods'}`
  );
}

/**
 * Groups the servers into databases. In each list, a store comes first, preferably the primary if
 * the names identify it.
 */
function joinRelated(
  subject: CheckedApplication,
  servers: readonly Server[],
): [Server, ...Server[]][] {
  const rank = ({ group }: Server) =>
    (group.isStore ? 0 : 2) + (/replica|read|secondary|slave|standby/.test(group.name) ? 1 : 0);
  const left = new Set(servers.toSorted((one, other) => rank(one) - rank(other)));
  const parts: [Server, ...Server[]][] = [];
  for (const first of left) {
    const alike = [...left].filter(({ workload }) => workload === first.workload);
    const [, ...groups] = groupsOfDatabase(
      subject,
      first.group,
      alike.map(({ group }) => group),
    );
    const others = groups.flatMap((group) => alike.filter((server) => server.group === group));
    for (const server of [first, ...others]) left.delete(server);
    parts.push([first, ...others]);
  }
  return parts;
}

function sentinelsOf(subject: CheckedApplication, servers: ServedDatabase['servers']): PodGroup[] {
  const all = runningGroups(subject).filter(({ podSpec }) =>
    podSpec.containers.some((container) => sentinelPortOf(container) !== undefined),
  );
  const candidates = [...servers.map(({ group }) => group), ...all];
  const groups = groupsOfDatabase(subject, servers[0].group, candidates);
  return all.filter((group) => groups.includes(group));
}
