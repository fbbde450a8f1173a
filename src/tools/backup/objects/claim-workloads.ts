// The workloads that would start pods on some PVCs: those in the cluster, and those of the backup,
// which their owner may apply at any moment.
import { podTemplatesOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { LabelSelector, Pod, PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { ordinalSets, isSet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import { cronJobs, daemonSets, jobs } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { deployments, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { POD_NAME_LABEL } from '../../../core/volume-copy/plan/member.ts';
import { withAcceptedSpecs } from '../../../core/workload/accepted-set.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { asOwner, findOwners } from '../../owners/find-owners.ts';
import type { Owner } from '../../owners/plan/suspension.ts';
import { namedClaims } from './claim-users.ts';
import { isTemporaryObject, isUserCreated } from './stored-objects.ts';

export interface ClaimWorkload {
  /** A workload, or a pod that belongs to none. */
  readonly object: KubernetesObject;
  /** False if only the backup has it in this form. */
  readonly isLive: boolean;
  readonly template: PodTemplateSpec;
  readonly claims: readonly string[];
  /** Each PVC belongs to one member of a set. */
  readonly isOfMembers: boolean;
  /** Selects the pods that would use these PVCs. Undefined if they have no labels. */
  readonly selector: LabelSelector | undefined;
}

const KINDS: readonly ResourceDefinition[] = [
  statefulSets,
  ordinalSets,
  deployments,
  daemonSets,
  cronJobs,
  jobs,
];
/** These labels differ between the pods that a controller creates from one template. */
const OF_ONE_POD = /(controller-uid|job-name|-hash|completion-index)$/;

/**
 * Lists the workloads of a namespace. Kinds that the user may not list are skipped, and are later
 * detected only through their pods.
 */
export async function listWorkloads(
  client: Client,
  namespace: string,
): Promise<KubernetesObject[]> {
  const lists = await Promise.all(
    KINDS.map((kind) =>
      listAll(client.resource(kind), { namespace }).catch(ignoring(isNotFoundOrForbidden)),
    ),
  );
  const workloads = lists.flatMap((list) => list?.items ?? []).filter(isUserCreated);
  return await withAcceptedSpecs(workloads, client);
}

export interface LiveAndStoredWorkloads {
  readonly live: readonly KubernetesObject[];
  readonly stored: readonly KubernetesObject[];
  readonly pods: readonly Pod[];
}

/**
 * Returns the workloads and standalone pods that use the PVCs. All arguments have to be from one
 * namespace.
 */
export function claimWorkloads(
  claims: readonly string[],
  { live, stored, pods }: LiveAndStoredWorkloads,
): ClaimWorkload[] {
  const describe = (objects: readonly KubernetesObject[], isLive: boolean) =>
    objects
      .flatMap((object) => workloadOf(object, claims))
      .map((workload) => ({ ...workload, isLive }));
  const known = describe(live, true);
  const isOfKnown = (pod: Pod) => known.some((workload) => isPodOf(workload, pod));
  const others = pods.filter(
    (pod) => !isTerminal(pod) && !isTerminating(pod) && !isTemporaryObject(pod) && !isOfKnown(pod),
  );
  return [...known, ...describe(others, true), ...describe(stored, false)];
}

export function isPodOf({ object, selector }: ClaimWorkload, pod: Pod): boolean {
  if (selector) return matches(selectorFromObject(selector), pod.metadata.labels);
  // The Jobs of a CronJob are named after it.
  return controllerOf(pod)?.name.startsWith(nameOf(object)) === true;
}

function workloadOf(object: KubernetesObject, wanted: readonly string[]) {
  const templates = podTemplatesOf(object);
  const named = wanted.filter((claim) =>
    templates.some((candidate) => namedClaims(candidate).has(claim)),
  );
  const ordinals = new Map(
    wanted.flatMap((claim) => {
      const parts = isSet(object) ? memberClaimParts(claim, object) : undefined;
      return parts ? [[claim, parts.ordinal] as const] : [];
    }),
  );
  const claims = [...named, ...ordinals.keys()];
  if (claims.length === 0) return [];
  const template = templates.find(({ spec }) => spec?.nodeName) ?? templates[0]!;
  // The other members of a set keep running.
  const values = [...new Set(ordinals.values())]
    .toSorted()
    .map((ordinal) => `${nameOf(object)}-${ordinal}`);
  const members = { matchExpressions: [{ key: POD_NAME_LABEL, operator: 'In', values }] };
  const isOfMembers = named.length === 0;
  const selector = isOfMembers ? members : selectorOf(object, template);
  return [{ object, template, claims, isOfMembers, selector }];
}

function selectorOf(object: KubernetesObject, { metadata }: PodTemplateSpec) {
  const { selector } = (object as { spec?: { selector?: LabelSelector } }).spec ?? {};
  if (object.apiVersion.startsWith('apps') && selector) return selector;
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !OF_ONE_POD.test(key));
  return labels.length > 0 ? { matchLabels: Object.fromEntries(labels) } : undefined;
}

/** Why no blocker can keep the workload's pods from starting. */
export function blockerObstacle({ object, template, selector }: ClaimWorkload): string | undefined {
  if (!selector) return 'its pods have no labels';
  if (object.kind !== 'Pod') return template.spec?.nodeName && 'its pod template sets nodeName';
  const controller = controllerOf(object);
  // An operator may give the next pod other labels, or replace the PVC of a pod that stays pending.
  const isOfOperator = controller?.apiVersion.includes('.');
  return isOfOperator ? `${controller?.kind} ${controller?.name} creates its pods` : undefined;
}

/** The owners of the workloads, and then the workloads themselves, which own their pods. */
export async function readWorkloadOwners(
  client: Client,
  workloads: readonly ClaimWorkload[],
): Promise<Owner[]> {
  if (workloads.length === 0) return [];
  const { owners } = await findOwners(
    client,
    workloads.map(({ object }) => object),
  );
  const live = workloads.filter(({ isLive, object }) => isLive && object.kind !== 'Pod');
  return [...owners, ...live.map(({ object }) => asOwner(object))];
}
