// The reason against a stop after which the pod may pull another version of its database.
import { containerStatusOf } from '../../../core/api/core/pod/container-status.ts';
import { HOST_FALLBACK_ID, HOST_IMAGE } from '../../../core/api/core/pod/host-programs.ts';
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { followsReleases } from '../../catalog/plan/data/next-start.ts';
import { serversIn } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import type { StopCheck } from './stop-facts.ts';

/** Such a container runs the programs of the machine, whatever its image is called. */
export function runsHostPrograms(pod: Pod, container: Container): boolean {
  const { imageID, containerID } = containerStatusOf(pod, container) ?? {};
  return (
    imageID === HOST_IMAGE ||
    imageID === HOST_FALLBACK_ID ||
    containerID?.startsWith('process://') === true
  );
}

export const floatingTag: StopCheck = ({ pod, next }) => {
  if (!next?.spec) return undefined;
  for (const server of serversIn(podWorkloadOf(next), { objects: new Map() })) {
    const { image, name } = server.container;
    const { imageID = '', state } = containerStatusOf(pod, server.container) ?? {};
    if (!state?.running || runsHostPrograms(pod, server.container)) continue;
    if (!followsReleases(server)) continue;
    // Without `@`, the ID is that of the image's configuration, which cannot be pulled.
    const digest = /@(sha256:[\da-f]+)$/.exec(imageID)?.[1];
    const isSame = digest && pod.spec?.containers.some((one) => one.image === image);
    const pin = isSame ? `${image}@${digest}, which runs now` : 'the version that runs now';
    return {
      message: `${nameOf(pod)} may return with a version of ${server.database.name} that cannot open its data, because the image ${image} is pulled at each start`,
      remedy: `set the image of its container ${name} to ${pin}`,
      isAcceptable: true,
    };
  }
  return undefined;
};
