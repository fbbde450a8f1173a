// Which objects must not be created while another one is missing. Pure.
import { podTemplatesOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { databaseKindOf } from '../../../catalog/plan/judge-recovery.ts';
import { isClaimOfActiveMember, namedClaims } from '../../objects/claim-users.ts';
import {
  isDataObject,
  isDatabaseCustomResource,
  operatedObjects,
} from '../../objects/operated-objects.ts';

/**
 * Whether `object` must not be created while `missing` does not exist. A set would replace a
 * missing PVC with an empty one, and an operator would replace a missing Secret with new
 * credentials. Any other pod would start on its PVC while a later run is still filling it.
 */
export function dependsOnMissing(
  object: KubernetesObject,
  missing: KubernetesObject,
  all: readonly KubernetesObject[],
): boolean {
  if (object === missing || namespaceOf(object) !== namespaceOf(missing)) return false;
  if (databaseKindOf(object)?.after === missing.kind) return true;
  if (!isDataObject(missing)) return false;
  if (isDatabaseCustomResource(all, object)) return operatedObjects(all, object).includes(missing);
  if (!isClaim(missing)) return false;
  if (isSet(object) && isClaimOfActiveMember(missing, object)) return true;
  return podTemplatesOf(object).some((template) => namedClaims(template).has(nameOf(missing)));
}
