// Finds the API server and credentials for a command, as controllers and kubectl do.
import { delimiter } from 'node:path';
import { systemClock } from '../../../core/base/clock.ts';
import {
  loadInClusterConfig,
  loadKubeconfig,
  type KubeconfigConnection,
} from '../../../core/client/connection/kubeconfig.ts';
import { proxyFor } from '../../../core/client/connection/proxy.ts';
import { runCredentialProgram } from './credential-program.ts';

/**
 * The given kubeconfig, else those of KUBECONFIG, else the service account of the pod we run in,
 * else `~/.kube/config`. Includes the proxy settings. Throws OrdinalError `ORD_KUBECONFIG`, and
 * `ORD_PROXY` for an invalid proxy.
 */
export function findConnection(
  kubeconfig: string | undefined,
  env: NodeJS.ProcessEnv,
  context?: string,
): KubeconfigConnection {
  const connection = loadConnection(kubeconfig, env, context);
  const proxy = connection.proxyUrl ?? proxyFor(new URL(connection.server), env)?.href;
  return proxy === undefined ? connection : { ...connection, proxyUrl: proxy };
}

function loadConnection(
  kubeconfig: string | undefined,
  env: NodeJS.ProcessEnv,
  context: string | undefined,
): KubeconfigConnection {
  const exec = { run: runCredentialProgram, clock: systemClock };
  const chosen = { exec, ...(context === undefined ? {} : { context }) };
  if (kubeconfig !== undefined) return loadKubeconfig({ path: kubeconfig, ...chosen });
  const listed = (env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  if (listed.length > 0) return loadKubeconfig({ path: listed, ...chosen });
  const isInPod = (env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
  return isInPod && context === undefined ? loadInClusterConfig(env) : loadKubeconfig(chosen);
}
