// The objects that belong to what a backup or a restore names. Pure.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import { groupKindOf, isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { scopeName } from '../format/backup-format.ts';
import { isHelmRecordOf, isRenderedBy } from './helm-release.ts';
import {
  isDatabaseCustomResource,
  objectWithDependents,
  operatedObjects,
} from './operated-objects.ts';
import { CLAIM_SUBJECT, setKeyOf, type SetName } from './set-name.ts';
import { setObjects, workloadObjects } from './set-objects.ts';

const isDeployment = (object: KubernetesObject) => groupKindOf(object) === 'apps/Deployment';

/** Empty if the subject is not among `objects`. */
export function subjectObjects(
  objects: readonly KubernetesObject[],
  subject: SetName,
): KubernetesObject[] {
  const { kind, custom, namespace, name } = subject;
  const near = objects.filter((object) => namespaceOf(object) === namespace);
  switch (custom ? undefined : kind) {
    case 'Namespace':
      return near;
    case CLAIM_SUBJECT:
      return near.filter((object) => isClaim(object) && nameOf(object) === name);
    case 'Deployment': {
      const deployment = near.find((object) => isDeployment(object) && nameOf(object) === name);
      return deployment ? workloadObjects(near, deployment) : [];
    }
    case 'Helm release': {
      const records = near.filter((object) => isHelmRecordOf(object, name));
      const rendered =
        records.length > 0 ? near.filter((object) => isRenderedBy(object, name)) : [];
      const own = new Set([
        ...records,
        ...rendered.flatMap((object) => withDependencies(near, object)),
      ]);
      return near.filter((object) => own.has(object));
    }
    default:
      return objectWithDependents(objects, subject);
  }
}

function withDependencies(near: readonly KubernetesObject[], object: KubernetesObject) {
  const name = { kind: object.kind, namespace: namespaceOf(object), name: nameOf(object) };
  if (isSet(object)) return setObjects(near, name);
  const template = podTemplateOf(object);
  if (template) {
    const workload = { ...object, spec: { template } };
    return [object, ...workloadObjects(near, workload)];
  }
  return isDatabaseCustomResource(near, object) ? operatedObjects(near, object) : [object];
}

/** The scopes of the applications that can be restored by themselves from these objects. */
export function coveredScopes(objects: readonly KubernetesObject[]): string[] {
  const keys = objects.flatMap((object) => {
    const namespace = namespaceOf(object);
    const name = nameOf(object);
    if (isDeployment(object)) return setKeyOf({ kind: 'Deployment', namespace, name });
    const release = object.metadata.labels?.['name'] ?? '';
    if (isHelmRecordOf(object, release)) {
      return setKeyOf({ kind: 'Helm release', namespace, name: release });
    }
    if (isDatabaseCustomResource(objects, object))
      return `${namespace}/${object.kind.toLowerCase()}.${name}`;
    if (!isSet(object)) return [];
    const owner = object.metadata.ownerReferences?.find(({ controller }) => controller);
    const ofOwner = owner ? [`${namespace}/${owner.kind.toLowerCase()}.${owner.name}`] : [];
    return [keyOf(object), ...ofOwner];
  });
  return [...new Set(keys.map(scopeName))];
}
