// Chooses among several classes that are annotated as the default.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Store } from '../../storage/store.ts';
import { listObjects } from '../registry/object-store.ts';

/**
 * Returns the name of the newest class that has one of the annotations in `marks` set to `true`.
 * Among classes of the same age, the first by name wins.
 */
export function defaultClass<T extends KubernetesObject>(
  store: Store,
  classes: ResourceDefinition<T>,
  marks: readonly string[],
): string | undefined {
  const defaults = listObjects(store, classes, '').filter(({ metadata }) =>
    marks.some((mark) => metadata.annotations?.[mark] === 'true'),
  );
  const created = ({ metadata }: T) => metadata.creationTimestamp ?? '';
  return defaults.reduce<T | undefined>(
    (best, next) => (best && created(best) >= created(next) ? best : next),
    undefined,
  )?.metadata.name;
}
