// The graph of owner references, built on the informers of all resources.
import type { OwnerReference } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { storedVersionConversion } from '../../../core/api/other-forms.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources, events } from '../../../core/api/resources.ts';
import type { Informer, InformerFactory } from '../../../core/client/informer.ts';

const BY_OWNER = 'owner';
const BY_UID = 'uid';

export interface GraphNode {
  readonly resource: ResourceDefinition;
  readonly object: KubernetesObject;
}

export interface GraphNodeName {
  readonly resource: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
}

/** Work queue key of an object. */
export function nodeKey({ resource, object }: GraphNode): string {
  return JSON.stringify([typeKey(resource), namespaceOf(object), nameOf(object)]);
}

function typeKey(resource: ResourceDefinition): string {
  return `${groupVersion(resource)}/${resource.resource}`;
}

export class OwnerGraph {
  readonly #informers = new Map<string, Informer<KubernetesObject>>();
  readonly #byKind = new Map<string, ResourceDefinition>();

  constructor(factory: InformerFactory) {
    // Skip events, which are many and own nothing, and alternative versions of the same objects.
    const resources = builtinResources.filter(
      (resource) =>
        resource.resource !== events.resource &&
        resource.verbs.includes('watch') &&
        storedVersionConversion(resource) === undefined,
    );
    for (const resource of resources) this.add(factory.informer(resource), [resource]);
  }

  /**
   * The informers, keyed by group, version and resource. Those of custom resources are added and
   * removed at run time.
   */
  get informers(): ReadonlyMap<string, Informer<KubernetesObject>> {
    return this.#informers;
  }

  /** Adds an informer. `kinds` are the versions by which owner references may name its objects. */
  add(informer: Informer<KubernetesObject>, kinds: readonly ResourceDefinition[]): void {
    const { resource } = informer;
    this.#informers.set(typeKey(resource), informer);
    for (const kind of kinds) this.#byKind.set(`${groupVersion(kind)}/${kind.kind}`, resource);
    informer.addIndex(BY_OWNER, ({ metadata }) =>
      (metadata.ownerReferences ?? []).map(({ uid }) => uid),
    );
    informer.addIndex(BY_UID, ({ metadata }) => [metadata.uid ?? '']);
  }

  /** Forgets the objects of an informer. */
  remove({ resource }: Informer<KubernetesObject>): void {
    this.#informers.delete(typeKey(resource));
    for (const [kind, known] of this.#byKind) if (known === resource) this.#byKind.delete(kind);
  }

  /** The object of a key from nodeKey(), as cached. */
  find(key: string): GraphNode | undefined {
    const [type = '', namespace = '', name = ''] = JSON.parse(key) as string[];
    const informer = this.informers.get(type);
    const object = informer?.lister.get({ namespace, name });
    return informer && object ? { resource: informer.resource, object } : undefined;
  }

  dependentsOf(uid: string): GraphNode[] {
    return this.#byIndex(BY_OWNER, uid);
  }

  /** The objects that have an owner reference to `kind`, in any API version. */
  dependentsOfKind(kind: ResourceDefinition): GraphNode[] {
    return [...this.informers.values()].flatMap(({ lister, resource }) =>
      lister
        .list()
        .filter(({ metadata }) =>
          metadata.ownerReferences?.some((reference) => this.resourceOf(reference) === kind),
        )
        .map((object) => ({ resource, object })),
    );
  }

  /** The object with this UID, as a list that is empty if the object is not cached. */
  withUid(uid: string): GraphNode[] {
    return this.#byIndex(BY_UID, uid);
  }

  /** Undefined for kinds that are not served. */
  resourceOf({ apiVersion, kind }: OwnerReference): ResourceDefinition | undefined {
    return this.#byKind.get(`${apiVersion}/${kind}`);
  }

  cached({ resource, namespace, name }: GraphNodeName): KubernetesObject | undefined {
    const informer = this.#informers.get(typeKey(resource));
    return informer?.lister.get({ namespace, name });
  }

  #byIndex(index: string, value: string): GraphNode[] {
    return [...this.informers.values()].flatMap(({ lister, resource }) =>
      lister.byIndex(index, value).map((object) => ({ resource, object })),
    );
  }
}
