// Finds the containers that would open restored data with a higher major version. Pure.
import {
  containersOf,
  overrideVariantsOf,
  podSpecsOf,
  podTemplateOf,
} from '../../../../core/api/core/pod/pod-specs.ts';
import type { Container } from '../../../../core/api/generated/types.ts';
import { titleOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import { imageNameOf } from '../../../catalog/plan/image.ts';
import { hasHigherMajor } from '../../../catalog/plan/versions.ts';
import type { ReplacedWorkload } from './precaution.ts';

/** A clause for each container that can write to a restored PVC with a higher major version. */
export function newerMajorsOf(
  present: KubernetesObject,
  { volumes }: ReplacedWorkload,
  stored: readonly KubernetesObject[],
): string[] {
  const before = stored.flatMap(podSpecsOf).flatMap(containersOf);
  return (isSet(present) ? overrideVariantsOf(present) : [present]).flatMap((variant) => {
    const spec = podTemplateOf(variant)?.spec;
    const disks = podWorkloadOf({
      ...variant,
      spec: { ...(variant as AnySet).spec, template: { spec } },
    } as AnySet)
      .disks.filter(({ claims }) => claims.some((claim) => volumes.has(claim)))
      .map(({ volume }) => volume);
    const writes = ({ volumeMounts = [], volumeDevices = [] }: Container) =>
      [...volumeMounts.filter(({ readOnly }) => !readOnly), ...volumeDevices].some(({ name }) =>
        disks.includes(name),
      );
    return (spec ? containersOf(spec) : []).filter(writes).flatMap((container) => {
      const earlier = earlierMajorOf(container, before);
      return earlier
        ? `${titleOf(present)} has ${container.image}, but had ${earlier} in the backup`
        : [];
    });
  });
}

/** The backup's image of the same program, if the container has a higher major version of it. */
function earlierMajorOf(container: Container, before: readonly Container[]): string | undefined {
  const database = databaseOf(container);
  if (database?.versions?.opensAfterCrash) return undefined;
  const alike = before.filter((other) =>
    database ? databaseOf(other) === database : imageNameOf(other) === imageNameOf(container),
  );
  const namesakes = alike.filter(({ name }) => name === container.name);
  const images = (namesakes.length > 0 ? namesakes : alike).map(({ image = '' }) => image);
  const isOlder = (image: string) => hasHigherMajor(container.image ?? '', image, database);
  return images.every(isOlder) ? images[0] : undefined;
}
