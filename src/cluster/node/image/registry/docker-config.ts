// Parses the logins of Docker, podman and pull secrets (`{"auths": {"HOST": {"auth": …}}}`), and
// matches them to images by the kubelet's rules.
import { RE2JS } from 're2js';
import { isJsonObject, type JsonObject } from '../../../../core/api/meta/object.ts';
import { hostName } from './endpoints.ts';

export interface Login {
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  /** A token that replaces the password. It is sent only to the token server. */
  readonly identityToken?: string | undefined;
  /** A bearer token that is sent to the registry unchanged. */
  readonly registryToken?: string | undefined;
}

export interface LoginEntry {
  /** `HOST[:PORT][/PATH]`; the host may have wildcards. */
  readonly key: string;
  readonly login: Login;
}

export interface DockerConfig {
  readonly logins: readonly LoginEntry[];
  /** Host → the program that knows the login: `docker-credential-NAME`. */
  readonly helpers: ReadonlyMap<string, string>;
  /** The program for all other hosts. */
  readonly store: string | undefined;
  /** A message for each malformed entry. The messages do not include the entries' content. */
  readonly faults: readonly string[];
}

/**
 * Parses `config.json`, `auth.json` and both kinds of pull secrets. In the old kind (`.dockercfg`),
 * the hosts are top-level keys. Throws an Error whose message quotes nothing from the text.
 */
export function parseDockerConfig(
  text: string,
  { isOldKind = false }: { isOldKind?: boolean } = {},
): DockerConfig {
  const document = parseObject(text);
  const auths = isOldKind ? document : member(document, 'auths');
  const faults: string[] = [];
  const logins: LoginEntry[] = [];
  for (const [name, value] of Object.entries(auths)) {
    const login = isJsonObject(value) ? readLogin(value) : undefined;
    if (login) logins.push({ key: keyOf(name), login });
    // An empty entry is not an error: Docker leaves one if a credential helper has the login.
    else if (!isJsonObject(value) || value['auth'])
      faults.push(`the credentials for ${name} are malformed`);
  }
  const helpers = Object.entries(member(document, 'credHelpers')).filter(
    (entry): entry is [string, string] => typeof entry[1] === 'string',
  );
  const store = document['credsStore'];
  return {
    logins,
    helpers: new Map(helpers.map(([host, helper]) => [hostName(host), helper])),
    store: typeof store === 'string' && store !== '' ? store : undefined,
    faults,
  };
}

function parseObject(text: string): JsonObject {
  // As in Docker, an empty file is valid.
  if (text.trim() === '') return {};
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    // The parser's message is dropped, because it quotes the text, which contains credentials.
    throw new Error('is not valid JSON');
  }
  if (!isJsonObject(value)) throw new Error('is not a JSON object');
  return value;
}

function member(object: JsonObject, name: string): JsonObject {
  const value = object[name];
  return isJsonObject(value) ? value : {};
}

/** The login in an entry. Undefined if the entry has none, or if it is malformed. */
function readLogin(entry: JsonObject): Login | undefined {
  const text = (name: string) => {
    const value = entry[name];
    return typeof value === 'string' && value !== '' ? value : undefined;
  };
  const auth = text('auth');
  const decoded = auth === undefined ? undefined : parseLogin(auth);
  if (auth !== undefined && decoded === undefined) return undefined;
  const username = decoded?.username ?? text('username');
  const password = decoded?.password ?? text('password');
  const identityToken = text('identitytoken');
  const registryToken = text('registrytoken');
  if (!identityToken && !registryToken && username === undefined) return undefined;
  return { username, password, identityToken, registryToken };
}

/** `USERNAME:PASSWORD` in base64; undefined for anything else. */
export function parseLogin(auth: string): { username: string; password: string } | undefined {
  if (!/^[A-Za-z0-9+/\s]+=*\s*$/.test(auth)) return undefined;
  const text = Buffer.from(auth, 'base64').toString();
  const colon = text.indexOf(':');
  if (colon < 0) return undefined;
  // Old Docker clients pad the password with NULs.
  return { username: text.slice(0, colon), password: text.slice(colon + 1).replace(/\0+$/, '') };
}

/** `https://index.docker.io/v1/` → `docker.io` */
function keyOf(name: string): string {
  const [, host = '', path = ''] = /^(?:https?:\/\/)?([^/]*)(.*)$/.exec(name) ?? [];
  const rest = path.replace(/^\/v[12]\//, '/');
  return `${hostName(host)}${rest === '/v1' || rest === '/v2' || rest === '/' ? '' : rest}`;
}

/**
 * The logins for `HOST/REPOSITORY`, the most exact first: `quay.io/coreos` before `quay.io`, hosts
 * in full before those with wildcards.
 */
export function loginsFor(name: string, entries: readonly LoginEntry[]): Login[] {
  const target = splitKey(name);
  return entries
    .filter(({ key }) => covers(splitKey(key), target))
    .toSorted((a, b) => (a.key === b.key ? 0 : a.key > b.key ? -1 : 1))
    .map(({ login }) => login);
}

interface Key {
  readonly host: readonly string[];
  readonly port: string;
  readonly path: string;
}

function splitKey(key: string): Key {
  const [, host = '', port = '', path = ''] = /^([^/]*?)(?::(\d+))?(\/.*)?$/.exec(key) ?? [];
  return { host: host.split('.'), port, path };
}

/** A wildcard matches within one label of the host, and the path matches by prefix. */
function covers(key: Key, target: Key): boolean {
  return (
    key.port === target.port &&
    key.host.length === target.host.length &&
    target.path.startsWith(key.path) &&
    key.host.every((part, index) => isMatch(part, target.host[index] ?? ''))
  );
}

/** Go's `filepath.Match` for a part of a host: `*`, `?` and `[a-c]`. */
function isMatch(pattern: string, text: string): boolean {
  if (!/[*?[\\]/.test(pattern)) return pattern === text;
  const source = pattern.replace(/\\.|\[\^?[^\]]+\]|[^]/g, (term) => {
    if (term.length > 1) return term;
    return { '*': '.*', '?': '.' }[term] ?? RE2JS.quote(term);
  });
  try {
    return RE2JS.matches(source, text);
  } catch {
    return false;
  }
}
