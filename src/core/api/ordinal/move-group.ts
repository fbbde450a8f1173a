// A group is what a move takes besides sets: Deployments, CronJobs, and the PVCs of no member. It
// moves like a set with one member, and a ConfigMap in each cluster has that set's annotations.
import type { ManagedFieldsEntry } from '../generated/types.ts';
import { namespaceOf, type KubernetesObject } from '../meta/object.ts';

export const GROUP_KIND = 'ConfigMap';

/** The label of a group's ConfigMap. */
export const GROUP_LABEL = 'ordinal.dev/move-group';
/** On each workload of a group while it moves: what the user has named, such as `release/shop`. */
export const MOVES_WITH = 'ordinal.dev/moves-with';
/** On those in the cluster where the move began: the other cluster's kubeconfig context. */
export const MOVES_TO = 'ordinal.dev/moves-to';
/** On the ConfigMap that a move leaves behind: the PVCs whose storage the other cluster uses. */
export const SHARED_STORAGE = 'ordinal.dev/shared-storage';

export interface GroupWorkload {
  readonly kind: 'Deployment' | 'CronJob';
  readonly name: string;
  /** The value with which it ran last. */
  readonly own: { readonly replicas?: number; readonly suspend?: boolean };
  /** The field managers of that value. */
  readonly heldOwners: readonly ManagedFieldsEntry[];
  /** Sentinels stop after the other Deployments, and databases also after the sets. */
  readonly role?: 'sentinels' | 'database';
}

export interface WorkloadGroup {
  /** `release/shop` or `deployment/web`. */
  readonly subject: string;
  readonly workloads: readonly GroupWorkload[];
  /** The PVCs that have the same storage in both clusters, and are never copied. */
  readonly sharedStorage: readonly string[];
}

export const isValidGroup = ({ subject, workloads, sharedStorage }: WorkloadGroup) =>
  typeof subject === 'string' &&
  Array.isArray(sharedStorage) &&
  workloads.every(({ name, own, heldOwners }) => name && own && Array.isArray(heldOwners));

/** The name of the ConfigMap. */
export const groupNameOf = (subject: string) => `ordinal-move.${subject.replace('/', '.')}`;

export const isGroup = ({ kind }: Pick<KubernetesObject, 'kind'>) => kind === GROUP_KIND;

/** Anybody who can edit a workload can write the annotation, and it ends up in a command. */
const SUBJECT = /^(release|deployment)\/[a-z0-9][a-z0-9.-]*$/;

/** The move that a workload is part of. Only the cluster where that began has `to` and `resume`. */
export function moveOfWorkload(workload: KubernetesObject) {
  const { [MOVES_WITH]: subject = '', [MOVES_TO]: to } = workload.metadata.annotations ?? {};
  if (!SUBJECT.test(subject)) return undefined;
  const resume = ['move', subject, '-n', namespaceOf(workload), '--at-once', `--to=${to}`];
  return { subject, to, resume: to === undefined ? undefined : resume };
}
