// Suspends the owners of the old PVC. Flux, Argo CD or an operator would otherwise recreate that
// PVC empty and start the application on it. They stay suspended until their source names the new
// PVC.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../core/api/generated/types.ts';
import { type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../core/api/ordinal/members.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, statefulSets } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { type Warn } from '../../core/base/pure/warning.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { findOwners } from '../owners/find-owners.ts';
import { fluxParentWarnings } from '../owners/plan/flux-parents.ts';
import {
  canSuspend,
  isSuspended,
  isSuspendedByOrdinal,
  resumeCommands,
  suspendCommands,
} from '../owners/plan/suspension.ts';
import { suspendOwners } from '../owners/suspend-owners.ts';
import type { ReassignRequest } from './plan/next-step.ts';

export interface OwnerOptions {
  readonly client: Client;
  /** Suspend the owners of the old PVC, instead of refusing. */
  readonly suspend?: boolean | undefined;
  readonly warn?: Warn;
}

const KINDS: readonly ResourceDefinition[] = [deployments, statefulSets, ordinalSets];

/**
 * Suspends the owners that the labels and annotations of `claim` point to, and those of its
 * workloads. Throws OrdinalError `ORD_OWNER`.
 */
export async function suspendClaimOwners(
  claim: PersistentVolumeClaim,
  { namespace, from, to }: ReassignRequest,
  { client, suspend, warn = () => {} }: OwnerOptions,
): Promise<void> {
  const lists = await Promise.all(
    KINDS.map((kind) =>
      listAll(client.resource(kind), { namespace }).catch(ignoring(isNotFoundOrForbidden)),
    ),
  );
  const users = lists.flatMap((list) => list?.items ?? []).filter((object) => uses(object, from));
  const { owners, absent } = await findOwners(client, [claim, ...users]);
  const danger = `would create PVC ${from} again, empty, and start the application on it`;
  const change = `its source has PVC ${to} in place of ${from}`;
  for (const { tool, kind, name } of absent) {
    warn(
      `the marks of ${tool} name ${kind} ${name}, which was not found in this cluster. If it runs elsewhere, suspend it until ${change}: it ${danger}`,
    );
  }
  for (const { title } of owners.filter((owner) => !canSuspend(owner))) {
    warn(`${title} may create PVC ${from} again, empty; stop it until its object names PVC ${to}`);
  }
  const known = owners.filter(canSuspend);
  const active = known.filter((owner) => !isSuspended(owner));
  const parents = fluxParentWarnings(known);
  for (const parent of parents) warn(parent);
  if (active.length > 0 && !suspend) {
    const action = `run${suspendCommands(active)}or add --suspend. When ${change}, resume it with${resumeCommands(active)}but not before`;
    const message = `${active.map(({ title }) => title).join(' and ')} ${danger}`;
    throw new OrdinalError('ORD_OWNER', message, { action });
  }
  // Owners that Ordinal has already suspended get this command's annotation too, so that a restore
  // that suspended them does not resume them.
  const recorded = await suspendOwners(client, {
    purpose: { command: 'reassign', namespace, claims: [from] },
    owners: [...active, ...known.filter(isSuspendedByOrdinal)],
    report: warn,
  });
  const all = [
    ...recorded,
    ...known.filter((owner) => isSuspended(owner) && !isSuspendedByOrdinal(owner)),
  ];
  if (all.length === 0) return;
  const titles = all.map(({ title }) => title).join(' and ');
  const state =
    parents.length > 0
      ? 'is suspended now, and this command does not resume it'
      : 'stays suspended, also if this command fails';
  warn(
    `${titles} ${state}. Once the volume is reassigned, do not resume it until ${change}`,
    `To resume it, run${resumeCommands(all).trimEnd()}`,
  );
}

function uses(workload: KubernetesObject, claim: string): boolean {
  const { template } = (workload as StatefulSet).spec ?? {};
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: template?.spec };
  return claimNames(pod).includes(claim) || isClaimOfSet(workload, claim);
}
