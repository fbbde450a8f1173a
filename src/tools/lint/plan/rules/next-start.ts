// Finds databases whose data suffers from an ordinary restart of their pod.
import { followsReleases, losesKeysOnStop } from '../../../catalog/plan/data/next-start.ts';
import { serversIn } from '../../../catalog/plan/data/servers.ts';
import type { Change, Rule } from '../change.ts';

const serversOf = ({ after }: Change) =>
  [...after.workloads.values()].flatMap((workload) => serversIn(workload, after));

export const floatingTag: Rule = (change) =>
  serversOf(change)
    .filter(followsReleases)
    .map(({ workload, container, database }) => ({
      severity: 'warning',
      object: workload.object,
      message: `The image ${container.image} is pulled at each start, so any restart may bring a version of ${database.name} that cannot open the existing data. A backup does not stop such a pod.`,
      steps: [{ how: 'Give the image the tag of the version that runs now, or its digest.' }],
    }));

export const keysLostOnStop: Rule = (change) =>
  serversOf(change)
    .filter(losesKeysOnStop)
    .map(({ workload, container, database }) => ({
      severity: 'warning',
      object: workload.object,
      message: `A shell starts ${database.name} in container ${container.name} without exec, so the server never gets SIGTERM. It has no append-only file, so each restart loses the keys since its last save.`,
      steps: [
        {
          how: 'Run SAVE first, because the change restarts the pod. Then start the server with exec, or as the command of the container.',
        },
      ],
      scenarios: ['restart'],
    }));
