// Chooses the server of a group that `check` writes to, with its protocol and its port.
import type { Container, Service, ServicePort } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromMap } from '../../../../core/api/meta/labels.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { databaseOf, PROTOCOLS, serverOf } from '../../../catalog/plan/catalog.ts';
import { SENTINEL } from '../../../catalog/plan/clustering/sentinel.ts';
import {
  runsOnlyWatcher,
  runsProgram,
  watcherPortsOf,
} from '../../../catalog/plan/data/runs-program.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import {
  COMPANION_NAME_PATTERN,
  imageNameOf,
  LOOKALIKE_PROGRAMS,
  PROXY_NAME_PATTERN,
} from '../../../catalog/plan/image.ts';
import { WORKLOAD_NAMES, type WorkloadName } from '../../../catalog/plan/workload-names.ts';
import type { PodGroup, CheckedApplication } from '../subject.ts';
import type { HttpEntry } from './http-entries.ts';
import { settingsOf } from './settings.ts';

export interface Server {
  readonly group: PodGroup;
  readonly workload: WorkloadName;
  readonly container: Container;
  readonly port: number;
  /** For the workload `http`. */
  readonly entry?: HttpEntry;
}

export function servicesIn(subject: CheckedApplication, namespace: string): Service[] {
  return subject.objects.filter(
    (object): object is Service =>
      object.kind === 'Service' && (!namespace || [namespace, ''].includes(namespaceOf(object))),
  );
}

export function selects({ spec }: Service, labels: PodGroup['labels'] | undefined): boolean {
  const selector = spec?.selector ?? {};
  return Object.keys(selector).length > 0 && matches(selectorFromMap(selector), labels);
}

/** The Services that select the pod template, or one of the members. */
export function servicesOf(subject: CheckedApplication, group: PodGroup): Service[] {
  const labels = [group.labels, ...group.members.map(({ pod }) => pod.metadata.labels)];
  return servicesIn(subject, group.namespace).filter((service) =>
    labels.some((label) => selects(service, label)),
  );
}

export function targetPortOf({ port, targetPort }: ServicePort, group: PodGroup) {
  if (typeof targetPort !== 'string') return targetPort || port;
  const ports = group.podSpec.containers.flatMap((container) => container.ports ?? []);
  return ports.find(({ name }) => name === targetPort)?.containerPort;
}

const wordsOf = ({ command, args }: Container) => [...(command ?? []), ...(args ?? [])].map(String);

export const isProxy = (container: Container): boolean =>
  PROXY_NAME_PATTERN.test(imageNameOf(container));

/** Undefined unless the container runs Sentinel. */
export function sentinelPortOf(container: Container): number | undefined {
  if (!runsProgram(container, SENTINEL)) return undefined;
  const ports = container.ports ?? [];
  const [declared] = [
    ...watcherPortsOf(container, SENTINEL),
    ...(runsOnlyWatcher(container) ? ports : []),
  ];
  return declared?.containerPort ?? SENTINEL.watcher.port;
}

/** The container's declared ports, or else the target ports of its Services. */
function portsOf(subject: CheckedApplication, group: PodGroup, container: Container) {
  if (container.ports?.length || container !== group.podSpec.containers[0])
    return container.ports ?? [];
  return servicesOf(subject, group)
    .flatMap(({ spec }) => spec?.ports ?? [])
    .map((port) => ({ name: port.name, containerPort: targetPortOf(port, group) ?? 0 }));
}

interface Candidate {
  readonly container: Container;
  readonly ports: ReturnType<typeof portsOf>;
  readonly workload: WorkloadName;
}

/**
 * Scores the evidence that the container is a server of this protocol. Zero means that it is not.
 */
function evidenceFor({ container, ports, workload }: Candidate, isNamed: boolean): number {
  const protocol = PROTOCOLS[workload];
  const image = imageNameOf(container);
  const words = wordsOf(container);
  const hasPort = ports.some(({ containerPort }) => containerPort === protocol.ports[0]);
  const hasPortName = ports.some(({ name }) => protocol.portName.test(name ?? ''));
  const database = serverOf(container);
  const hasImage = database?.protocol?.name === workload;
  const speaksOther = !database?.protocol || (database.protocol.http !== undefined && !hasImage);
  const isLookalike = database ? speaksOther : LOOKALIKE_PROGRAMS.test(image);
  // The images of some HTTP servers have names that look like a database's companion or proxy, so
  // known HTTP servers are exempt from this test.
  const isOtherProgram =
    !(hasImage && protocol.http) &&
    (COMPANION_NAME_PATTERN.test(image) || PROXY_NAME_PATTERN.test(image));
  if (isOtherProgram || (isLookalike && !isNamed)) return 0;
  // The image of an HTTP server is also used for its agents and tools, which are recognized by
  // declaring other ports.
  if (protocol.http && ports.length > 0 && !hasPort && !hasPortName && !isNamed) return 0;
  if (sentinelPortOf(container) !== undefined && !hasPort) return 0;
  const hasCommand = [...words, words.join(' ')].some((word) => protocol.command?.test(word));
  const isTool =
    COMPANION_NAME_PATTERN.test(container.name) ||
    PROXY_NAME_PATTERN.test(container.name) ||
    (ports.length === 0 && /\b(sleep|tail|psql|pg_dump|mysqldump|\w+-cli)\b/.test(words.join(' ')));
  if (isTool && !hasCommand && !(hasImage && (hasPort || (protocol.http && hasPortName)))) return 0;
  const hasDataPath = container.volumeMounts?.some((mount) =>
    protocol.dataPath?.test(mount.mountPath),
  );
  const signs = [
    hasCommand && 4,
    hasImage && 3,
    hasPort && (!protocol.hasCommonPort || isNamed) && 2,
    hasDataPath && (hasPort || ports.length === 0) && 1,
    hasPortName && isNamed && 1,
  ];
  return signs.reduce<number>((sum, sign) => sum + (sign || 0), 0);
}

/** With `named`, the user has said which protocol it is, so weaker signs are enough. */
export function findServer(
  subject: CheckedApplication,
  group: PodGroup,
  named?: WorkloadName,
): Server | undefined {
  const servers = serversOfPod(group.podSpec).map(({ container }) => container);
  // The catalog decides for the images that it knows. Other programs are judged by their ports.
  const [best] = group.podSpec.containers
    .filter((container) => servers.includes(container) || !databaseOf(container))
    .flatMap((container) => {
      const ports = portsOf(subject, group, container);
      return (named ? [named] : WORKLOAD_NAMES).map((workload) => ({ container, ports, workload }));
    })
    .map((candidate) => ({ ...candidate, evidence: evidenceFor(candidate, named !== undefined) }))
    .filter(({ evidence }) => evidence > 0)
    .sort((left, right) => right.evidence - left.evidence);
  return best && serverIn(subject, group, best);
}

export function serverIn(
  subject: CheckedApplication,
  group: PodGroup,
  { container, workload }: Pick<Server, 'container' | 'workload'>,
): Server {
  const protocol = PROTOCOLS[workload];
  const ports = portsOf(subject, group, container);
  const numbers = ports.map(({ containerPort }) => containerPort);
  const configured = settingsOf(subject, group, [container])
    .filter(({ name, value }) => protocol.portSetting?.test(name) && /^[1-9]\d*$/.test(value ?? ''))
    .map(({ value }) => Number(value));
  const port =
    numbers.find((number) => number === protocol.ports[0]) ??
    ports.find(({ name }) => protocol.portName.test(name ?? ''))?.containerPort ??
    numbers.find((number) => protocol.ports.includes(number) || configured.includes(number)) ??
    (numbers.length === 1
      ? numbers[0]
      : configured.find((number) => number !== SENTINEL.watcher.port)) ??
    protocol.ports[0];
  return { group, workload, container, port };
}
