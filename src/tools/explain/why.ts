// Reads a cluster and explains what its objects wait for.
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden, notFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { namespaces } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import { listAll } from '../../core/client/list-all.ts';
import { restoreAffects } from '../backup/plan/unfinished-restore.ts';
import { readUnfinishedRestores } from '../backup/unfinished/read-unfinished.ts';
import { explainExpansions } from './explain-expansions.ts';
import { explainReleases } from './explain-releases.ts';
import {
  EXPLAINED_KINDS,
  explainNamespace,
  explainObject,
  hasProblem,
  objectsOfKind,
  worstFirst,
  type ExplainedKind,
} from './plan/explain-any.ts';
import { explainMemberOf, setOfPod } from './plan/explain-object.ts';
import { findNamed, type ClusterFacts } from './plan/facts.ts';
import { explainCustom } from './plan/kinds/explain-custom.ts';
import { explainTerminatingNamespace } from './plan/kinds/explain-terminating-namespace.ts';
import type { DerivedExplanation } from './plan/reason.ts';
import { explainRestore } from './plan/sets/explain-restore.ts';
import { factsInNamespace } from './read-facts.ts';
import { readFactsForKind } from './read-for-kind.ts';
import { writeExplanation, writeStep, type Explanation, type WriteStep } from './written.ts';

export interface WhyOptions {
  readonly clock: Clock;
  /** Absent for all namespaces. */
  readonly namespace?: string;
  /** Without `object`, also explains unhealthy objects other than sets, worst first. */
  readonly withOthers?: boolean;
  /** Gives the full diagnosis also for containers in their first minutes, as after a timeout. */
  readonly isOverdue?: boolean;
  /** Formats a suggested step. By default, commands target kubectl's current context. */
  readonly writeStep?: WriteStep;
  /**
   * What to explain. The default is all sets. Without a name, all objects of the kind are selected.
   * A name requires a namespace.
   */
  readonly object?: { readonly kind: ExplainedKind; readonly name?: string };
  /** Instead of `object`, selects custom resources, each with the sets that it controls. */
  readonly custom?: { readonly resource: ResourceDefinition; readonly name?: string };
}

/** Explains with the permissions of `client`. Throws StatusError, mostly for a missing object. */
export async function why(client: Client, options: WhyOptions): Promise<Explanation[]> {
  const { clock, namespace, object, custom, withOthers = false } = options;
  const kind = object?.kind ?? (withOthers && !custom ? undefined : 'StatefulSet');
  const question = { client, namespace, nowMs: clock.now(), kind, name: (object ?? custom)?.name };
  const { facts: read, unread } = await readFactsForKind({ ...question, isOfOwner: !!custom });
  const facts = { ...read, isOverdue: options.isOverdue };
  const write = options.writeStep ?? writeStep;
  const owners = kind ? [] : await readOwners(client, facts.sets ?? []);
  const ofOwners = owners.map((owner) => explainCustom(owner, facts)).filter(hasProblem);
  const isOfSets = !custom && (kind ?? 'StatefulSet') === 'StatefulSet';
  const expansions = isOfSets ? await explainExpansions(question, facts) : [];
  // The set that was asked for may exist only in the record of its expansion.
  const isAbsent = question.name !== undefined && expansions[0]?.severity === 'down';
  const asked = custom
    ? await explainCustoms(client, { ...custom, namespace }, facts)
    : isAbsent
      ? []
      : explainAsked(options, facts);
  const restores = (
    facts.claims ? await readUnfinishedRestores(client, { ...facts, claims: facts.claims }) : []
  ).filter((restore) => question.name === undefined || restoreAffects(restore, question.name));
  const ofNamespaces = kind ? [] : await explainNamespaces(client, namespace);
  const named =
    object?.name === undefined
      ? undefined
      : findNamed(objectsOfKind(object.kind, facts), object.name);
  const isOfReleases = withOthers && !custom && (!object || named !== undefined);
  const releases = isOfReleases
    ? await explainReleases({ client, namespace, object: named }, facts)
    : [];
  return [
    ...ofNamespaces,
    ...ofOwners,
    ...asked,
    ...expansions,
    ...releases,
    ...restores.map(explainRestore),
  ].map((explanation) => {
    const {
      object: name,
      namespace: place,
      severity,
      summary,
      waits,
      members,
      notes,
    } = explanation;
    const told = { object: name, namespace: place, severity, summary, waits, members, unread };
    return writeExplanation(notes ? { ...told, notes } : told, write);
  });
}

/** Those that are terminating. Many users may not read namespaces, so a refusal is not reported. */
async function explainNamespaces(client: Client, name: string | undefined) {
  const api = client.resource(namespaces);
  const read = async () =>
    name === undefined ? (await listAll(api, {})).items : [await api.get({ name })];
  const found = await read().catch(ignoring(isNotFoundOrForbidden));
  return (found ?? []).filter(isTerminating).map(explainTerminatingNamespace);
}

async function explainCustoms(
  client: Client,
  {
    resource,
    name,
    namespace,
  }: NonNullable<WhyOptions['custom']> & { namespace: string | undefined },
  facts: ClusterFacts,
): Promise<DerivedExplanation[]> {
  const api = client.resource(resource);
  const place = namespace === undefined ? {} : { namespace };
  const objects =
    name === undefined ? (await listAll(api, place)).items : [await api.get({ ...place, name })];
  return objects.flatMap((object) => {
    const own = factsInNamespace(namespaceOf(object), facts);
    const sets = own.sets?.filter((set) => isControlledBy(set, object)) ?? [];
    return [explainCustom(object, own), ...sets.flatMap((set) => explainObject(set, own) ?? [])];
  });
}

function explainAsked(
  { object, withOthers }: WhyOptions,
  facts: ClusterFacts,
): DerivedExplanation[] {
  if (object?.name !== undefined) return [explainNamed(object.kind, object.name, facts)];
  if (object) return worstFirst(explainKinds([object.kind], facts));
  return withOthers ? explainAll(facts) : explainKinds(['StatefulSet', 'OrdinalSet'], facts);
}

/** Explains all sets and all other unhealthy objects across namespaces, worst first. */
export function explainAll(facts: ClusterFacts): DerivedExplanation[] {
  const kinds = Object.keys(EXPLAINED_KINDS) as ExplainedKind[];
  const namespaced = kinds.filter((kind) => EXPLAINED_KINDS[kind].namespaced);
  const names = new Set(namespaced.flatMap((kind) => objectsOfKind(kind, facts)).map(namespaceOf));
  // Conversion webhooks are checked only when their CRD is requested explicitly.
  const ofCluster = explainKinds(['Node', 'CustomResourceDefinition'], {
    ...facts,
    services: undefined,
  });
  return worstFirst([
    ...ofCluster.filter(hasProblem),
    ...[...names].toSorted().flatMap((name) => explainNamespace(factsInNamespace(name, facts))),
  ]);
}

function explainKinds(kinds: readonly ExplainedKind[], facts: ClusterFacts): DerivedExplanation[] {
  const byNamespace = new Map([['', facts]]);
  return kinds
    .flatMap((kind) => objectsOfKind(kind, facts))
    .flatMap((object) => {
      const namespace = namespaceOf(object);
      const own = byNamespace.get(namespace) ?? factsInNamespace(namespace, facts);
      byNamespace.set(namespace, own);
      // Pods are explained without their set here, which would otherwise be repeated for each
      // member.
      return explainObject(object, object.kind === 'Pod' ? { ...own, sets: [] } : own) ?? [];
    });
}

function explainNamed(kind: ExplainedKind, name: string, facts: ClusterFacts): DerivedExplanation {
  const object = findNamed(objectsOfKind(kind, facts), name);
  const explained = object && explainObject(object, facts);
  if (explained) return explained;
  const set = kind === 'Pod' && setOfPod(name, { sets: facts.sets ?? [], pod: undefined });
  if (!set) throw notFound(EXPLAINED_KINDS[kind], name);
  return explainMemberOf(set, name, facts);
}

/**
 * Reads the operators' custom resources that control sets. Reads each owner once, and skips those
 * that the user may not read.
 */
async function readOwners(
  client: Client,
  sets: readonly KubernetesObject[],
): Promise<KubernetesObject[]> {
  const kinds = new KindFinder(client);
  const byOwner = new Map(sets.map((set) => [controllerOf(set)?.uid, set]));
  const reads = [...byOwner.values()].map(async (set) => {
    const owner = controllerOf(set);
    const served = owner && (await kinds.find({ ...owner, metadata: {} }));
    if (!owner || !served?.namespaced) return [];
    const api = client.resource(defineBuiltinResource(owner.apiVersion, [served.name, owner.kind]));
    const object = await api.get({ namespace: namespaceOf(set), name: owner.name });
    return uidOf(object) === owner.uid ? [object] : [];
  });
  const unseen = ignoring(isNotFoundOrForbidden);
  return (await Promise.all(reads.map((read) => read.catch(unseen)))).flatMap(
    (objects) => objects ?? [],
  );
}
