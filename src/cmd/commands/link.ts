// Declares the arguments and options of `ordinal link`.
import { Command, InvalidArgumentError, Option } from 'commander';
import type { TunnelAddress } from '../../core/api/multicluster/link-tunnel.ts';
import type { LinkOptions } from '../link.ts';
import { KUBECONFIG_HELP, nonEmpty } from '../options.ts';

export function linkCommand(): Command {
  const command = new Command('link')
    .description('connect two clusters, or list the links of a cluster')
    .argument('[context]', 'context of the other cluster (default: list the links)', nonEmpty)
    .option('--kubeconfig <file>', KUBECONFIG_HELP, nonEmpty)
    .option('--context <name>', 'context of this cluster (default: the current context)', nonEmpty)
    .option(
      '--other-kubeconfig <file>',
      'kubeconfig file of the other cluster (default: the same file)',
      nonEmpty,
    );
  const forMaking = [
    new Option(
      '--address <host[:port]>',
      "address at which this machine reaches the other cluster's machine",
    ),
    new Option(
      '--own-address <host[:port]>',
      'address at which the other machine reaches this one',
    ),
  ].map((option) => option.argParser(address));
  const forOthers = [
    new Option(
      '--server <url>',
      'without a tunnel: URL at which this cluster reaches the other API server',
    ),
    new Option(
      '--own-server <url>',
      'without a tunnel: URL at which the other cluster reaches this API server',
    ),
  ].map((option) => option.argParser(url));
  const forScope = [
    new Option('--namespaces <names>', 'let sets span both clusters only in these namespaces')
      .argParser(names)
      .conflicts(['servicesOnly', 'allNamespaces']),
    new Option('--services-only', 'share exported Services and grant no permissions').conflicts(
      'allNamespaces',
    ),
    new Option('--all-namespaces', 'grant all but the system namespaces (default for a new link)'),
  ];
  for (const option of [...forMaking, ...forOthers, ...forScope])
    command.addOption(option.conflicts('remove'));
  return command
    .option('--remove', 'remove the link from both clusters')
    .addOption(
      new Option('-o, --output <format>', 'output format of the list').choices(['text', 'json']),
    )
    .action(async (context: string | undefined, options: LinkOptions) => {
      const { link } = await import('../link.ts');
      const text = await link(context, options);
      process.stdout.write(text, () => process.exit());
    });
}

function address(text: string): TunnelAddress {
  const [, name, ipv6, port] = /^(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(text) ?? [];
  const host = name ?? ipv6;
  if (host !== undefined && Number(port ?? 0) <= 65_535) return { host, port: Number(port ?? 0) };
  throw new InvalidArgumentError('must be HOST or HOST:PORT');
}

function url(text: string): string {
  if (text.startsWith('https://') && URL.canParse(text)) return text;
  throw new InvalidArgumentError('must be https://HOST:PORT');
}

/**
 * Parses a comma-separated list of names, and adds them to those from earlier uses of the option.
 */
function names(text: string, earlier: readonly string[] = []): string[] {
  const given = text.split(',').map((name) => name.trim());
  if (given.every((name) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name))) {
    return [...new Set([...earlier, ...given])];
  }
  throw new InvalidArgumentError('must be names of namespaces, separated by commas');
}
