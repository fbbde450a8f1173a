// Finds the API server and credentials for a command, as controllers and kubectl do.
import { delimiter } from 'node:path';
import { isatty } from 'node:tty';
import { systemClock } from '../../../core/base/clock.ts';
import {
  homeSelectsCluster,
  loadInClusterConfig,
  loadKubeconfig,
  type KubeconfigConnection,
} from '../../../core/client/connection/kubeconfig.ts';
import { proxyFor } from '../../../core/client/connection/proxy.ts';
import { trustedCaCertificates } from '../../../core/client/connection/trusted-cas.ts';
import { runCredentialProgram } from './credential-program.ts';

interface Choice {
  readonly context?: string | undefined;
  /**
   * In a pod, a controller uses the ServiceAccount even if `~/.kube/config` selects a cluster. It
   * never lets a credential plugin ask a question.
   */
  readonly isController?: boolean | undefined;
}

/**
 * The given kubeconfig, else those of KUBECONFIG, else `~/.kube/config`, else the service account
 * of the pod we run in. Includes the proxy settings and the machine's CAs. Throws OrdinalError
 * `ORD_KUBECONFIG`, and `ORD_PROXY` for an invalid proxy.
 */
export function findConnection(
  kubeconfig: string | undefined,
  env: NodeJS.ProcessEnv,
  choice: Choice = {},
): KubeconfigConnection {
  const connection = loadConnection(kubeconfig, env, choice);
  const proxy = connection.proxyUrl ?? proxyFor(new URL(connection.server), env)?.href;
  const { server, ca, insecureSkipTlsVerify } = connection;
  const needsCas = server.startsWith('https:') && ca === undefined && !insecureSkipTlsVerify;
  return {
    ...connection,
    ...(proxy !== undefined && { proxyUrl: proxy }),
    ...(needsCas && { defaultCas: () => trustedCaCertificates(env) }),
  };
}

function loadConnection(
  kubeconfig: string | undefined,
  env: NodeJS.ProcessEnv,
  { context, isController }: Choice,
): KubeconfigConnection {
  const hasTerminal = !isController && isatty(0);
  const exec = { run: runCredentialProgram, clock: systemClock, hasTerminal };
  const chosen = { exec, ...(context === undefined ? {} : { context }) };
  if (kubeconfig !== undefined) return loadKubeconfig({ path: kubeconfig, ...chosen });
  const listed = (env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  if (listed.length > 0) return loadKubeconfig({ path: listed, ...chosen });
  const isInPod = (env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
  const usesAccount = isInPod && context === undefined && (isController || !homeSelectsCluster());
  return usesAccount ? loadInClusterConfig(env) : loadKubeconfig(chosen);
}
