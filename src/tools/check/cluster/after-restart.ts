// Repeats the user's step after each start of a member, such as unsealing.
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import type { CheckOptions } from '../check-options.ts';
import type { Application } from '../observe/application.ts';
import { mainContainerOf, restartsOf, type ApplicationState } from '../plan/application-state.ts';
import { targetsOf } from '../plan/layout.ts';
import { runShell, processContextForCluster } from './user-commands.ts';

/** Runs `--after-restart` for each member that has restarted, and returns its failures. */
export async function runAfterRestart(
  application: Application,
  state: ApplicationState,
  options: CheckOptions,
): Promise<string[]> {
  const { afterRestart } = options;
  if (afterRestart === undefined) return [];
  const { initialized, cluster, installation } = application;
  const failures: string[] = [];
  for (const { pod } of targetsOf(state).flatMap(({ members }) => members)) {
    const status = pod.status?.containerStatuses?.find(
      ({ name }) => name === mainContainerOf(pod)?.name,
    );
    const start = `${uidOf(pod)}:${restartsOf(pod)}`;
    if (!status?.state?.running || pod.metadata.deletionTimestamp || initialized.has(start))
      continue;
    const variables = {
      POD: nameOf(pod),
      NAMESPACE: namespaceOf(pod),
      STATE_DIR: installation.stateFolder,
    };
    const failure = await runShell(
      afterRestart,
      processContextForCluster(cluster, options),
      variables,
    );
    if (failure === undefined) initialized.add(start);
    else failures.push(`--after-restart fails for pod ${nameOf(pod)}: ${failure}`);
  }
  return failures;
}
