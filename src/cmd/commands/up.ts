// `ordinal up`: its words on the command line. What it does is in ../up.ts.
import { Command, InvalidArgumentError, Option } from 'commander';
import {
  isPodNetwork,
  POD_NETWORK_RULE,
  USUAL_POD_NETWORK,
} from '../../api/core/node/pod-network.ts';
import {
  baseImageOption,
  dataDirOption,
  engineOption,
  durationOption,
  gatesOption,
  isOn,
  loggerAt,
  logLevelOption,
  nameOption,
  NODES_MAX,
  nonEmpty,
  versionOption,
  wholeNumber,
} from '../options.ts';
import { resolvePlace, type PlaceOptions } from '../server/place.ts';
import type { UpOptions } from '../server/up.ts';

export function upCommand(): Command {
  const command = new Command('up').description(
    'start the control plane and a node; runs in the foreground',
  );
  const options = [
    ...placeOptions(),
    ...nodeOptions(),
    ...waysInOptions(),
    ...containerOptions(),
    ...controllerOptions(),
    ...outputOptions(),
  ];
  for (const option of options) command.addOption(option);
  return command.action(async (typed: UpOptions & PlaceOptions & { config?: string }) => {
    const logger = loggerAt(typed.logLevel, typed.output === 'json');
    const isGiven = (name: string) => command.getOptionValueSource(name) !== 'default';
    const given = new Set(Object.keys(typed).filter(isGiven));
    const { config } = typed;
    const filed = config && (await import('../config/config-file.ts')).optionsOfFile(config, given);
    const options = { ...typed, ...filed };
    const [detach, takeOver] = [isOn(command, 'detach'), isOn(command, 'takeOver')];
    const atLogin = given.has('atLogin') ? { atLogin: isOn(command, 'atLogin') } : {};
    const place = resolvePlace(options);
    const asked = { ...options, ...place, ...atLogin, detach, takeOver, given };
    const { wantsContainer } = await import('../container/wanted.ts');
    if (wantsContainer(asked)) {
      const { upInContainer } = await import('../container/up.ts');
      process.exit(await upInContainer(asked));
    }
    const { up } = await import('../server/up.ts');
    process.exit(await up(asked, logger));
  });
}

/** Where things are: on disk and in the network. */
function placeOptions(): Option[] {
  return [
    new Option('--config <file>', "the cluster as a file, also one of kind's; - is standard input")
      .argParser(nonEmpty)
      .env('ORDINAL_CONFIG'),
    nameOption(),
    dataDirOption(),
    new Option('--take-over', 'take the data from a server elsewhere that still seems to have them')
      .default(false)
      .env('ORDINAL_TAKE_OVER'),
    new Option('--port <port>', 'port of the API on 127.0.0.1; 0 picks a free one')
      .argParser(wholeNumber(65535))
      .default(6443)
      .env('ORDINAL_PORT'),
    new Option('--dns-port <port>', 'port of the cluster DNS on 127.0.0.1; 0 picks a free one')
      .argParser(wholeNumber(65535))
      .default(0)
      .env('ORDINAL_DNS_PORT'),
    new Option('--kubeconfig <file>', 'file that gets the context (default: that of kubectl)')
      .argParser(nonEmpty)
      .env('ORDINAL_KUBECONFIG'),
    new Option('--durability <durability>', 'memory forgets everything at the end')
      .choices(['disk', 'memory'])
      .default('disk')
      .env('ORDINAL_DURABILITY'),
  ];
}

function nodeOptions(): Option[] {
  return [
    new Option('--nodes <n>', 'number of nodes; 0 runs no node agent')
      .argParser(wholeNumber(NODES_MAX))
      .default(1)
      .env('ORDINAL_NODES'),
    new Option('--runtime <runtime>', 'how pods are run')
      .choices(['auto', 'sandbox', 'process'])
      .default('auto')
      .env('ORDINAL_RUNTIME'),
    new Option('--images <source>', 'host: containers have the programs of this machine only')
      .choices(['registry', 'host'])
      .default('registry')
      .env('ORDINAL_IMAGES'),
    new Option(
      '--pod-network <cidr>',
      'where pods have their addresses; give linked clusters others',
    )
      .argParser(podNetwork)
      .default(USUAL_POD_NETWORK)
      .env('ORDINAL_POD_NETWORK'),
    new Option('--socks-port <n>', "lets programs of the machine into the cluster's network")
      .argParser(wholeNumber(65_535))
      .default(0, 'none')
      .env('ORDINAL_SOCKS_PORT'),
    new Option('--host-access <access>', 'whether pods reach the machine itself')
      .choices(['all', 'none'])
      .default('all')
      .env('ORDINAL_HOST_ACCESS'),
    new Option(
      '--link-local-access <access>',
      'whether pods reach link-local addresses, where clouds keep credentials',
    )
      .choices(['all', 'none'])
      .default('none')
      .env('ORDINAL_LINK_LOCAL_ACCESS'),
  ];
}

function podNetwork(text: string): string {
  if (isPodNetwork(text.trim())) return text.trim();
  throw new InvalidArgumentError(`must be ${POD_NETWORK_RULE}`);
}

function waysInOptions(): Option[] {
  const port = (scheme: string, usual: string) =>
    new Option(`--${scheme}-port <port>`, `of Ingresses and Gateways; 0: any (default: ${usual})`)
      .argParser(wholeNumber(65_535))
      .env(`ORDINAL_${scheme.toUpperCase()}_PORT`);
  return [
    port('http', '80, else 8080'),
    port('https', '443, else 8443'),
    new Option('--registry-port <port>', 'of the registry; 0: any, none: none (default: 5001)')
      .argParser((text) => (text === 'none' ? text : wholeNumber(65_535)(text)))
      .env('ORDINAL_REGISTRY_PORT'),
    // For the `up` in a container.
    new Option('--layout <json>').argParser((text): unknown => JSON.parse(text)).hideHelp(),
    new Option('--taken-ports <list>').argParser((text) => text.split(',').map(Number)).hideHelp(),
  ];
}

function containerOptions(): Option[] {
  return [
    engineOption('run it in a container of this engine (default: only where pods need one)'),
    baseImageOption(),
    new Option('--mount <dir>', 'a folder that the container has too; may be repeated').argParser(
      (text, before: string[] | false | undefined) => [...(before || []), nonEmpty(text)],
    ),
    new Option('--no-mount', 'none of those of the last time'),
  ];
}

function controllerOptions(): Option[] {
  return [
    new Option('--controllers <list>', '*, name or -name, comma-separated; empty runs none')
      .default('*')
      .env('ORDINAL_CONTROLLERS'),
    durationOption('--node-monitor-period', 'between two looks at the nodes', '5s').env(
      'ORDINAL_NODE_MONITOR_PERIOD',
    ),
    durationOption('--node-monitor-grace-period', 'a node may be silent so long', '50s').env(
      'ORDINAL_NODE_MONITOR_GRACE_PERIOD',
    ),
    durationOption('--node-startup-grace-period', 'the same for one that never spoke', '60s').env(
      'ORDINAL_NODE_STARTUP_GRACE_PERIOD',
    ),
    gatesOption(),
    versionOption(),
  ];
}

/** What is told, to whom. */
function outputOptions(): Option[] {
  return [
    new Option('--detach', 'return when ready and leave the server running')
      .default(false)
      .env('ORDINAL_DETACH'),
    new Option('--at-login', 'start it whenever you log in, until `ordinal down`').env(
      'ORDINAL_AT_LOGIN',
    ),
    new Option('--no-at-login', 'do not, also after the next `up`'),
    new Option('--output <format>', 'form of the ready line')
      .choices(['text', 'json'])
      .default('text')
      .env('ORDINAL_OUTPUT'),
    new Option('--audit-log <file>', 'write who asked for what, as JSON lines')
      .argParser(nonEmpty)
      .env('ORDINAL_AUDIT_LOG'),
    new Option('--audit-policy-file <file>', 'which requests are logged, and how much')
      .argParser(nonEmpty)
      .env('ORDINAL_AUDIT_POLICY_FILE'),
    logLevelOption(),
  ];
}
