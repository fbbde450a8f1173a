// Ports of a pod's containers that run as long as it does: sidecars among its init containers, too.
import type { ContainerPort, Pod } from '../../generated/types.ts';

/** Those of ordinary containers come first. */
export function lastingPorts({ spec }: Pod): ContainerPort[] {
  const sidecars = (spec?.initContainers ?? []).filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  return [...(spec?.containers ?? []), ...sidecars].flatMap(({ ports }) => ports ?? []);
}
