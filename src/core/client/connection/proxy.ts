// Chooses the proxy for a registry or an API server. It follows Go's rules for HTTP_PROXY,
// HTTPS_PROXY and NO_PROXY, because users have set these variables for Go programs.
import { BlockList, isIP } from 'node:net';
import { unescape } from 'node:querystring';
import { isLoopback } from '../../api/meta/ip-address.ts';
import { OrdinalError } from '../../base/errors.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const PROTOCOLS = ['http:', 'https:'];
const DEFAULT_PORTS: Readonly<Record<string, string>> = { 'http:': '80', 'https:': '443' };

/** Undefined: connect directly. Throws OrdinalError `ORD_PROXY` for an invalid proxy URL. */
export function proxyFor(url: URL, env: Environment): URL | undefined {
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const setting = read(env, name);
  if (setting === '' || isLoopback(url.hostname) || isExempt(url, read(env, 'NO_PROXY'))) {
    return undefined;
  }
  const address = /^[a-z0-9]+:\/\//i.test(setting) ? setting : `http://${setting}`;
  const proxy = URL.canParse(address) ? new URL(address) : undefined;
  if (proxy && PROTOCOLS.includes(proxy.protocol)) return proxy;
  // The message omits the variable's value, which may contain a password.
  throw new OrdinalError(
    'ORD_PROXY',
    `the environment variable ${name} is not the URL of an HTTP proxy`,
    {
      action: `Set ${name} to http://HOST:PORT.`,
    },
  );
}

/** The Proxy-Authorization for a proxy whose URL has a user. */
export function proxyAuthorizationOf({ username, password }: URL): string | undefined {
  if (username === '') return undefined;
  const login = `${unescape(username)}:${unescape(password)}`;
  return `Basic ${Buffer.from(login).toString('base64')}`;
}

function read(env: Environment, name: string): string {
  return (env[name] || env[name.toLowerCase()] || '').trim();
}

function isExempt(url: URL, list: string): boolean {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '');
  const port = url.port || (DEFAULT_PORTS[url.protocol] ?? '');
  const entries = list.split(',').map((entry) => entry.trim().toLowerCase());
  return entries.some((entry) => entry === '*' || covers(entry, { host, port }));
}

/**
 * True if a NO_PROXY entry covers the host. `example.com` covers that domain and its subdomains,
 * and `.example.com` only the subdomains. An entry with a port covers only that port.
 */
function covers(entry: string, { host, port }: { host: string; port: string }): boolean {
  if (entry === '') return false;
  if (entry.includes('/')) return coversAddress(entry, host);
  const entryPort = /^(?:\[[^\]]*\]|[^:]*):(\d+)$/.exec(entry)?.[1];
  const bare = entryPort === undefined ? entry : entry.slice(0, -entryPort.length - 1);
  const name = bare.replace(/^\[(.*)\]$/, '$1');
  if (name === '' || (entryPort !== undefined && entryPort !== port)) return false;
  if (isIP(name) !== 0) return coversAddress(`${name}/${isIP(name) === 4 ? 32 : 128}`, host);
  const domain = name.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

/**
 * True if a CIDR entry such as `10.0.0.0/8` covers the host. Only IP addresses can match, because
 * names are not resolved.
 */
function coversAddress(entry: string, host: string): boolean {
  const [network = '', length = ''] = entry.split('/');
  const family = isIP(network);
  if (family === 0 || isIP(host) === 0 || !/^\d{1,3}$/.test(length)) return false;
  if (Number(length) > (family === 4 ? 32 : 128)) return false;
  const block = new BlockList();
  block.addSubnet(network, Number(length), family === 4 ? 'ipv4' : 'ipv6');
  return block.check(host, isIP(host) === 4 ? 'ipv4' : 'ipv6');
}
