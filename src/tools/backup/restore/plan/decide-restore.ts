// Decides what a restore is: what it writes, from where to where, and whether that recovers the
// original, creates a copy or refreshes one. All later steps read this decision, not the options.
import { compareClusters, type ClusterIdentity } from '../../plan/cluster-identity.ts';
import type { SetName } from '../../plan/subject.ts';
import type { Extent, NamedTarget, RestoreRequest } from './restore-request.ts';

/** Where data comes from, or where it goes. */
export interface Side {
  readonly cluster: ClusterIdentity;
  /** Undefined for several namespaces. */
  readonly namespace: string | undefined;
  /** Undefined for all that the backup contains. */
  readonly subject: SetName | undefined;
}

export interface RestoreFacts {
  /** What the backup was taken of. */
  readonly source: Side;
  readonly here: ClusterIdentity;
  /** The named member is the only one of an operator's database. */
  readonly isOnlyMember: boolean;
}

export interface RestoreDecision extends RestoreRequest {
  readonly purpose: 'recover' | 'create-copy' | 'refresh-copy';
  readonly from: Side;
  readonly to: Side;
  /** Whether the backup was taken in this cluster. */
  readonly origin: 'own' | 'other' | 'unknown';
}

export function decideRestore(request: RestoreRequest, facts: RestoreFacts): RestoreDecision {
  const { source: from, here } = facts;
  const to = targetSide(from, request.target, here);
  const origin = compareClusters(from.cluster, here);
  // An operator rejects one member with another identity, unless its records are restored too.
  const extent: Extent = facts.isOnlyMember ? { of: 'all-data' } : request.extent;
  const isCopy = to.namespace !== from.namespace || request.target?.name !== undefined;
  return { ...request, extent, purpose: purposeOf(isCopy, extent), from, to, origin };
}

function purposeOf(isCopy: boolean, extent: Extent): RestoreDecision['purpose'] {
  if (!isCopy) return 'recover';
  return extent.of === 'missing' ? 'create-copy' : 'refresh-copy';
}

function targetSide(from: Side, target: NamedTarget | undefined, cluster: ClusterIdentity): Side {
  const { subject } = from;
  if (!subject) return { cluster, namespace: target?.namespace ?? from.namespace, subject };
  const namespace = target?.namespace ?? subject.namespace;
  const name = subject.kind === 'Namespace' ? namespace : (target?.name ?? subject.name);
  return { cluster, namespace, subject: { ...subject, namespace, name } };
}

export const isForCopy = ({ purpose }: RestoreDecision) => purpose !== 'recover';

/** Which objects of the backup are created, and under which names. */
export const selectionOf = ({ from, target, isolated }: RestoreDecision) => ({
  set: from.subject,
  newName: target?.name,
  newNamespace: target?.namespace,
  isolated,
});
