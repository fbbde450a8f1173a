// Finds the status of one of a pod's containers.
import type { Container, Pod } from '../../generated/types.ts';

/** A sidecar is among the init containers. */
export const containerStatusOf = ({ status }: Pod, container: Container) =>
  [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find(
    ({ name }) => name === container.name,
  );
