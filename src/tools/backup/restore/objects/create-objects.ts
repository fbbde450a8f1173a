// Creates objects of any kind unless they exist, and gives them their owners, whose UIDs differ
// from those in the backup.
import type {
  CustomResourceDefinition,
  OwnerReference,
} from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFound,
  StatusError,
} from '../../../../core/api/meta/status-error.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { type Warn } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { KindFinder, type ServedKind } from '../../../../core/client/kind-finder.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { adoptsClaims } from '../../../catalog/plan/judge-recovery.ts';
import { withoutAssignedFields } from '../../objects/stored-objects.ts';
import { userAdditionsPatch, differsFromLiveObject } from './existing-objects.ts';

/** How long the server may take to serve the kind of a new CRD. */
const KIND_MS_MAX = 30_000;

export interface ObjectCreatorOptions {
  /**
   * The name of the backup. Each new object is annotated with it until the object is complete, so
   * that another run can finish the object.
   */
  readonly backup?: string;
  /** Owners that already exist in this cluster. */
  readonly owners?: readonly OwnerReference[];
  /**
   * If this is set, a Secret or ConfigMap whose owner was not restored is attached to a live owner
   * of the same name. If there is no such owner, `warn` is called.
   */
  readonly warn?: Warn;
}

/**
 * Creates an object in two steps, if it cannot be created in its final form: `first` is created,
 * and `finish` completes it.
 */
export interface TwoStepCreation {
  readonly first: KubernetesObject;
  finish(path: string): Promise<void>;
}

export const objectCreator = (client: Client, options: ObjectCreatorOptions = {}) =>
  new ObjectCreator(client, options);

export class ObjectCreator {
  /** The objects that this run has created. */
  readonly created = new Set<KubernetesObject>();
  /** The objects that existed with other contents, and were left unchanged. */
  readonly differing = new Set<KubernetesObject>();
  /** False as long as this run has written nothing. */
  hasWritten = false;
  readonly #client: Client;
  readonly #backup: string | undefined;
  readonly #warn: ObjectCreatorOptions['warn'];
  #kinds: KindFinder;
  /** The groups and kinds of CRDs whose kinds have not been looked up yet. */
  readonly #expectedKinds = new Set<string>();
  /** The name and UID of each live owner, keyed by the UID that it has in the backup. */
  readonly #owners = new Map<string, Pick<OwnerReference, 'name' | 'uid'>>();
  /** The paths of the objects whose owners did not exist when they were created. */
  readonly #unowned = new Map<KubernetesObject, string>();
  /**
   * The UIDs of the live custom resources whose operators adopt PVCs themselves. Restored PVCs get
   * no owner reference to these resources, because the operators expect unowned PVCs.
   */
  readonly #adopters = new Set<string>();

  constructor(client: Client, { backup, owners = [], warn }: ObjectCreatorOptions) {
    this.#warn = warn;
    this.#client = client;
    this.#backup = backup;
    this.#kinds = new KindFinder(client);
    for (const { name, uid } of owners) this.#owners.set(uid, { name, uid });
  }

  /** Throws OrdinalError `ORD_RESTORE`, with the server's error as its cause. */
  async make(objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) await this.makeOne(object);
  }

  async makeOne(object: KubernetesObject, stages?: TwoStepCreation): Promise<void> {
    await this.#makeOne(object, stages).catch((cause: unknown) => {
      throw failure(object, cause);
    });
  }

  /** Like `makeOne`, for an object that was created elsewhere. Throws if it does not exist. */
  async completeOne(object: KubernetesObject): Promise<void> {
    await this.#makeOne(object, 'existing').catch((cause: unknown) => {
      throw failure(object, cause);
    });
  }

  /** The objects that `giveOwners` has yet to complete. */
  get unowned(): KubernetesObject[] {
    return [...this.#unowned.keys()];
  }

  /**
   * Adds the object's owner references. References to owners that were not restored are dropped,
   * because the garbage collector would otherwise delete the object.
   */
  async giveOwners(object: KubernetesObject): Promise<void> {
    const path = this.#unowned.get(object)!;
    try {
      await this.#findOwners(object);
      const live = await this.#get(path);
      if (live) await this.#complete(object, { live, path });
    } catch (cause) {
      throw failure(object, cause);
    }
  }

  async #makeOne(
    object: KubernetesObject,
    how: TwoStepCreation | 'existing' | undefined,
  ): Promise<void> {
    const stages = how === 'existing' ? undefined : how;
    const collection = collectionOf(object, await this.#kindOf(object));
    const path = `${collection}/${encodeURIComponent(nameOf(object))}`;
    const live =
      how === 'existing'
        ? await this.#get(path)
        : await this.#createOrGet(object, { collection, path, first: stages?.first });
    if (!live) throw new OrdinalError('ORD_RESTORE', 'it was deleted during the restore');
    this.#owners.set(uidOf(object), { name: nameOf(live), uid: uidOf(live) });
    if (adoptsClaims(live)) this.#adopters.add(uidOf(live));
    if (groupKindOf(object) === 'apiextensions.k8s.io/CustomResourceDefinition') {
      const { group, names } = (object as CustomResourceDefinition).spec;
      this.#expectedKinds.add(`${group}/${names.kind}`);
    }
    const isMarked =
      !!this.#backup && live.metadata.annotations?.[RESTORING_ANNOTATION] === this.#backup;
    if (!isMarked && !this.created.has(object)) return await this.#keep(object, { live, path });
    await stages?.finish(path);
    const { ownerReferences = [] } = object.metadata;
    if (this.#ownersOf(object).length < ownerReferences.length) this.#unowned.set(object, path);
    if (!this.#unowned.has(object) || !isMarked) await this.#complete(object, { live, path });
  }

  /**
   * Looks up the live owners of a Secret or ConfigMap by name. Controllers that generate Secrets
   * refuse to update a Secret that they do not own.
   */
  async #findOwners(object: KubernetesObject): Promise<void> {
    if (!this.#warn || !['/Secret', '/ConfigMap'].includes(groupKindOf(object))) return;
    for (const { apiVersion, kind, name, uid } of object.metadata.ownerReferences ?? []) {
      if (this.#owners.has(uid)) continue;
      const served = await this.#kinds.find({ apiVersion, kind, metadata: {} });
      const metadata = served?.namespaced ? { namespace: namespaceOf(object) } : {};
      const collection = served && collectionOf({ apiVersion, kind, metadata }, served);
      const reading = collection && this.#get(`${collection}/${encodeURIComponent(name)}`);
      const owner = reading && (await reading.catch(ignoring(isForbidden)));
      if (owner && !isTerminating(owner)) this.#owners.set(uid, { name, uid: uidOf(owner) });
      else {
        this.#warn(
          `${titleOf(object)} was restored without its owner, ${kind} ${name}, which was not found; its controller may refuse to update it`,
        );
      }
    }
  }

  async #kindOf(object: KubernetesObject): Promise<ServedKind> {
    const look = async () => {
      const found = await this.#kinds.find(object).catch((error: unknown) => {
        this.#kinds = new KindFinder(this.#client);
        throw error;
      });
      // The finder caches what it has read, and CRDs may have been created since.
      if (!found) this.#kinds = new KindFinder(this.#client);
      return found;
    };
    const kind = `${object.kind} of ${object.apiVersion}`;
    const found = this.#expectedKinds.delete(groupKindOf(object))
      ? await pollUntilDefined(look, { timeoutMs: KIND_MS_MAX, what: `the cluster serves ${kind}` })
      : ((await look()) ?? (await look()));
    if (found) return found;
    throw new OrdinalError('ORD_RESTORE', `the cluster does not serve ${kind}`);
  }

  async #createOrGet(
    object: KubernetesObject,
    place: { collection: string; path: string; first: KubernetesObject | undefined },
  ): Promise<KubernetesObject> {
    const { uid: _uid, ownerReferences: _owners, managedFields: _fields, ...own } = object.metadata;
    const owners = this.#ownersOf(object);
    const mark = this.#backup && { [RESTORING_ANNOTATION]: this.#backup };
    const annotations = { ...own.annotations, ...place.first?.metadata.annotations, ...mark };
    const metadata = {
      ...own,
      ...(Object.keys(annotations).length > 0 && { annotations }),
      ...(owners.length > 0 && { ownerReferences: owners }),
    };
    // Backups of earlier versions contain the ephemeral containers of pods, which a new pod must
    // not have.
    const content = object.kind === 'Pod' ? withoutAssignedFields(object) : object;
    const body = { ...(place.first ?? content), metadata };
    try {
      const request = { method: 'POST', path: place.collection, body } as const;
      const created = await this.#client.transport.request(request);
      this.created.add(object);
      this.hasWritten = true;
      return created as unknown as KubernetesObject;
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      // The object may exist even if the error is not AlreadyExists, because quotas, webhooks and
      // node ports are checked before the name.
      const existing = await this.#get(place.path).catch((unread: unknown) => {
        if (isAlreadyExists(error)) throw unread;
        return undefined;
      });
      if (existing) return existing;
      throw error;
    }
  }

  async #keep(object: KubernetesObject, { live, path }: Live): Promise<void> {
    const additions = userAdditionsPatch(live, object);
    const kept = additions ? await this.#patch(path, additions) : live;
    if (differsFromLiveObject(kept, object)) this.differing.add(object);
  }

  /**
   * Adds the object's owner references and managed fields, and removes the restore's annotation.
   * The server ignores `managedFields` on create, so they need this separate request.
   */
  async #complete(object: KubernetesObject, { live, path }: Live): Promise<void> {
    const { ownerReferences: present = [], uid, resourceVersion } = live.metadata;
    const hasController = present.some(({ controller }) => controller);
    const added = this.#ownersOf(object).filter(
      (owner) =>
        !present.some((reference) => reference.uid === owner.uid) &&
        !(owner.controller && hasController),
    );
    const { managedFields } = object.metadata;
    const changes = {
      ...(added.length > 0 && { resourceVersion, ownerReferences: [...present, ...added] }),
      ...(managedFields && { managedFields }),
      ...(this.#backup && { annotations: { [RESTORING_ANNOTATION]: null } }),
    };
    if (Object.keys(changes).length === 0) return;
    // A Job that is deleted when it has finished may be gone already.
    await this.#patch(path, { metadata: { uid, ...changes } }).catch(ignoring(isNotFound));
  }

  #ownersOf(object: KubernetesObject): OwnerReference[] {
    return (object.metadata.ownerReferences ?? []).flatMap((owner) => {
      const restored = this.#owners.get(owner.uid);
      if (!restored || (isClaim(object) && this.#adopters.has(restored.uid))) return [];
      return [{ ...owner, ...restored }];
    });
  }

  async #get(path: string): Promise<KubernetesObject | undefined> {
    const reply = this.#client.transport.request({ method: 'GET', path });
    return (await reply.catch(ignoring(isNotFound))) as unknown as KubernetesObject | undefined;
  }

  async #patch(path: string, body: object): Promise<KubernetesObject> {
    const contentType = 'application/merge-patch+json';
    this.hasWritten = true;
    const reply = this.#client.transport.request({ method: 'PATCH', path, contentType, body });
    return (await reply) as unknown as KubernetesObject;
  }
}

interface Live {
  readonly live: KubernetesObject;
  readonly path: string;
}

/**
 * Returns the API path of the object's collection. Throws if the object's namespace contradicts the
 * scope of its kind: the server would ignore the namespace, so a cluster-scoped object could pass
 * as a namespaced one.
 */
export function collectionOf(object: KubernetesObject, kind: ServedKind): string {
  const namespace = namespaceOf(object);
  if (kind.namespaced === (namespace === '')) {
    const scope = kind.namespaced ? 'namespaced, but it has no' : 'cluster-scoped, but it has a';
    throw new OrdinalError('ORD_RESTORE', `its kind is ${scope} namespace in the backup`);
  }
  const scope = kind.namespaced ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  return `${kind.root}${scope}/${kind.name}`;
}

function failure(object: KubernetesObject, cause: unknown): OrdinalError {
  const message = `${object.kind}/${nameOf(object)}: ${errorMessage(cause)}`;
  return new OrdinalError('ORD_RESTORE', message, { cause });
}
