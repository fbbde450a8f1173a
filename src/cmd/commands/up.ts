// Declares the arguments and options of `ordinal up`.
import { Command, InvalidArgumentError, Option } from 'commander';
import {
  resolveClusterLocation,
  type ClusterLocationOptions,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { NODES_MAX, type UpOptions } from '../../cluster/host/lifecycle/up-options.ts';
import {
  isPodNetwork,
  VALID_POD_NETWORK_TEXT,
  USUAL_POD_NETWORK,
} from '../../core/api/core/node/pod-network.ts';
import { goDurationMs } from '../../core/api/meta/go-duration.ts';
import { loggerAt } from '../../core/base/console-logger.ts';
import { printStartMessage } from '../first-line.ts';
import {
  baseImageOption,
  dataDirOption,
  engineOption,
  durationOption,
  gatesOption,
  isFlagEnabled,
  logLevelOption,
  nameOption,
  nonEmpty,
  versionOption,
  wholeNumber,
  listOption,
} from '../options.ts';
import { printClusterReady } from '../up/announce.ts';

type TypedOptions = UpOptions & ClusterLocationOptions & { config?: string; from?: string };

export function upCommand(): Command {
  const command = new Command('up').description(
    'start a cluster, in the foreground unless you pass --detach',
  );
  const options = [
    ...placeOptions(),
    ...nodeOptions(),
    ...ingressOptions(),
    ...containerOptions(),
    ...controllerOptions(),
    ...outputOptions(),
  ];
  for (const option of options) command.addOption(option);
  return command.action(async (typed: TypedOptions) => {
    const logger = loggerAt(typed.logLevel, typed.output === 'json');
    const isGiven = (name: string) => command.getOptionValueSource(name) !== 'default';
    const given = new Set(Object.keys(typed).filter(isGiven));
    const { config } = typed;
    const filed =
      config &&
      (await import('../../cluster/host/config/config-file.ts')).optionsOfFile(config, given);
    const options = { ...typed, ...filed };
    const detach = isFlagEnabled(command, 'detach');
    const takeOver = isFlagEnabled(command, 'takeOver');
    const atLogin = given.has('atLogin') ? { atLogin: isFlagEnabled(command, 'atLogin') } : {};
    const place = resolveClusterLocation(options);
    const asked = {
      ...options,
      ...place,
      ...atLogin,
      detach,
      takeOver,
      given,
      announce: printClusterReady,
    };
    const { wantsContainer } = await import('../../cluster/host/container/wants-container.ts');
    if (typed.from !== undefined) await seedFrom(typed.from, asked);
    if (wantsContainer(asked)) {
      const { upInContainer } = await import('../../cluster/host/container/up.ts');
      process.exit(await upInContainer(asked));
    }
    const { up } = await import('../../cluster/host/lifecycle/up.ts');
    process.exit(await up(asked, logger));
  });
}

async function seedFrom(file: string, asked: UpOptions): Promise<void> {
  if (asked.output !== 'json') printStartMessage(`unpacking the checkpoint ${file}`);
  const { loadCheckpoint } = await import('../../cluster/checkpoint/load.ts');
  const { warn } = await import('../until-interrupted.ts');
  await loadCheckpoint(file, { ...asked, warn });
}

/** The options for paths and network addresses. */
function placeOptions(): Option[] {
  return [
    new Option(
      '--config <file>',
      "cluster configuration file, in Ordinal's, kind's or k3d's format; - reads standard input",
    )
      .argParser(nonEmpty)
      .env('ORDINAL_CONFIG'),
    new Option(
      '--from <file>',
      'start a new cluster from a checkpoint that `ordinal save` has written',
    ).argParser(nonEmpty),
    nameOption(),
    dataDirOption(),
    new Option(
      '--take-over',
      'use the data directory even if a server on another machine still seems to use it',
    )
      .default(false)
      .env('ORDINAL_TAKE_OVER'),
    new Option('--port <port>', 'port of the API server on 127.0.0.1; 0 picks a free port')
      .argParser(wholeNumber(65535))
      .default(6443)
      .env('ORDINAL_PORT'),
    new Option('--dns-port <port>', 'port of the cluster DNS on 127.0.0.1; 0 picks a free port')
      .argParser(wholeNumber(65535))
      .default(0)
      .env('ORDINAL_DNS_PORT'),
    new Option(
      '--kubeconfig <file>',
      'kubeconfig file to add the context to (default: $KUBECONFIG or ~/.kube/config, but none with --data-dir)',
    )
      .argParser(nonEmpty)
      .env('ORDINAL_KUBECONFIG'),
    new Option(
      '--durability <durability>',
      'where API objects are stored; with memory, they are lost when the server stops',
    )
      .choices(['disk', 'memory'])
      .default('disk')
      .env('ORDINAL_DURABILITY'),
  ];
}

function nodeOptions(): Option[] {
  return [
    new Option('--nodes <n>', 'number of nodes; with 0, no pods run')
      .argParser(wholeNumber(NODES_MAX))
      .default(1)
      .env('ORDINAL_NODES'),
    new Option(
      '--runtime <runtime>',
      'run pods in Linux namespaces (sandbox) or as plain processes',
    )
      .choices(['auto', 'sandbox', 'process'])
      .default('auto')
      .env('ORDINAL_RUNTIME'),
    new Option(
      '--images <source>',
      'pull images from registries, never fall back to programs of this machine (strict), or run only those (host)',
    )
      .choices(['registry', 'strict', 'host'])
      .default('registry')
      .env('ORDINAL_IMAGES'),
    new Option(
      '--image-volumes <mode>',
      'give each VOLUME of an image a directory of its own, as containerd does (anonymous)',
    )
      .choices(['ignore', 'anonymous'])
      .default('ignore')
      .env('ORDINAL_IMAGE_VOLUMES'),
    new Option('--pod-network <cidr>', 'pod CIDR; linked clusters should have different ones')
      .argParser(podNetwork)
      .default(USUAL_POD_NETWORK)
      .env('ORDINAL_POD_NETWORK'),
    new Option('--socks-port <n>', "port of a SOCKS5 proxy on 127.0.0.1 into the cluster's network")
      .argParser(wholeNumber(65_535))
      .default(0, 'none')
      .env('ORDINAL_SOCKS_PORT'),
    new Option('--host-access <access>', 'whether pods may connect to this machine')
      .choices(['all', 'none'])
      .default('all')
      .env('ORDINAL_HOST_ACCESS'),
    new Option(
      '--link-local-access <access>',
      'whether pods may connect to link-local addresses, such as a cloud metadata service',
    )
      .choices(['all', 'none'])
      .default('none')
      .env('ORDINAL_LINK_LOCAL_ACCESS'),
  ];
}

function podNetwork(text: string): string {
  if (isPodNetwork(text.trim())) return text.trim();
  throw new InvalidArgumentError(`must be ${VALID_POD_NETWORK_TEXT}`);
}

function ingressOptions(): Option[] {
  const port = (scheme: string, usual: string) =>
    new Option(
      `--${scheme}-port <port>`,
      `${scheme.toUpperCase()} port of Ingresses and Gateways; 0 picks a free port (default: ${usual})`,
    )
      .argParser(wholeNumber(65_535))
      .env(`ORDINAL_${scheme.toUpperCase()}_PORT`);
  return [
    port('http', '80, or else 8080'),
    port('https', '443, or else 8443'),
    new Option(
      '--registry-port <port>',
      'port of the local registry; 0 picks a free port, and none disables it (default: 5001)',
    )
      .argParser((text) => (text === 'none' ? text : wholeNumber(65_535)(text)))
      .env('ORDINAL_REGISTRY_PORT'),
    new Option(
      '--registry-access <access>',
      'whether pods may push to the local registry; their images are pulled either way',
    )
      .choices(['all', 'none'])
      .default('all')
      .env('ORDINAL_REGISTRY_ACCESS'),
    // Hidden options that the host's `up` passes to the `up` in a container.
    new Option('--layout <json>').argParser((text): unknown => JSON.parse(text)).hideHelp(),
    new Option('--taken-ports <list>').argParser((text) => text.split(',').map(Number)).hideHelp(),
  ];
}

function containerOptions(): Option[] {
  return [
    engineOption(
      'run the cluster in a container of this engine (default: only on macOS and Windows)',
    ),
    baseImageOption(),
    new Option(
      '--mount <dir>',
      'with --in: mount this folder into the container; can be repeated',
    ).argParser((text, before: string[] | false | undefined) => [
      ...(before || []),
      nonEmpty(text),
    ]),
    new Option('--no-mount', 'with --in: remove the mounts of the previous start'),
  ];
}

/** The range is that of the kubelet's `maxContainerRestartPeriod`. */
function restartPeriod(text: string): number {
  const ms = goDurationMs(text) ?? 0;
  if (ms >= 1000 && ms <= 300_000) return ms;
  throw new InvalidArgumentError('must be a duration from 1s to 5m');
}

function controllerOptions(): Option[] {
  return [
    listOption(
      '--controllers <list>',
      'comma-separated controllers to run: * for all, NAME to add one, -NAME to omit one',
    )
      .default('*')
      .env('ORDINAL_CONTROLLERS'),
    durationOption('--node-monitor-period', 'interval between checks of node health', '5s').env(
      'ORDINAL_NODE_MONITOR_PERIOD',
    ),
    durationOption(
      '--node-monitor-grace-period',
      'how long a node may miss heartbeats before it is marked unreachable',
      '50s',
    ).env('ORDINAL_NODE_MONITOR_GRACE_PERIOD'),
    durationOption(
      '--node-startup-grace-period',
      'how long a new node may take to send its first heartbeat',
      '60s',
    ).env('ORDINAL_NODE_STARTUP_GRACE_PERIOD'),
    durationOption(
      '--max-container-restart-period',
      'longest delay before a crashed container is restarted, from 1s to 5m',
      '5m',
    )
      .argParser(restartPeriod)
      .env('ORDINAL_MAX_CONTAINER_RESTART_PERIOD'),
    gatesOption(),
    versionOption(),
  ];
}

/** The options for output and logging. */
function outputOptions(): Option[] {
  return [
    new Option('-d, --detach', 'run in the background, and return when the cluster is ready')
      .default(false)
      .env('ORDINAL_DETACH'),
    new Option('--at-login', 'start the cluster whenever you log in, until `ordinal down`').env(
      'ORDINAL_AT_LOGIN',
    ),
    new Option('--no-at-login', 'stop starting the cluster at login'),
    new Option('-o, --output <format>', 'format of the ready message and the log')
      .choices(['text', 'json'])
      .default('text')
      .env('ORDINAL_OUTPUT'),
    new Option(
      '--audit-log <file>',
      'write an audit log of API requests to this file, as JSON lines',
    )
      .argParser(nonEmpty)
      .env('ORDINAL_AUDIT_LOG'),
    new Option(
      '--audit-policy-file <file>',
      'audit Policy that selects which requests are logged, and at what level',
    )
      .argParser(nonEmpty)
      .env('ORDINAL_AUDIT_POLICY_FILE'),
    logLevelOption(),
  ];
}
