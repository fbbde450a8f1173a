// The one answer to "which containers of a pod are database servers?".
import type { Container, ContainerPort, PodSpec } from '../../../../core/api/generated/types.ts';
import {
  plainServerOf,
  CATALOG,
  catalogEntryOf,
  DATABASE_OF_WORKLOAD,
  databaseOf,
} from '../catalog.ts';
import type { Database } from '../database.ts';
import { isCompanionName, imageNameOf, LOOKALIKE_PROGRAMS } from '../image.ts';
import type { ContainerInVersion } from './container-settings.ts';
import { managedDatabaseOf, runsOnlyWatcher } from './runs-program.ts';
import { commandLineOf, runsOtherProgram, startsServerDirectly } from './server-commands.ts';
import type { KnownObjects, Workload } from './workload.ts';

export interface Server {
  readonly container: Container;
  readonly database: Database;
  /** The catalog's defaults, such as the data directory, hold only for an image that it knows. */
  readonly recognizedBy: 'image' | 'command' | 'mount' | 'port';
}

export interface DatabaseContainer extends Server, ContainerInVersion {}

/** Every server, whatever the order of the containers, and no client, exporter or dump loop. */
export const serversOfPod = (pod: Partial<PodSpec>) => serversAmong(pod, recognize);

/**
 * For `check`, where a wrong guess harms no data: also the servers of which only the protocol is
 * known, and any unknown program with the port of a protocol.
 */
export const likelyServersOfPod = (pod: Partial<PodSpec>, portsOf: PortsOf) =>
  serversAmong(
    pod,
    (container) => guess(container, portsOf),
    // The script of an unknown image may call a client, and still serve the port.
    (server) =>
      !hasKnownImage(server) &&
      !!byPort(server.container, portsOf(server.container), [server.database]),
  );

type PortsOf = (container: Container) => readonly ContainerPort[];

function serversAmong(
  { containers, initContainers }: Partial<PodSpec>,
  serverIn: (container: Container) => Server | undefined,
  isSure: (candidate: Server) => boolean = () => false,
): Server[] {
  const sidecars = (initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const candidates = [...(containers ?? []), ...sidecars]
    .flatMap((container) => serverIn(container) ?? [])
    .filter(({ container }) => !runsOnlyWatcher(container))
    .filter(
      (candidate) =>
        !runsOtherProgram(candidate) || isSure(candidate) || managedDatabaseOf(candidate.container),
    );
  return candidates.filter((candidate) => !accompaniesServer(candidate, candidates));
}

/** The servers of a workload, with what is needed to read their settings. */
export const serversIn = (workload: Workload, application: KnownObjects): DatabaseContainer[] =>
  serversOfPod(workload.pod).map((server) => ({ ...server, workload, application }));

export const hasKnownImage = ({ recognizedBy }: Server) => recognizedBy === 'image';

/** The server that takes the place of `old` in the next version of its workload. */
export function successorAmong<T extends Server>(servers: readonly T[], old: Server) {
  return (
    servers.find(({ container }) => container.name === old.container.name) ??
    servers.find(({ database }) => database.protocol === old.database.protocol)
  );
}

/** Several databases share a protocol. Its command then stands for the original one. */
const WITH_PROTOCOL = CATALOG.filter(
  (database) => database.protocol && DATABASE_OF_WORKLOAD[database.protocol.name] === database,
);

function recognize(container: Container): Server | undefined {
  const ofImage = databaseOf(container);
  if (ofImage) return { container, database: ofImage, recognizedBy: 'image' };
  if (catalogEntryOf(container) || isCompanionName(imageNameOf(container))) return undefined;
  const line = commandLineOf({ container });
  const ofCommand =
    WITH_PROTOCOL.find(({ protocol }) => protocol?.command?.test(line)) ??
    CATALOG.find(({ command }) => command?.test(line)) ??
    managedDatabaseOf(container);
  if (ofCommand) return { container, database: ofCommand, recognizedBy: 'command' };
  const ofMount = WITH_PROTOCOL.find(({ protocol }) =>
    container.volumeMounts?.some(({ mountPath }) => protocol?.dataPath?.test(mountPath)),
  );
  if (ofMount) return { container, database: ofMount, recognizedBy: 'mount' };
  const known = WITH_PROTOCOL.filter(({ protocol }) => protocol?.isKnownByPort);
  return byPort(container, container.ports ?? [], known);
}

function guess(container: Container, portsOf: PortsOf): Server | undefined {
  const plain = plainServerOf(container);
  const known =
    recognize(container) ?? (plain && { container, database: plain, recognizedBy: 'image' });
  if (!known && (catalogEntryOf(container) || isCompanionName(imageNameOf(container))))
    return undefined;
  const line = commandLineOf({ container });
  const isStarted = ({ protocol }: Database) => protocol?.command?.test(line);
  if (known && isStarted(known.database)) return known;
  // An image may have a second server, as that of Kafka has ZooKeeper.
  const all = Object.values(DATABASE_OF_WORKLOAD);
  const database = all.find(isStarted);
  if (database) return { container, database, recognizedBy: 'command' };
  return (
    known ??
    byPort(
      container,
      portsOf(container),
      all.filter(({ protocol }) => !protocol?.hasCommonPort),
    )
  );
}

function byPort(
  container: Container,
  ports: readonly ContainerPort[],
  databases: readonly Database[],
): Server | undefined {
  if (LOOKALIKE_PROGRAMS.test(imageNameOf(container)) || isCompanionName(container.name))
    return undefined;
  const database = databases.find(({ protocol }) =>
    ports.some(({ containerPort }) => containerPort === protocol?.ports[0]),
  );
  return database && { container, database, recognizedBy: 'port' };
}

const hasServerPort = ({ container, database }: Server) =>
  (container.ports ?? []).some(({ containerPort }) =>
    database.protocol?.ports.includes(containerPort),
  );

const isEvidentServer = (candidate: Server) =>
  candidate.recognizedBy !== 'mount' &&
  (startsServerDirectly(candidate) || hasServerPort(candidate));

/**
 * A script does not show what it runs. Beside a likelier server of the same kind, such a container
 * is taken for a sidecar that uses the server's image or its volume.
 */
function accompaniesServer(candidate: Server, all: readonly Server[]): boolean {
  if (isEvidentServer(candidate)) return false;
  const kindOf = ({ database }: Server) => database.protocol?.name ?? database.name;
  const rankOf = (server: Server) => {
    if (isEvidentServer(server)) return 3;
    if (isCompanionName(server.container.name)) return 0;
    return hasKnownImage(server) ? 2 : 1;
  };
  return all.some(
    (other) => kindOf(other) === kindOf(candidate) && rankOf(other) > rankOf(candidate),
  );
}
