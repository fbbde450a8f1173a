// Which API a command works against, and as whom: found as controllers and kubectl find it.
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
 * else `~/.kube/config`; with the proxy that leads there. Throws OrdinalError `ORD_KUBECONFIG`, and
 * `ORD_PROXY` for a proxy that is none.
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
