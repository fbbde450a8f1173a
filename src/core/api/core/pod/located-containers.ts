// Lists the containers of a pod with their field paths.
import type { Container, EphemeralContainer, PodSpec } from '../../generated/types.ts';
import type { FieldPath } from '../../meta/field-errors.ts';

export interface LocatedContainer {
  readonly container: Container | EphemeralContainer;
  readonly containerPath: FieldPath;
}

const FIELDS = ['initContainers', 'containers', 'ephemeralContainers'] as const;

/** All containers of the spec at `path`, in the order in which they are checked. */
export function locatedContainers(spec: PodSpec, path: FieldPath): LocatedContainer[] {
  const located: LocatedContainer[] = [];
  FIELDS.forEach((field) => {
    spec[field]?.forEach((container, i) => {
      located.push({ container, containerPath: path.child(field).index(i) });
    });
  });
  return located;
}

/** The same containers without their paths. Do not change the list, which may be the spec's own. */
export function allContainers(spec: PodSpec): readonly LocatedContainer['container'][] {
  const { initContainers, containers, ephemeralContainers } = spec;
  if (!initContainers && !ephemeralContainers) return containers ?? [];
  return [...(initContainers ?? []), ...(containers ?? []), ...(ephemeralContainers ?? [])];
}
