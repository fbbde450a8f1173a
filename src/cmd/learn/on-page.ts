// `ordinal learn`: the lesson in a browser, in the dashboard of `ordinal ui`.
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { ordinalCommand } from '../../core/shell/printed-commands.ts';
import { Attempts } from '../../tools/lesson/attempts.ts';
import { startLessonCluster } from '../../tools/lesson/lesson-cluster.ts';
import { STEPS } from '../../tools/lesson/steps.ts';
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
  const attempts = new Attempts(lesson);
  try {
    await serveDashboard(
      { kubeconfig: kubeconfigPath, namespace: 'default', port, open },
      { lesson: { attempts, entrance, typed: typedCommand }, place: `#/learn/${step}` },
    );
  } finally {
    await running.stop();
  }
  const reached = STEPS.findIndex(({ experiments }) =>
    experiments.some(({ id }) => id === attempts.latest),
  );
  const resume = ordinalCommand('learn', '--step', String(reached < 0 ? step : reached + 1));
  process.stderr.write(
    `The cluster of the lesson has been deleted. To resume the lesson, run: ${resume}\n`,
  );
}
