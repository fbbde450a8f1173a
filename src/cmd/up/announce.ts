// The ready message of `up`: for people, or as JSON for programs.
import type { ReadyAnnouncement } from '../../cluster/host/lifecycle/announcement.ts';
import { isInPath } from '../../core/shell/is-in-path.ts';
import { ordinalCommand, shell } from '../../core/shell/printed-commands.ts';
import { KUBECTL_MISSING_HINT } from '../without-kubectl.ts';

export function printClusterReady(announcement: ReadyAnnouncement): void {
  const { ready, directory, context, output, isOld } = announcement;
  const { server, pid, dnsPort, runtime, nodes, engine, container } = ready;
  // The printed kubeconfig must select this server, even if the requested file has another current
  // context.
  const isUsable = context === undefined || context.isCurrent;
  const kubeconfig = isUsable ? ready.kubeconfig : directory.kubeconfig;
  const readyMs = Math.round(process.uptime() * 1000);
  if (output === 'json') {
    const more = { engine, container, context: context?.name, alreadyRunning: isOld || undefined };
    const { httpPort, httpsPort, registryPort } = ready;
    const ports = { dnsPort, httpPort, httpsPort, registryPort };
    const message = { server, kubeconfig, pid, readyMs, ...ports, runtime, nodes, ...more };
    process.stdout.write(`${JSON.stringify(message)}\n`);
    return;
  }
  const state = isOld
    ? `is already running${pid === undefined ? '' : ` (pid ${pid})`}`
    : `is ready after ${readyMs} ms`;
  const lines = [
    `ordinal ${state}: Kubernetes ${announcement.version} API at ${server}`,
    `  ${describeNodes(announcement)}`,
    ...describeAccess(announcement, shell.setVariable('KUBECONFIG', kubeconfig)),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

function describeNodes({ ready }: ReadyAnnouncement): string {
  const { dnsPort, runtime, nodes, engine, container } = ready;
  const count = nodes === 0 ? 'without nodes' : `${nodes} node${nodes > 1 ? 's' : ''} (${runtime})`;
  return `${count}, ${container ? `in ${engine} as ${container}` : `DNS at 127.0.0.1:${dnsPort}`}`;
}

/**
 * The lines that explain how to reach the cluster. `setKubeconfig` is always printed, because
 * scripts look for it.
 */
function describeAccess({ context }: ReadyAnnouncement, setKubeconfig: string): string[] {
  const hasKubectl = isInPath('kubectl');
  const missing = hasKubectl ? [] : KUBECTL_MISSING_HINT.map((line) => `  ${line}`);
  if (!context) return [...missing, `Next: ${setKubeconfig}`];
  const forScripts = `  Optional, for scripts: ${setKubeconfig}`;
  const other = context.isCurrent ? [] : ['--context', context.name];
  if (!hasKubectl) {
    const apply = ordinalCommand('apply', ...other, '--wait', '-f', 'FILE');
    return [...missing, forScripts, `Next: \`${apply}\` runs your manifest`];
  }
  return [
    `  \`${['kubectl', ...other].join(' ')}\` is configured`,
    forScripts,
    `Next: \`${ordinalCommand('ui', ...other)}\` opens the dashboard`,
  ];
}
