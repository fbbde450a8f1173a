// Runs helm and the user's shell commands against the checked cluster, and against no other.
import { join } from 'node:path';
import { runTool } from '../../../core/shell/run-tool.ts';
import { notInstalled, type ProcessContext } from '../../lint/render/application-source.ts';
import type { CheckedCluster } from '../checked-cluster.ts';

/** A command that hangs must not hang the check. */
const COMMAND_MINUTES_MAX = 15;

/**
 * Points helm, kubectl and ordinal at the checked cluster, and removes the environment variables
 * that could lead them to one of the user's clusters.
 */
export function processContextForCluster(
  cluster: CheckedCluster,
  { environment, signal }: ProcessContext,
): ProcessContext {
  const leadsElsewhere = /^(HELM_(KUBE|NAMESPACE|DRIVER)|KUBERNETES_|ORDINAL_)/;
  const own = Object.entries(environment).filter(([name]) => !leadsElsewhere.test(name));
  return {
    signal,
    environment: {
      ...Object.fromEntries(own),
      KUBECONFIG: cluster.kubeconfigPath,
      KUBECACHEDIR: join(cluster.folder, 'kube-cache'),
      ORDINAL_DATA_DIR: join(cluster.folder, 'data'),
    },
  };
}

/** Returns how the command failed, if it did. */
export async function runShell(
  command: string,
  tools: ProcessContext,
  variables: Readonly<Record<string, string>> = {},
): Promise<string | undefined> {
  const deadline = AbortSignal.timeout(COMMAND_MINUTES_MAX * 60_000);
  const signal = AbortSignal.any([tools.signal, deadline]);
  try {
    const outcome = await runTool(['sh', '-c', command], {
      signal,
      environment: { ...tools.environment, ...variables },
    });
    if (!outcome) throw notInstalled('a shell command needs sh');
    return outcome.exitCode === 0 ? undefined : `exit code ${outcome.exitCode} ${outcome.stderr}`;
  } catch (error) {
    if (!deadline.aborted) throw error;
    return `it did not finish within ${COMMAND_MINUTES_MAX} minutes`;
  }
}
