// Runs the lesson on its own cluster, which is removed when this process ends, even if the process
// is killed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { injectFaults, healTarget, parseFaultTargets } from '../../cluster/faults/inject-faults.ts';
import { startTemporaryCluster } from '../../cluster/host/lifecycle/temporary-cluster.ts';
import { systemClock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { systemRandom } from '../../core/base/random.ts';
import { loadKubeconfig } from '../../core/client/connection/kubeconfig.ts';
import type { LessonCluster } from './lesson-objects.ts';
import { startLesson, type Lesson } from './lesson.ts';
import { MANIFESTS } from './manifests.ts';

interface RunningLesson {
  readonly lesson: Lesson;
  /** The folder with the manifests, in which the lesson's commands run. */
  readonly folder: string;
  readonly kubeconfigPath: string;
  /** Stops the cluster and deletes its files. */
  stop(): Promise<void>;
}

/**
 * Starts the lesson's cluster. `runtime` is the `--runtime` option of `ordinal up`, and it throws
 * the same OrdinalErrors as that command.
 */
export async function startLessonCluster(runtime: string): Promise<RunningLesson> {
  const options = ['--port=0', '--durability=memory', '--images=host', `--runtime=${runtime}`];
  const tied = await startTemporaryCluster(options, silentLogger);
  try {
    const { client, folder } = tied;
    const kubeconfigPath = join(folder, 'kubeconfig');
    writeFileSync(kubeconfigPath, tied.kubeconfig, { mode: 0o600 });
    for (const [name, text] of Object.entries(MANIFESTS)) writeFileSync(join(folder, name), text);
    const targets = (node: string) => parseFaultTargets([`node/${node}`], '');
    const cluster: LessonCluster = {
      client,
      connection: loadKubeconfig({ path: kubeconfigPath }),
      turnOff: (node) => injectFaults(client, targets(node), ['stop']),
      async heal(node) {
        for (const target of targets(node)) await healTarget(client, target);
      },
    };
    const lesson = await startLesson(cluster, { clock: systemClock, random: systemRandom });
    const stop = async () => {
      await lesson.stop();
      await tied.stop();
    };
    return { lesson, folder, kubeconfigPath, stop };
  } catch (error) {
    await tied.stop();
    throw error;
  }
}
