// The registries of a configuration file: the built-in one, and mirrors and logins for others.
import { stringify } from 'yaml';
import type { UpOptions } from '../lifecycle/up-options.ts';
import type { ConfigField } from './field.ts';

export function registryPortOf(create: ConfigField): UpOptions['registryPort'] {
  if (typeof create.value === 'boolean') return create.value ? undefined : 'none';
  const { hostPort, name, ...others } = create.members(
    'hostPort',
    'name',
    'host',
    'image',
    'proxy',
    'volumes',
  );
  const port = hostPort.value === 'random' ? 0 : hostPort.port();
  if (!port) name.noEffect('set hostPort to pull images by this name');
  for (const field of Object.values(others))
    field.noEffect('the built-in registry always listens on localhost');
  return port;
}

/**
 * Mirrors that redirect the names of the registry that k3d would create to the built-in registry.
 * k3d's nodes reach that registry by name, on port 5000 or on its host port.
 */
function ownMirrors(create: ConfigField): Record<string, object> {
  const name = create.at('name').text();
  const port = create.at('hostPort').text();
  if (!name || !Number(port)) return {};
  const hosts = [name, `k3d-${name}`].flatMap((host) => [`${host}:${port}`, `${host}:5000`]);
  return Object.fromEntries(
    hosts.map((host) => [host, { endpoint: [`http://localhost:${port}`] }]),
  );
}

/**
 * Returns the text of a registries.yaml. In k3d's format, `config` holds either that text or a path
 * to it.
 */
export function readRegistries(
  field: ConfigField,
  readFile: (path: string) => string,
): string | undefined {
  const { config, use, create } = field.members('create', 'mirrors', 'configs', 'config', 'use');
  use.noEffect("pods reach the machine's registries at localhost");
  const given = config.isThere ? config.required() : undefined;
  const isPath = given !== undefined && !/\n|: |^\{/.test(given);
  const text = isPath ? readFile(given) : given;
  const source = text === undefined ? field : config.part(text).document();
  if (text !== undefined) source.members('mirrors', 'configs');
  const mirrors = source.at('mirrors');
  const configs = source.at('configs');
  for (const [, mirror] of mirrors.entries()) mirror.members('endpoint', 'rewrite');
  for (const [, host] of configs.entries()) {
    const { auth, tls } = host.members('auth', 'tls');
    auth.members('username', 'password', 'auth', 'identity_token');
    tls.members('ca_file', 'cert_file', 'key_file', 'insecure_skip_verify');
  }
  const own = ownMirrors(create);
  if (Object.keys(own).length > 0) {
    return stringify({ mirrors: { ...own, ...(mirrors.value as object) }, configs: configs.value });
  }
  if (text !== undefined || (!mirrors.isThere && !configs.isThere)) return text;
  return stringify({ mirrors: mirrors.value, configs: configs.value });
}
