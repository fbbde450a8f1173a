// `ordinal learn`: the lesson in a browser, in the dashboard of `ordinal ui`.
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { startLessonCluster } from '../../tools/lesson/lesson-cluster.ts';
import { serveDashboard, type DashboardServerOptions } from '../dashboard/serve-dashboard.ts';
import type { LearnOptions } from './in-terminal.ts';
import { typedCommand } from './lesson-text.ts';

/**
 * Serves the lesson until it is interrupted, and resolves once its cluster is deleted. Throws the
 * errors of `ordinal up`.
 */
export async function learnInDashboard(
  options: LearnOptions & DashboardServerOptions,
): Promise<void> {
  const { step, runtime, port, open } = options;
  const running = await startLessonCluster(runtime);
  const { lesson, folder, kubeconfigPath } = running;
  const entrance = `cd ${shellWord(folder)} && export KUBECONFIG=${shellWord(kubeconfigPath)}`;
  try {
    await serveDashboard(
      { kubeconfig: kubeconfigPath, namespace: 'default', port, open },
      { lesson: { lesson, entrance, typed: typedCommand }, place: `#/learn/${step}` },
    );
  } finally {
    await running.stop();
  }
}
