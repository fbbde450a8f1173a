// Decides through which address a workload writes, and at which addresses it asks the members.
import type { HostAlias, Service } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { PROTOCOLS } from '../../../catalog/plan/catalog.ts';
import type { CheckedMember, PodGroup, CheckedApplication } from '../subject.ts';
import type { Address, MemberAddress, WriteRoute, ServerRole } from './agent-messages.ts';
import type { DatabaseState } from './database-state.ts';
import { refersToServiceOf, nameWithoutRole } from './related-groups.ts';
import {
  isProxy,
  selects,
  sentinelPortOf,
  servicesIn,
  servicesOf,
  targetPortOf,
} from './servers.ts';

export interface ServicePortName {
  readonly name: string;
  readonly port: number;
}

type Listener = CheckedMember & { readonly port: number };

const isHeadless = ({ spec }: Service) => spec?.clusterIP === 'None';
const domainOf = (name: string, namespace: string) => `${name}.${namespace}.svc.cluster.local`;
const isSelected = (service: Service, { pod }: CheckedMember) =>
  selects(service, pod.metadata.labels);
const servicesAt = ({ subject, servers }: DatabaseState) =>
  servicesIn(subject, servers[0].group.namespace);

export function membersOf({ servers, database }: DatabaseState): Listener[] {
  return servers
    .flatMap(({ group, port }) => group.members.map((member) => ({ ...member, port })))
    .filter(({ name }) => database.member === undefined || name === database.member);
}

/** Members whose pods have no address yet are left out. */
export function podAddresses(members: readonly Listener[]): MemberAddress[] {
  return members.flatMap(({ name, pod, port }) =>
    pod.status?.podIP ? [{ member: name, host: pod.status.podIP, port }] : [],
  );
}

/**
 * Returns the members' DNS names where they have one. A name outlives the pod's IP address, and is
 * what applications use.
 */
function stableAddresses(site: DatabaseState, members: readonly Listener[]): MemberAddress[] {
  const headless = servicesAt(site).filter(isHeadless);
  return members.flatMap((member) => {
    const { hostname, subdomain } = member.pod.spec ?? {};
    const service = headless.find(
      (candidate) => nameOf(candidate) === subdomain && isSelected(candidate, member),
    );
    if (!service || !hostname) return podAddresses([member]);
    const host = domainOf(`${hostname}.${subdomain}`, namespaceOf(service));
    return [{ member: member.name, host, port: member.port }];
  });
}

function sentinelsOf({ sentinels }: DatabaseState): Listener[] {
  return sentinels.flatMap(({ podSpec, members }) => {
    const [port = 0] = podSpec.containers.flatMap((container) => sentinelPortOf(container) ?? []);
    return members.map((member) => ({ ...member, port }));
  });
}

/** The port of a Service that leads to `port` of a group's pods. */
function portTo(service: Service, group: PodGroup, port: number): ServicePortName[] {
  const found = service.spec?.ports?.find((other) => targetPortOf(other, group) === port);
  return found ? [{ name: nameOf(service), port: isHeadless(service) ? port : found.port }] : [];
}

/**
 * The Service through which applications write, if one leads only to members that accept writes.
 */
export function chooseService(
  site: DatabaseState,
  roles: Readonly<Record<string, ServerRole>>,
): ServicePortName | undefined {
  const members = membersOf(site);
  const { forwardsWrites } = PROTOCOLS[site.servers[0].workload];
  const accepts = ({ name }: CheckedMember) =>
    forwardsWrites || ['leader', 'peer'].includes(roles[name] ?? '');
  const everyone = site.servers.flatMap(({ group }) => group.members);
  const direct = servicesAt(site).flatMap((service) => {
    const selected = everyone.filter((member) => isSelected(service, member));
    const first = members.find(({ name }) => name === selected[0]?.name);
    const server = site.servers.find(({ group }) => group.object === first?.group);
    const isOwn = ({ name }: CheckedMember) => members.some((member) => member.name === name);
    if (!server || !selected.every((member) => isOwn(member) && accepts(member))) return [];
    // A Service that is pinned to one pod, by its name or index, reaches the leader only by chance.
    // The same holds for a set's governing Service.
    const isPinned = Object.keys(service.spec?.selector ?? {}).some((key) =>
      /pod-(name|index)/.test(key),
    );
    if (isPinned && members.length > 1) return [];
    if (isHeadless(service) && selected.some(({ pod }) => pod.spec?.subdomain === nameOf(service)))
      return [];
    if (isHeadless(service) && selected.length === everyone.length) return [];
    const penalty = Number(isHeadless(service)) * 2 + Number(isForReaders(service));
    return portTo(service, server.group, server.port).map((port) => ({ port, penalty }));
  });
  const [best] = direct.sort((left, right) => left.penalty - right.penalty);
  if (site.database.member !== undefined) return best?.port;
  return best?.port ?? managedService(site) ?? proxyService(site);
}

/** The name of a Service with a cluster IP that leads to several members. */
export function balancingService(site: DatabaseState): string | undefined {
  const reachedBy = (service: Service) =>
    site.servers.flatMap(({ group, port }) =>
      portTo(service, group, port).length > 0
        ? group.members.filter((member) => isSelected(service, member))
        : [],
    );
  const found = servicesAt(site).find(
    (service) => !isHeadless(service) && reachedBy(service).length > 1,
  );
  return found && nameOf(found);
}

const isForReaders = (service: Service) =>
  /-(r|ro|read\w*|replicas?|any|metrics|headless|hl)$/.test(nameOf(service));

/**
 * Finds a Service without a selector whose endpoints the database maintains itself, as Patroni
 * does.
 */
function managedService(site: DatabaseState): ServicePortName | undefined {
  const [{ group, port }] = site.servers;
  return servicesAt(site)
    .filter(
      (service) =>
        Object.keys(service.spec?.selector ?? {}).length === 0 && !service.spec?.externalName,
    )
    .filter(
      (service) =>
        nameWithoutRole(nameOf(service)) === nameWithoutRole(group.name) && !isForReaders(service),
    )
    .flatMap((service) => portTo(service, group, port))[0];
}

function proxyService({ subject, servers }: DatabaseState): ServicePortName | undefined {
  const [{ group: other, workload }] = servers;
  const [usualPort] = PROTOCOLS[workload].ports;
  return subject.groups
    .filter(
      ({ namespace, podSpec }) => namespace === other.namespace && podSpec.containers.some(isProxy),
    )
    .filter((group) => group !== other && refersToServiceOf(subject, { group, other }))
    .flatMap((group) => servicesOf(subject, group))
    .filter((service) => !isHeadless(service) && !isForReaders(service))
    .filter(({ spec }) => spec?.ports?.some(({ port }) => port === usualPort))
    .map((service) => ({ name: nameOf(service), port: usualPort }))[0];
}

export function hasService(site: DatabaseState, { name, port }: ServicePortName): boolean {
  return servicesAt(site).some(
    (service) =>
      nameOf(service) === name &&
      (isHeadless(service) || service.spec?.ports?.some((it) => it.port === port)),
  );
}

export function routeOf(site: DatabaseState, service: ServicePortName | undefined): WriteRoute {
  const [{ group, workload }] = site.servers;
  const address: Address | undefined = service && {
    host: domainOf(service.name, group.namespace),
    port: service.port,
  };
  return {
    service: address,
    members: stableAddresses(site, membersOf(site)),
    sentinels: stableAddresses(site, sentinelsOf(site)),
    forwardsWrites: PROTOCOLS[workload].forwardsWrites ?? false,
  };
}

/**
 * Returns a route by pod IP, for a client that cannot reach the cluster's DNS. With a Service, the
 * route leads to the members that the Service selects now. This imitates kube-proxy on a
 * partitioned node, whose endpoints go stale.
 */
export function routeByAddress(site: DatabaseState, service?: ServicePortName): WriteRoute {
  const found = servicesAt(site).find((other) => nameOf(other) === service?.name);
  const members = membersOf(site);
  const selected = members.filter((member) => found && isSelected(found, member));
  return {
    ...routeOf(site, undefined),
    members: podAddresses(selected.length > 0 ? selected : members),
    sentinels: podAddresses(sentinelsOf(site)),
  };
}

/**
 * The names that a client on `node` still resolves when that node is cut off: those of all members,
 * and those of Services that had a member on the node.
 */
export function cachedHostAliases(subject: CheckedApplication, node: string): HostAlias[] {
  return subject.groups.flatMap(({ members, namespace }) =>
    members.flatMap((member) => {
      const { subdomain, nodeName } = member.pod.spec ?? {};
      const services = nodeName === node ? servicesIn(subject, namespace) : [];
      const selecting = services.filter((service) => isSelected(service, member));
      const own = subdomain ? [`${nameOf(member.pod)}.${subdomain}`] : [];
      const hostnames = [...own, ...selecting.map(nameOf)].flatMap((name) => [
        name,
        `${name}.${namespace}`,
        `${name}.${namespace}.svc`,
        domainOf(name, namespace),
      ]);
      const ip = member.pod.status?.podIP;
      return ip && hostnames.length > 0 ? [{ ip, hostnames }] : [];
    }),
  );
}
