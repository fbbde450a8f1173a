// The helper pod that reads the PVCs of a running pod, on that pod's node.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { isBlock } from '../../core/api/storage/volume-disk.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import {
  mountAll,
  type HelperPodRequirements,
  type HelperRequest,
} from '../../core/volume-copy/helper-job.ts';
import type { MemberBlueprint } from '../../core/volume-copy/plan/member.ts';
import { runningUserOf } from '../../core/volume-copy/running-user.ts';

export interface PodVolumes {
  readonly pod: Pod;
  readonly member: MemberBlueprint;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly helper?: HelperPodRequirements;
}

export const readerBeside = (
  cluster: OpenCluster,
  { pod, member, claims, helper }: PodVolumes,
): HelperRequest => ({
  ...helper,
  namespace: namespaceOf(pod),
  member,
  placement: 'beside-member',
  volumes: mountAll(
    claims.map((claim) => ({ claim: nameOf(claim), isRaw: isBlock(claim) })),
    { readOnly: true },
  ),
  findUser: () => runningUserOf(cluster, member),
});
