// A check of how an application is deployed, which its rendered objects do not show.
import type { KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { operatedStoreOf } from '../../../../catalog/plan/operated-store.ts';
import { applicationOf, objectsOfKind } from '../../application.ts';
import type { Finding } from '../../finding.ts';
import type { Edit } from '../edits.ts';
import type { RenderedApplicationPair } from '../pairs.ts';
import type { RenderedApplication } from '../rendered-application.ts';

/** Without a `place`, the finding is reported at the declaration. */
export type SettingCheck = (
  pair: RenderedApplicationPair,
) => (Pick<Finding, 'rule' | 'severity' | 'object' | 'message'> & Edit) | undefined;

/** The workloads with PVCs, the databases of operators, and the PVCs. */
export function objectsWithData({ objects }: RenderedApplication): KubernetesObject[] {
  const application = applicationOf(objects);
  return [
    ...[...application.workloads.values()].flatMap((workload) =>
      workload.disks[0] ? workload.object : [],
    ),
    ...[...application.objects.values()].filter((object) => operatedStoreOf(object)),
    ...objectsOfKind(application, 'PersistentVolumeClaim'),
  ];
}
