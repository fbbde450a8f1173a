// The ready line of `up`: for people, or as JSON for programs.
import type { Announcement } from '../../cluster/host/lifecycle/announcement.ts';
import { ordinalCommand, shell } from '../../core/shell/printed-commands.ts';

export function announce(announcement: Announcement): void {
  const { ready, directory, context, output, isOld } = announcement;
  const { server, pid, dnsPort, runtime, nodes, engine, container } = ready;
  // Whoever uses this file must reach this server, whatever else is in the one that was asked for.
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
  process.stdout.write(`ordinal ${state}: ${describe(announcement)}`);
  process.stdout.write(`; ${shell.setVariable('KUBECONFIG', kubeconfig)}\n`);
}

function describe({ ready, context, version }: Announcement): string {
  const { server, dnsPort, runtime, nodes, engine, container } = ready;
  const where = nodes === 0 ? 'without nodes' : `${nodes} node${nodes > 1 ? 's' : ''} (${runtime})`;
  const api = `Kubernetes ${version} API at ${server}`;
  const parts = [
    api,
    where,
    container ? `in ${engine} as ${container}` : `DNS at 127.0.0.1:${dnsPort}`,
  ];
  if (context) {
    const use = context.isCurrent ? 'kubectl' : `kubectl --context ${context.name}`;
    parts.push(`\`${use}\` is configured`);
  }
  const other = context && !context.isCurrent ? ['--context', context.name] : [];
  return [...parts, `\`${ordinalCommand('ui', ...other)}\` opens the dashboard`].join(', ');
}
