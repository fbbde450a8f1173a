// Suspends the owners of the old PVC. Flux, Argo CD or an operator would otherwise recreate that
// PVC empty and start the application on it. They stay suspended until their source names the new
// PVC.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { type Warn } from '../../core/base/pure/warning.ts';
import type { Client } from '../../core/client/client.ts';
import { findOwners } from '../owners/find-owners.ts';
import { listScalable } from '../owners/list-scalable.ts';
import { fluxParentWarnings } from '../owners/plan/flux-parents.ts';
import { usesClaim } from '../owners/plan/other-class.ts';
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

/**
 * Suspends the owners that the labels and annotations of `claim` point to, and those of its
 * workloads. Throws OrdinalError `ORD_OWNER`.
 */
export async function suspendClaimOwners(
  claim: PersistentVolumeClaim,
  { namespace, from, to }: ReassignRequest,
  { client, suspend, warn = () => {} }: OwnerOptions,
): Promise<void> {
  const users = (await listScalable(client, namespace)).filter((one) => usesClaim(one, from));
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
