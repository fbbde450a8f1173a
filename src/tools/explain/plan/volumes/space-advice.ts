// What usually fills the volume of a database, and what must not be deleted to get space.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import { mountedClaimsOf, podWorkloadOf } from '../../../catalog/plan/data/workload.ts';

/** Undefined unless a known database of the pod mounts one of the PVCs. */
export function spaceAdvice(pod: Pod, claims: readonly string[]): string | undefined {
  const workload = podWorkloadOf(pod);
  const { name, space } =
    serversOfPod(workload.pod).find(
      ({ container, database }) =>
        database.space &&
        mountedClaimsOf({ container, workload }).some((claim) => claims.includes(claim)),
    )?.database ?? {};
  return (
    space &&
    `Never delete ${space.neverDelete}, because that destroys data. The volume of ${name} is usually filled by ${space.filledBy}`
  );
}
