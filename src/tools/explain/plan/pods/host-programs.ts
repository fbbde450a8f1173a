// Warns of containers that run the programs of the machine although their spec names an image.
import {
  HOST_FALLBACK_ID,
  HOST_IMAGE,
  IMAGE_NOT_USED,
} from '../../../../core/api/core/pod/host-programs.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { newestEvent, type ClusterFacts } from '../facts.ts';

const statusesOf = ({ status }: Pod) =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(
    ({ imageID }) => imageID === HOST_IMAGE || imageID === HOST_FALLBACK_ID,
  );

export const runsHostPrograms = (pod: Pod) => statusesOf(pod).length > 0;

export function warningsOfHostPrograms(pods: readonly Pod[], facts: ClusterFacts): string[] {
  const warnings = new Map<string, string>();
  for (const pod of pods) {
    for (const { name, image, imageID, containerID } of statusesOf(pod)) {
      const key = `${name} ${image}`;
      if (image === HOST_IMAGE || warnings.has(key)) continue;
      const said = newestEvent(
        facts,
        pod,
        ({ reason, message = '' }) => reason === IMAGE_NOT_USED && message.startsWith(`"${image}"`),
      );
      // Only the event marks a container that an earlier release has started.
      if (imageID !== HOST_FALLBACK_ID && !said) continue;
      const [, cause] = /is not used: (.*?)\.( |$)/.exec(said?.message ?? '') ?? [];
      const remedy = containerID?.startsWith('process://')
        ? '`ordinal doctor` says how to enable images'
        : 'Correct the name of the image, or load it with `ordinal image load` and restart the pods';
      warnings.set(
        key,
        `the image ${image} is not used${cause ? ` (${cause})` : ''}, so container ${name} runs the programs of this machine, and may write outside its PVC. ${remedy}. If you intend this, set image: host`,
      );
    }
  }
  return [...warnings.values()];
}
