// Tells the user who else manages the application that is about to be restored.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { findOwners } from '../../../owners/find-owners.ts';
import { isSuspended } from '../../../owners/plan/suspension.ts';
import { claimWorkloads, blockerObstacle, listWorkloads } from '../../objects/claim-workloads.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import type { SetName } from '../../objects/set-name.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

export async function reportOwners(
  client: Client,
  { backup, set }: { readonly backup: ReadBackup; readonly set: SetName | undefined },
  { warn }: OperationContext,
): Promise<void> {
  const stored = set ? subjectObjects(backup.objects, set) : backup.objects;
  const claims = stored.filter(isClaim);
  const [namespace, second] = new Set(claims.map(namespaceOf));
  if (namespace === undefined || second !== undefined) return;
  const live = await listWorkloads(client, namespace);
  const names = claims.map(({ metadata }) => metadata.name ?? '');
  const workloads = claimWorkloads(names, { live, stored, pods: [] });
  const unblocked = workloads.find(blockerObstacle);
  if (unblocked?.isLive && !unblocked.isOfMembers) {
    warn(
      `${titleOf(unblocked.object)} has to be suspended while its data is written, because ${blockerObstacle(unblocked)}`,
    );
  }
  if (workloads.length === 0 || unblocked) return;
  const { owners, autoscalers } = await findOwners(
    client,
    workloads.map(({ object }) => object),
  );
  const isNamed = ({ kind, name }: { kind: string; name: string }) =>
    kind === set?.kind && name === set.name;
  const active = owners.filter((owner) => !isSuspended(owner) && !isNamed(owner));
  const titles = [...active.map(({ title }) => title), ...autoscalers];
  if (titles.length === 0) return;
  warn(`${titles.join(' and ')} may keep running: no pod starts before its data is complete`);
}
