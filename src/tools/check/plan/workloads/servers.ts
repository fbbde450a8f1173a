// Chooses the server of a group that `check` writes to, with its protocol and its port.
import type { Container, Service, ServicePort } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromMap } from '../../../../core/api/meta/labels.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { PROTOCOLS } from '../../../catalog/plan/catalog.ts';
import { SENTINEL } from '../../../catalog/plan/clustering/sentinel.ts';
import {
  runsOnlyWatcher,
  runsProgram,
  watcherPortsOf,
} from '../../../catalog/plan/data/runs-program.ts';
import { likelyServersOfPod } from '../../../catalog/plan/data/servers.ts';
import type { Protocol } from '../../../catalog/plan/database.ts';
import {
  isCompanionName,
  parseImage,
  imageNameOf,
  PROXY_NAME_PATTERN,
} from '../../../catalog/plan/image.ts';
import { type WorkloadName } from '../../../catalog/plan/workload-names.ts';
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

/** With `named`, the user has said which protocol it is, so a port or its name is enough. */
export function findServer(
  subject: CheckedApplication,
  group: PodGroup,
  named?: WorkloadName,
): Server | undefined {
  const ports = (container: Container) => portsOf(subject, group, container);
  const hasPort = (container: Container, protocol: Protocol) =>
    ports(container).some(
      ({ name = '', containerPort }) =>
        containerPort === protocol.ports[0] || protocol.portName.test(name),
    );
  const likely = likelyServersOfPod(group.podSpec, ports);
  const isOnPvc = ({ volumeMounts = [] }: Container) =>
    group.podSpec.volumes?.some(
      (volume) =>
        volume.persistentVolumeClaim && volumeMounts.some(({ name }) => name === volume.name),
    );
  const rankOf = ({ container, recognizedBy }: (typeof likely)[number]) =>
    (['image', 'command'].includes(recognizedBy) ? 0 : 2) + (isOnPvc(container) ? 0 : 1);
  for (const server of likely.toSorted((one, other) => rankOf(one) - rankOf(other))) {
    const {
      container,
      database: { protocol },
      recognizedBy,
    } = server;
    const { name, tag } = parseImage(container.image);
    if (!protocol || protocol.notIn?.test(`${name}:${tag}`)) continue;
    // Agents and tools use the image of an HTTP server, or the volume of any, but have other ports.
    const mayBeTool = (protocol.http || recognizedBy === 'mount') && ports(container).length > 0;
    if (named ? protocol.name === named : !mayBeTool || hasPort(container, protocol))
      return serverIn(subject, group, { container, workload: protocol.name });
  }
  if (!named) return undefined;
  const container = group.podSpec.containers.find(
    (one) =>
      hasPort(one, PROTOCOLS[named]) &&
      !runsOnlyWatcher(one) &&
      ![one.name, imageNameOf(one)].some(isCompanionName),
  );
  return container && serverIn(subject, group, { container, workload: named });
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
