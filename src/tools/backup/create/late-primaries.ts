// `--allow-downtime` stops pods before it takes snapshots. A primary that it would stop therefore
// has to wait for a round of its own, if its replicas get snapshots.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { claimUsers } from '../objects/claim-users.ts';
import { replicatesFrom } from './plan/primaries-last.ts';
import type { NamespaceBackup } from './snapshots/backup-snapshots.ts';
import { claimsThatWouldTear } from './snapshots/one-moment.ts';
import { snapshotClasses } from './snapshots/snapshot-classes.ts';
import { claimsWithDowntime, type DowntimeOptions } from './stopped/copy-or-stop.ts';
import { claimsOfSameApplications } from './stopped/plan-copies.ts';

/** Returns the PVCs of such primaries, and of their own primaries. That is never all of them. */
export async function latePrimaries(
  cluster: OpenCluster,
  backup: NamespaceBackup & DowntimeOptions,
): Promise<PersistentVolumeClaim[]> {
  const { claims, objects, replicas, allowDowntime, withoutSnapshots } = backup;
  const primaries = claims.filter((claim) => replicatesFrom(claims, [claim], replicas));
  if (!allowDowntime || withoutSnapshots || primaries.length === 0) return [];
  const classes = snapshotClasses(cluster.client);
  const stopped = await claimsWithDowntime(
    backup,
    async (claim) => typeof (await classes.ofClaim(claim)) === 'string',
  );
  const rest = claims.filter((claim) => !stopped.includes(claim));
  const torn = await claimsThatWouldTear(cluster, { ...backup, claims: rest });
  const early = [...stopped, ...torn].filter((claim) => replicatesFrom(rest, [claim], replicas));
  const upstream = primaries.filter((claim) => replicatesFrom(early, [claim], replicas));
  const users = claimUsers(claims, { objects, pods: [] });
  const late = claimsOfSameApplications([...early, ...upstream], users);
  return late.length < claims.length ? late : [];
}
