// The service that starts a cluster when its user logs in: the text of a systemd user unit, or of a
// launch agent on macOS. Pure; at-login.ts installs it.
import { join } from 'node:path';
import { crypto } from '../../../core/base/late-builtins.ts';

export interface LoginServiceOptions {
  readonly platform: NodeJS.Platform;
  readonly home: string;
  /** Usually `process.env`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The path of the data directory. */
  readonly root: string;
  /** The options that select the cluster: none, `--name` or `--data-dir`. */
  readonly place: readonly string[];
  /** Node.js and the program. */
  readonly program: readonly string[];
}

export interface LoginService {
  readonly name: string;
  readonly path: string;
  readonly text: string;
}

/**
 * The environment variables that are copied into the service, which would not inherit them: they
 * locate programs and files, and configure network access.
 */
const PASSED_ON =
  /^(PATH|KUBECONFIG|XDG_(DATA|CACHE|CONFIG)_HOME|NODE_EXTRA_CA_CERTS|(HTTPS?|NO)_PROXY)$/i;

export function loginService(options: LoginServiceOptions): LoginService {
  const { platform, home, environment, place } = options;
  const [flag, value = ''] = place;
  const hash = crypto().createHash('sha256').update(value).digest('hex').slice(0, 8);
  // Cluster names contain no dot, so the two suffixes cannot collide.
  const suffix = flag === undefined ? '' : flag === '--name' ? `-${value}` : `.${hash}`;
  if (platform === 'darwin') {
    const name = `dev.ordinal${suffix.replace('-', '.')}`;
    const path = join(home, 'Library', 'LaunchAgents', `${name}.plist`);
    return { name, path, text: launchAgent(name, options) };
  }
  const name = `ordinal${suffix}.service`;
  const config = environment['XDG_CONFIG_HOME'] || join(home, '.config');
  return { name, path: join(config, 'systemd', 'user', name), text: systemdUnit(options) };
}

const command = ({ program, place }: LoginServiceOptions) => [...program, 'up', ...place];

const passedOn = ({ environment }: LoginServiceOptions): [string, string][] =>
  Object.entries(environment).flatMap(([name, value]) =>
    value && PASSED_ON.test(name) ? [[name, value]] : [],
  );

/**
 * Renders the systemd unit. With `KillMode=process`, only the server is signalled, so it can stop
 * its pods itself or leave them to the next server.
 */
function systemdUnit(options: LoginServiceOptions): string {
  const variables = passedOn(options).map(([name, value]) => {
    return `Environment=${unitWord(`${name}=${value}`)}`;
  });
  const words = command(options).map((text) => unitWord(text).replaceAll('$', '$$$$'));
  return `[Unit]
Description=Ordinal, a Kubernetes cluster in ${options.root.replaceAll('%', '%%')}
ConditionPathExists=${join(options.root, 'owner.json').replaceAll('%', '%%')}
StartLimitIntervalSec=60

[Service]
ExecStart=${words.join(' ')}
${variables.join('\n')}
Restart=on-failure
RestartSec=5
KillMode=process
TimeoutStopSec=2min
Delegate=yes

[Install]
WantedBy=default.target
`;
}

function unitWord(text: string): string {
  return `"${text.replaceAll(/["\\]/g, String.raw`\$&`).replaceAll('%', '%%')}"`;
}

function launchAgent(name: string, options: LoginServiceOptions): string {
  const strings = command(options).map((text) => `    <string>${xmlText(text)}</string>`);
  const variables = passedOn(options).map(([key, value]) => {
    return `    <key>${xmlText(key)}</key><string>${xmlText(value)}</string>`;
  });
  return `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
  <key>Label</key><string>${xmlText(name)}</string>
  <key>ProgramArguments</key>
  <array>
${strings.join('\n')}
  </array>
  <key>EnvironmentVariables</key>
  <dict>
${variables.join('\n')}
  </dict>
  <key>RunAtLoad</key><true/>
  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
  <key>StandardErrorPath</key><string>${xmlText(join(options.root, 'server.log'))}</string>
</dict>
</plist>
`;
}

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

const xmlText = (text: string) => text.replaceAll(/[&<>]/g, (letter) => ENTITIES[letter] ?? '');
