// The marks with which a user keeps a volume out of a tool's backups on purpose.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { EXCLUDE_ANNOTATION, isExcluded } from '../../../backup/plan/excluded-claims.ts';
import type { Volume } from '../volume.ts';
import { k8up } from './k8up.ts';
import { ordinalSchedules } from './ordinal/schedules.ts';
import { VELERO_EXCLUDE_LABEL as VELERO_LABEL } from './velero/scope.ts';
import { velero } from './velero/velero.ts';

const OF_POD = 'backup.velero.io/backup-volumes-excludes';
const OF_K8UP = 'k8up.io/backup';

/** `by` is the name of the tool. */
export function exclusionsOf({ claim, persistent, pods }: Volume): { by: string; mark: string }[] {
  const hasLabel = [claim, persistent].some(
    (object) => object?.metadata.labels?.[VELERO_LABEL] === 'true',
  );
  const isListed = pods.some((pod) => excludedClaimsOf(pod).includes(nameOf(claim)));
  return [
    isExcluded(claim) && { by: ordinalSchedules.name, mark: EXCLUDE_ANNOTATION },
    hasLabel && { by: velero.name, mark: VELERO_LABEL },
    isListed && { by: velero.name, mark: OF_POD },
    claim.metadata.annotations?.[OF_K8UP] === 'false' && { by: k8up.name, mark: OF_K8UP },
  ].filter((exclusion) => exclusion !== false);
}

function excludedClaimsOf({ metadata, spec }: Pod): string[] {
  const names = metadata.annotations?.[OF_POD]?.split(',').map((name) => name.trim()) ?? [];
  return (spec?.volumes ?? [])
    .filter(({ name }) => names.includes(name))
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}
