// The ports of a pod's long-running containers, including sidecars.
import type { ContainerPort, Pod } from '../../generated/types.ts';

/** Returns the ports of the regular containers, followed by those of the sidecars. */
export function containerAndSidecarPorts({ spec }: Pod): ContainerPort[] {
  const sidecars = (spec?.initContainers ?? []).filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  return [...(spec?.containers ?? []), ...sidecars].flatMap(({ ports }) => ports ?? []);
}
