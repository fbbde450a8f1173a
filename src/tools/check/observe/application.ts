// The checked application in one cluster: reads its objects.
import type { Job, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import * as resources from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { KindFinder } from '../../../core/client/kind-finder.ts';
import type { CheckedCluster } from '../checked-cluster.ts';
import type { ApplicationState, Owner } from '../plan/application-state.ts';
import {
  CLIENT_LABELS,
  groupOf,
  checkedApplicationOf,
  type PodGroup,
  type CheckedApplication,
} from '../plan/subject.ts';

const CONTROLLERS = [
  resources.statefulSets,
  ordinalSets,
  resources.deployments,
] as unknown as readonly ResourceDefinition[];
const SETTINGS = [
  resources.services,
  resources.configMaps,
  resources.secrets,
] as unknown as readonly ResourceDefinition[];

/** The kinds of which an application consists. Those that create others come first. */
export const APPLICATION_KINDS = [
  ...CONTROLLERS,
  jobs,
  resources.podDisruptionBudgets,
  resources.persistentVolumeClaims,
  ...SETTINGS,
  resources.endpoints,
  resources.leases,
] as unknown as readonly ResourceDefinition[];

/**
 * A key for an object. A controlled pod is identified by its group, so that it is still recognized
 * as installed by `--setup` after it has been replaced.
 */
function identityOf(object: KubernetesObject): string {
  const isMember = object.kind === 'Pod' && controllerOf(object);
  return isMember
    ? `${namespaceOf(object)}/${groupOf(object as Pod)}`
    : `${object.kind}/${keyOf(object)}`;
}

const isClient = ({ metadata }: KubernetesObject): boolean =>
  Object.keys(CLIENT_LABELS).some((key) => metadata.labels?.[key]);

/** What an installation and its copies share. */
export interface Installation {
  /** The objects that existed before the application was installed. */
  readonly foreign: ReadonlySet<string>;
  /** For groups without a readiness probe: the ports on which their members listen when healthy. */
  readonly ports: Map<string, Set<number>>;
  /** The folder in which the user's commands keep what they need later, such as unseal keys. */
  readonly stateFolder: string;
}

export class Application {
  readonly cluster: CheckedCluster;
  readonly client: Client;
  readonly installation: Installation;
  /**
   * The expected groups of pods that an operator creates directly. They are remembered here,
   * because no object specifies their replica count.
   */
  readonly expected = new Map<string, PodGroup>();
  /** The container starts for which `--after-restart` has succeeded. */
  readonly initialized = new Set<string>();
  readonly #kinds: KindFinder;
  /** The member name of each pod of a Deployment, by UID. */
  readonly #names = new Map<string, string>();

  constructor(cluster: CheckedCluster, installation: Installation) {
    this.cluster = cluster;
    this.client = cluster.client;
    this.installation = installation;
    this.#kinds = new KindFinder(cluster.client);
  }

  /** The same application in a copy of its cluster. */
  in(cluster: CheckedCluster): Application {
    const copy = new Application(cluster, this.installation);
    for (const [object, group] of this.expected) copy.expected.set(object, group);
    return copy;
  }

  /** Returns a new Application that consists of the objects created from now on. */
  async next(): Promise<Application> {
    const objects = [
      ...(await this.#listAll(APPLICATION_KINDS)),
      ...(await this.list(resources.pods)),
    ];
    return new Application(this.cluster, {
      ...this.installation,
      foreign: new Set(objects.map(identityOf)),
    });
  }

  includes(object: KubernetesObject): boolean {
    return !this.installation.foreign.has(identityOf(object)) && !isClient(object);
  }

  get selection(): { namespace?: string } {
    const { namespace } = this.cluster;
    return namespace === undefined ? {} : { namespace };
  }

  async list<T extends KubernetesObject>(kind: ResourceDefinition<T>): Promise<T[]> {
    const list = await this.client.resource(kind).list(this.selection).catch(ignoring(isNotFound));
    return (list?.items ?? []).filter((object) => this.includes(object));
  }

  async #listAll(kinds: readonly ResourceDefinition[]): Promise<KubernetesObject[]> {
    return (await Promise.all(kinds.map((kind) => this.list(kind)))).flat();
  }

  async read(): Promise<ApplicationState> {
    // Controllers are read first, so that a status is never newer than the pods.
    const controllers = await this.#listAll(CONTROLLERS);
    const [ownJobs, pods] = await Promise.all([this.list<Job>(jobs), this.list(resources.pods)]);
    const subject = checkedApplicationOf([...controllers, ...pods]);
    const groups = this.#withExpected(subject.groups.map((group) => this.#withNames(group)));
    const found = await Promise.all(groups.map((group) => this.ownerOf(group)));
    const owners = new Map(
      found.flatMap((entry) => (entry ? [[uidOf(entry.owner), entry.owner]] : [])),
    );
    return { ...subject, groups, owners: [...owners.values()], jobs: ownJobs, pods };
  }

  /**
   * Also reads the Services, ConfigMaps and Secrets, including those that `--setup` has created.
   */
  async readSubject(): Promise<CheckedApplication> {
    const lists = SETTINGS.map((kind) => this.client.resource(kind).list(this.selection));
    const [{ groups, objects, owners }, ...settings] = await Promise.all([this.read(), ...lists]);
    const others = settings.flatMap(({ items }) => items).filter((object) => !isClient(object));
    return { groups, objects: [...objects, ...owners, ...others] };
  }

  /**
   * Remembers the size of each group of operator-managed pods. From now on, such a group counts as
   * not ready if it has fewer members.
   */
  expectMembers({ groups }: CheckedApplication): void {
    this.expected.clear();
    for (const group of groups) if (!group.controller) this.expected.set(group.object, group);
  }

  #withExpected(groups: readonly PodGroup[]): PodGroup[] {
    const absent = [...this.expected.values()].filter(
      (group) => !groups.some(({ object }) => object === group.object),
    );
    return [...groups, ...absent.map((group) => ({ ...group, members: [] }))].map((group) => ({
      ...group,
      replicas: Math.max(group.replicas, this.expected.get(group.object)?.replicas ?? 0),
    }));
  }

  #withNames(group: PodGroup): PodGroup {
    if (group.kind !== 'Deployment') return group;
    const members = group.members.map((member) => ({
      ...member,
      name: this.nameOf(
        member.pod,
        group.members.map(({ pod }) => pod),
      ),
    }));
    return {
      ...group,
      members: members.sort((left, right) =>
        left.name.localeCompare(right.name, 'en', { numeric: true }),
      ),
    };
  }

  /**
   * The name of a member. A new pod of a Deployment takes the lowest number that `peers` do not
   * use.
   */
  nameOf(pod: Pod, peers: readonly Pod[]): string {
    const [kind, name] = groupOf(pod).split('/');
    if (kind !== 'deployment') return pod.metadata.name ?? '';
    const known = this.#names.get(uidOf(pod));
    if (known !== undefined) return known;
    const staying = peers.filter(({ metadata }) => !metadata.deletionTimestamp);
    const taken = new Set(staying.map((peer) => this.#names.get(uidOf(peer))));
    let number = 0;
    while (taken.has(`${name}#${number}`)) number += 1;
    this.#names.set(uidOf(pod), `${name}#${number}`);
    return `${name}#${number}`;
  }

  /** The custom resource that controls a group, with its path in the API. */
  async ownerOf(group: PodGroup): Promise<{ owner: Owner; path: string } | undefined> {
    const owned =
      group.controller ?? (group.members[0] ?? this.expected.get(group.object)?.members[0])?.pod;
    const reference = owned && controllerOf(owned);
    const kind = reference && (await this.#kinds.find({ ...reference, metadata: {} }));
    if (!reference || !kind) return undefined;
    const scope = kind.namespaced ? `/namespaces/${group.namespace}` : '';
    const path = `${kind.root}${scope}/${kind.name}/${encodeURIComponent(reference.name)}`;
    const read = this.client.transport.request({ method: 'GET', path });
    const owner = await read.catch(ignoring(isNotFound));
    return owner ? { owner: owner as unknown as Owner, path } : undefined;
  }
}
