// Looks up the Flux objects, Argo CD Applications, operators and autoscalers that own some objects.
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../core/api/meta/status-error.ts';
import { horizontalPodAutoscalers } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import type { Client } from '../../core/client/client.ts';
import { discoverKinds } from '../../core/client/served-kinds.ts';
import { ownerMarksOf, type OwnerMark } from './plan/owner-marks.ts';
import type { Owner } from './plan/suspension.ts';

/**
 * How many levels of owners are followed. An operator's custom resource may be owned by another,
 * and that by Flux.
 */
const DEPTH_MAX = 4;
const USUAL_NAMESPACES: Readonly<Record<string, string>> = {
  'Argo CD': 'argocd',
  Flux: 'flux-system',
};

export interface FoundOwners {
  /** Outer owners come before the owners that they manage. */
  readonly owners: readonly Owner[];
  /**
   * The marks that name an owner which does not exist in this cluster. Such an owner may run in
   * another cluster.
   */
  readonly absent: readonly OwnerMark[];
  /** `HorizontalPodAutoscaler web`. */
  readonly autoscalers: readonly string[];
}

/** `objects` are in one namespace, and may also be those of a backup. */
export async function findOwners(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<FoundOwners> {
  const autoscalers = await autoscalersOf(client, objects);
  const lookup = new OwnerLookup(client, namespaceOf(objects[0] ?? {}));
  const owners = new Map<string, Owner>();
  const absent = new Set<OwnerMark>();
  let owned = [...objects, ...autoscalers];
  for (let depth = 0; depth < DEPTH_MAX && owned.length > 0; depth++) {
    const marks = new Map(owned.flatMap(ownerMarksOf).map((mark) => [JSON.stringify(mark), mark]));
    owned = [];
    for (const mark of marks.values()) {
      const owner = await lookup.find(mark);
      if (!owner && !mark.isGuess) absent.add(mark);
      if (!owner || owners.has(owner.title)) continue;
      owners.set(owner.title, owner);
      if (mark.tool === 'operator' && owner.live) owned.push(owner.live);
    }
  }
  const isOperator = ({ role }: Owner) => Number(role === 'operator');
  return {
    owners: [...owners.values()].toReversed().toSorted((a, b) => isOperator(a) - isOperator(b)),
    absent: [...absent],
    autoscalers: autoscalers
      .filter((autoscaler) => !controllerOf(autoscaler))
      .map((autoscaler) => `HorizontalPodAutoscaler ${nameOf(autoscaler)}`),
  };
}

/** Describes a workload as the Owner of its pods. */
export function asOwner(live: KubernetesObject): Owner {
  const [group = '', version = ''] = live.apiVersion.split('/');
  const { kind } = live;
  const place = namespacedName(live);
  const resource = `${kind.toLowerCase()}s`;
  const title = `${kind} ${keyOf(live)}`;
  return { title, role: 'workload', group, version, kind, resource, ...place, live };
}

export const apiOf = (client: Client, { group, version, resource, kind }: Owner) =>
  client.resource(defineBuiltinResource(`${group}/${version}`, [resource, kind]));

async function autoscalersOf(client: Client, objects: readonly KubernetesObject[]) {
  const namespace = namespaceOf(objects[0] ?? {});
  const api = client.resource(horizontalPodAutoscalers);
  const list = await api.list({ namespace }).catch(ignoring(isNotFoundOrForbidden));
  return (list?.items ?? []).filter(({ spec }) =>
    objects.some(
      (object) =>
        object.kind === spec?.scaleTargetRef.kind && nameOf(object) === spec.scaleTargetRef.name,
    ),
  );
}

class OwnerLookup {
  readonly #client: Client;
  readonly #namespace: string;
  readonly #kinds = new Map<string, Promise<ResourceDefinition[]>>();

  constructor(client: Client, namespace: string) {
    this.#client = client;
    this.#namespace = namespace;
  }

  /** An owner that the user may not read is assumed to be active. */
  async find(mark: OwnerMark): Promise<Owner | undefined> {
    const { tool, group, kind, name } = mark;
    const definition = (await this.#kindsOf(group)).find(
      (resourceDefinition) => resourceDefinition.kind === kind,
    );
    if (!definition?.namespaced) return undefined;
    const live = await this.#read(definition, mark).catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      return mark.isGuess ? undefined : ('hidden' as const);
    });
    if (!live) return undefined;
    const known = live === 'hidden' ? undefined : live;
    const namespace = known?.metadata.namespace ?? mark.namespace ?? USUAL_NAMESPACES[tool] ?? '';
    const who = tool === 'operator' ? 'the operator of' : tool;
    const { version, resource } = definition;
    const title = `${who} ${kind} ${namespace}/${name}`;
    const role = tool === 'operator' ? 'operator' : 'deployer';
    const isUnconfirmed = known && deploysTo(known, this.#namespace) === undefined;
    const place = { group, version, kind, resource, namespace, name };
    return { title, role, ...place, live: known, ...(isUnconfirmed && { isUnconfirmed }) };
  }

  async #read(definition: ResourceDefinition, { namespace, name }: OwnerMark) {
    const api = this.#client.resource(definition);
    const candidates =
      namespace === undefined
        ? (await api.list({ fieldSelector: `metadata.name=${name}` })).items
        : [await api.get({ namespace, name }).catch(ignoring(isNotFound))];
    return candidates.find((object) => object && deploysTo(object, this.#namespace) !== false);
  }

  #kindsOf(group: string): Promise<ResourceDefinition[]> {
    const isOfGroup = (version: string) => version.startsWith(`${group}/`);
    const kinds =
      this.#kinds.get(group) ??
      discoverKinds(this.#client, isOfGroup).then((found) => found.kinds.flat());
    this.#kinds.set(group, kinds);
    return kinds;
  }
}

interface Deployer {
  readonly spec?: {
    readonly destination?: { readonly namespace?: string };
    readonly targetNamespace?: string;
  };
  readonly status?: {
    readonly resources?: readonly { readonly namespace?: string }[];
    readonly inventory?: { readonly entries?: readonly { readonly id?: string }[] };
  };
}

/**
 * Whether the owner deploys to the namespace, according to its own spec and status. An object's
 * labels and annotations are not trusted, because they can be copied or forged. Undefined if the
 * owner lists no resources, because a chart may write to any namespace.
 */
function deploysTo(owner: KubernetesObject, namespace: string): boolean | undefined {
  const { spec, status } = owner as Deployer;
  const declared = [namespaceOf(owner), spec?.destination?.namespace, spec?.targetNamespace];
  const listed = [
    ...(status?.resources ?? []).map((resource) => resource.namespace),
    ...(status?.inventory?.entries ?? []).map(({ id }) => id?.split('_')[0]),
  ].filter(Boolean);
  if ([...declared, ...listed].includes(namespace)) return true;
  return listed.length > 0 || spec?.destination?.namespace ? false : undefined;
}
