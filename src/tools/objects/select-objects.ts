// Finds the objects that the arguments of a command name.
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import { isObjectName, parseArguments } from '../../core/api/meta/object-arguments.ts';
import { nameOf, namespaceOf, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { notFound, StatusError } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { builtinResources } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import { listAll } from '../../core/client/list-all.ts';
import { fullName, namesResource, resourcesNamed } from '../../core/client/object-words.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { discoverKinds, type Discovery } from '../../core/client/served-kinds.ts';

/** One object, or a collection. */
export interface Selection {
  readonly resource: ResourceDefinition;
  /** Empty for all namespaces, and for a cluster-scoped kind. */
  readonly namespace: string;
  readonly name?: string;
  readonly labelSelector?: string;
}

export interface SelectionOptions {
  readonly selector?: string;
  readonly allNamespaces?: boolean;
  /** The command changes the objects, so it refuses a type that fits several groups. */
  readonly isChange?: boolean;
}

export interface SelectedObject {
  readonly resource: ResourceDefinition;
  readonly object: KubernetesObject;
}

export const argumentError = (
  message: string,
  action = 'name objects as TYPE NAME or as TYPE/NAME',
) => new OrdinalError('ORD_OBJECT', message, { action });

/** `statefulset.apps`, as kubectl prints a kind. */
export const qualifiedKind = ({ kind, group }: ResourceDefinition) =>
  [kind.toLowerCase(), group].filter(Boolean).join('.');

/** Throws OrdinalError `ORD_OBJECT`. */
export async function selectByArguments(
  cluster: OpenCluster,
  words: readonly string[],
  { selector, allNamespaces, isChange = false }: SelectionOptions = {},
): Promise<Selection[]> {
  const parsed = parseArguments(words);
  if (typeof parsed === 'string') throw argumentError(parsed);
  const resourcesOf = resourceFinder(cluster.client, isChange);
  const selections: Selection[] = [];
  for (const { type, ...named } of parsed) {
    for (const resource of await resourcesOf(type.toLowerCase())) {
      if (named.name !== undefined && (selector || (allNamespaces && resource.namespaced))) {
        throw argumentError(
          `a name cannot be combined with ${selector ? '-l' : '-A'}`,
          'omit one of the two',
        );
      }
      const namespace = resource.namespaced && !allNamespaces ? cluster.namespace : '';
      selections.push({
        resource,
        namespace,
        ...named,
        ...(selector && { labelSelector: selector }),
      });
    }
  }
  return selections;
}

/** Every cluster serves these, so the usual commands need no discovery. */
const EVERYWHERE = builtinResources.filter(({ group }) => group === '' || group === 'apps');

function resourceFinder(client: Client, isChange: boolean) {
  let discovery: Promise<Discovery> | undefined;
  return async (type: string): Promise<ResourceDefinition[]> => {
    const known = EVERYWHERE.find((definition) => namesResource(definition, type));
    if (known) return [known];
    const { kinds, failures } = await (discovery ??= discoverKinds(client, undefined, ['list']));
    const fitting = resourcesNamed(kinds.flat(), type);
    if (isChange && fitting.length > 1) {
      throw argumentError(
        `the type "${type}" fits several kinds, so nothing was changed`,
        `use one of their full names: ${fitting.map(fullName).join(', ')}`,
      );
    }
    if (fitting.length > 0) return fitting.slice(0, 1);
    const inCategory = kinds.flatMap(([best]) => (best?.categories.includes(type) ? [best] : []));
    if (inCategory.length > 0) return inCategory;
    const unread =
      failures.size > 0
        ? `, unless it is in ${[...failures.keys()].join(', ')}, which did not answer`
        : '';
    throw argumentError(
      `the server doesn't have a resource type "${type}"${unread}`,
      'use a type such as pods, sts or pvc; `ordinal down` stops an embedded cluster',
    );
  };
}

/** A kind that the server lacks has no objects, so `onError` gets NotFound for its manifests. */
export async function selectByManifests(
  cluster: OpenCluster,
  manifests: readonly KubernetesObject[],
  onError: (error: StatusError) => void,
): Promise<Selection[]> {
  const kinds = new KindFinder(cluster.client);
  const selections: Selection[] = [];
  for (const manifest of manifests) {
    const name = nameOf(manifest);
    const resource = await resourceOf(kinds, manifest);
    if (!isObjectName(name))
      throw argumentError(`"${name}" is not the name of an object`, 'correct the manifest');
    const namespace = resource?.namespaced ? namespaceOf(manifest) || cluster.namespace : '';
    if (resource) selections.push({ resource, namespace, name });
    else onError(notFound({ group: manifest.apiVersion, resource: manifest.kind }, name));
  }
  return selections;
}

export async function resourceOf(
  kinds: KindFinder,
  { apiVersion, kind }: Pick<KubernetesObject, 'apiVersion' | 'kind'>,
): Promise<ResourceDefinition | undefined> {
  const served = await kinds.find({ apiVersion, kind, metadata: {} });
  return (
    served &&
    defineBuiltinResource(apiVersion, [served.name, kind], { cluster: !served.namespaced })
  );
}

/** Like kubectl, a command goes on with the other objects if the server refuses one. */
export const passingRefusalsTo = (onError: (error: StatusError) => void) => (error: unknown) => {
  if (!(error instanceof StatusError)) throw error;
  onError(error);
  return undefined;
};

/** Returns each object once. */
export async function readSelected(
  client: Client,
  selections: readonly Selection[],
  onError: (error: StatusError) => void,
): Promise<SelectedObject[]> {
  const found = new Map<unknown, SelectedObject>();
  for (const selection of selections) {
    const list = await readObjects(client, selection).catch(passingRefusalsTo(onError));
    for (const object of list?.items ?? [])
      found.set(uidOf(object) || object, { resource: selection.resource, object });
  }
  return [...found.values()];
}

export async function readObjects(client: Client, { resource, name, ...where }: Selection) {
  const api = client.resource(resource);
  if (name === undefined) return await listAll(api, where);
  return { items: [await api.get({ namespace: where.namespace, name })], resourceVersion: '' };
}
