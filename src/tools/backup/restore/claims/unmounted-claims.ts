// A restore leaves an existing workload as it is. If that has other PVCs than in the backup, it
// would never see the restored data.
import { containersOf, podSpecsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { claimWorkloads, listWorkloads } from '../../objects/claim-workloads.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';

const usedClaims = (workload: KubernetesObject, claims: readonly string[]) =>
  claimWorkloads(claims, { live: [workload], stored: [], pods: [] })[0]?.claims ?? [];

function mounts(workload: KubernetesObject, claim: string): boolean {
  const template = isSet(workload) ? memberClaimParts(claim, workload)?.template : undefined;
  return podSpecsOf(workload).some((spec) => {
    const volumes = spec.volumes?.filter(
      (volume) => volume.persistentVolumeClaim?.claimName === claim,
    );
    return containersOf(spec)
      .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
      .some(({ name }) => name === template || volumes?.some((volume) => volume.name === name));
  });
}

/** Says which of the PVCs the workload uses in the backup, but not now. Undefined if none. */
export function unmountedClaimsProblem(
  { live, stored, isCopy }: Record<'live' | 'stored', KubernetesObject> & { isCopy?: boolean },
  claims: readonly string[],
) {
  const still = usedClaims(live, claims);
  const dropped = usedClaims(stored, claims).filter(
    (claim) => !still.includes(claim) || (mounts(stored, claim) && !mounts(live, claim)),
  );
  if (dropped.length === 0) return undefined;
  const copy = ['restore', 'SOURCE', `pvc/${dropped[0]}`, '--new-name', 'NAME'];
  return {
    reason: `${live.kind} ${nameOf(live)} no longer uses PVC ${dropped.join(', ')}, so it would not see the restored data`,
    action: isCopy
      ? 'make the copy use a PVC of that name, like the original'
      : `make it use that PVC again, or get a copy with ${quotedCommand('ordinal', ...copy, '-n', namespaceOf(live))}`,
  };
}

/** The same for a StatefulSet and the OrdinalSet that it has become. */
export const workloadKeyOf = (object: KubernetesObject) =>
  `${isSet(object) ? 'set' : object.kind}/${nameOf(object)}`;

/** Throws OrdinalError `ORD_RESTORE`, whose message begins with `outcome`. */
export async function refuseUnmountedClaims(
  client: Client,
  { wanted, isCopy }: { wanted: readonly ObjectToRestore[]; isCopy: boolean },
  outcome: string,
): Promise<void> {
  const workloads = wanted
    .map(({ object }) => object)
    .filter((object) => isSet(object) || groupKindOf(object) === 'apps/Deployment');
  for (const claims of byNamespace(
    wanted.flatMap(({ object, volume }) => (volume ? object : [])),
  )) {
    const namespace = namespaceOf(claims[0]!);
    const near = workloads.filter((object) => namespaceOf(object) === namespace);
    for (const live of near.length > 0 ? await listWorkloads(client, namespace) : []) {
      const stored = near.find((object) => workloadKeyOf(object) === workloadKeyOf(live));
      const problem =
        stored && unmountedClaimsProblem({ live, stored, isCopy }, claims.map(nameOf));
      if (!problem) continue;
      const message = `${outcome}: in namespace ${namespace}, ${problem.reason}`;
      throw new OrdinalError('ORD_RESTORE', message, { action: problem.action });
    }
  }
}
