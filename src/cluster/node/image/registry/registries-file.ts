// Reads registries.yaml in k3s' format: mirrors, rewrites, logins and certificates of registries.
import { resolve } from 'node:path';
import { RE2JS, type Matcher } from 're2js';
import { isLoopback } from '../../../../core/api/meta/ip-address.ts';
import { decodeText } from '../../../../core/api/meta/text-encoding.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { parseLogin } from './docker-config.ts';
import {
  DOCKER_HUB_HOST,
  hostName,
  isOwnEndpoint,
  type HostConfig,
  type HostLogin,
  type Mirror,
  type MirrorEndpoint,
  type Registries,
} from './endpoints.ts';
import type { TlsFiles } from './tls-context.ts';
import { FieldError, parseYamlFields, type FieldPath, type YamlFields } from './yaml-fields.ts';

export interface RegistriesFile extends Registries {
  /** A warning for each setting that has no effect. */
  readonly notes: readonly string[];
}

const KNOWN_FIELDS: Readonly<Record<string, readonly string[]>> = {
  file: ['mirrors', 'configs'],
  mirror: ['endpoint', 'rewrite'],
  config: ['auth', 'tls'],
  auth: ['username', 'password', 'auth', 'identity_token'],
  tls: ['ca_file', 'cert_file', 'key_file', 'insecure_skip_verify'],
};

/**
 * Parses the file's content. Certificate paths are relative to `folder`. Throws OrdinalError
 * `ORD_REGISTRIES_FILE`, which names the line and the field but never shows a login.
 */
export function readRegistriesFile(
  content: string | Uint8Array,
  { folder = '.' }: { folder?: string } = {},
): RegistriesFile {
  try {
    return readFields(parseYamlFields(decodeContent(content)), folder);
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw new OrdinalError('ORD_REGISTRIES_FILE', `registries.yaml, ${error.message}`, {
      action: 'Correct the file; its format is that of k3s.',
    });
  }
}

function decodeContent(content: string | Uint8Array): string {
  if (typeof content === 'string') return content.replace(/^\ufeff/, '');
  try {
    return decodeText(content);
  } catch (error) {
    throw new FieldError(`the file ${errorMessage(error)}`);
  }
}

function readFields(fields: YamlFields, folder: string): RegistriesFile {
  const notes: string[] = [];
  const note = (path: FieldPath, message: string) => notes.push(fields.describe(path, message));
  const members = (path: FieldPath, kind: string) => {
    const known = KNOWN_FIELDS[kind] ?? [];
    for (const [name, field] of fields.members(path)) {
      if (!known.includes(name))
        note(field, `is an unknown field (known fields: ${known.join(', ')})`);
    }
  };
  members([], 'file');
  const mirrors = new Map<string, Mirror>();
  for (const [key, path] of fields.members(['mirrors'])) {
    members(path, 'mirror');
    const registry = registryOf(key);
    const mirror = readMirror(fields, path);
    mirrors.set(registry, mirror);
    const isIdle = mirror.endpoints.every((endpoint) => isOwnEndpoint(registry, endpoint));
    const rewrite = [...path, 'rewrite'];
    if (isIdle && fields.members(rewrite).size > 0) note(rewrite, idleRewrite(registry));
  }
  const configs = new Map<string, HostConfig>();
  for (const [key, path] of fields.members(['configs'])) {
    members(path, 'config');
    members([...path, 'auth'], 'auth');
    members([...path, 'tls'], 'tls');
    configs.set(registryOf(key), {
      login: readLogin(fields, [...path, 'auth']),
      tls: readTls(fields, { path: [...path, 'tls'], folder }),
    });
  }
  return { mirrors, configs, notes };
}

function idleRewrite(registry: string): string {
  const host = registry === 'docker.io' ? DOCKER_HUB_HOST : registry;
  const remedy = `; to rewrite names of ${registry} itself add the endpoint "https://${host}:443"`;
  return `has no effect: it is for mirrors only${registry === '*' ? '' : remedy}`;
}

/**
 * Reduces a key to its host, because users also write URLs such as `https://index.docker.io/v2` as
 * keys.
 */
function registryOf(key: string): string {
  return hostName(key.replace(/^https?:\/\//i, '').replace(/\/.*$/, ''));
}

function readMirror(fields: YamlFields, path: FieldPath): Mirror {
  const list = [...path, 'endpoint'];
  const rewrites = [...fields.members([...path, 'rewrite'])].map(([pattern, field]) =>
    compileRewrite(fields, { pattern, field }),
  );
  return {
    endpoints: fields.texts(list).map((text, index) => {
      const endpoint = parseEndpoint(text);
      if (typeof endpoint !== 'string') return endpoint;
      throw new FieldError(fields.describe([...list, String(index)], endpoint));
    }),
    rewrite(repository) {
      // Apply the first rewrite that changes the name.
      for (const rewrite of rewrites) {
        const name = rewrite(repository);
        if (name !== repository) return name;
      }
      return repository;
    },
  };
}

/** The endpoint, or what is wrong with it. */
function parseEndpoint(text: string): MirrorEndpoint | string {
  const [, scheme, host = '', path = ''] = /^(?:(\w+):\/\/)?([^/?#]*)([^?#]*)$/.exec(text) ?? [];
  if (host.includes('@')) return 'has credentials in a URL; move them to configs, auth';
  if (host === '' || !URL.canParse(`http://${host}`) || !/^(https?)?$/.test(scheme ?? '')) {
    return `has "${text}", which is not a URL of the form https://HOST:PORT`;
  }
  const port = /:(\d+)$/.exec(host)?.[1];
  const isLocal = isLoopback(host.replace(/:\d+$/, '')) && port !== undefined && port !== '443';
  return {
    protocol: `${scheme ?? (isLocal ? 'http' : 'https')}:`,
    host: host === 'docker.io' ? DOCKER_HUB_HOST : host.toLowerCase(),
    path: path.replace(/\/+$/, '') || '/v2',
  };
}

/** Patterns and replacements follow Go's regexp package. */
function compileRewrite(
  fields: YamlFields,
  { pattern, field }: { pattern: string; field: FieldPath },
): (repository: string) => string {
  const template = fields.text(field) ?? '';
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(pattern);
  } catch (error) {
    throw new FieldError(fields.describe(field, `has no valid pattern: ${errorMessage(error)}`));
  }
  return (repository) => {
    const matcher = compiled.matcher(repository);
    let result = '';
    let done = 0;
    while (matcher.find()) {
      // Skip the empty match at the end, which `(.*)` also has.
      if (matcher.end() === done && done > 0) continue;
      result += repository.slice(done, matcher.start()) + expand(template, matcher);
      done = matcher.end();
    }
    return result + repository.slice(done);
  };
}

/**
 * Expands a replacement template. `$1`, `${1}` and `$name` refer to capture groups, and `$$` is a
 * literal dollar sign. Unknown groups expand to nothing.
 */
function expand(template: string, matcher: Matcher): string {
  const names = matcher.pattern().namedGroups();
  return template.replace(/\$(?:\$|(\w+)|\{(\w+)\})/g, (...[, bare, braced]: string[]) => {
    const name = bare ?? braced;
    if (name === undefined) return '$';
    const index = /^\d+$/.test(name) ? Number(name) : (names[name] ?? Infinity);
    return index <= matcher.groupCount() ? (matcher.group(index) ?? '') : '';
  });
}

function readLogin(fields: YamlFields, path: FieldPath): HostLogin | undefined {
  if (fields.members(path).size === 0) return undefined;
  const read = (name: string) => fields.text([...path, name]);
  const encoded = read('auth');
  const decoded: HostLogin | undefined = encoded === undefined ? {} : parseLogin(encoded);
  if (decoded === undefined) {
    throw new FieldError(fields.describe([...path, 'auth'], 'is not base64 of USERNAME:PASSWORD'));
  }
  return {
    username: read('username') ?? decoded.username,
    password: read('password') ?? decoded.password,
    identityToken: read('identity_token'),
  };
}

function readTls(
  fields: YamlFields,
  { path, folder }: { path: FieldPath; folder: string },
): TlsFiles | undefined {
  if (fields.members(path).size === 0) return undefined;
  const file = (name: string) => {
    const value = fields.text([...path, name]);
    return value === undefined ? undefined : resolve(folder, value);
  };
  const certFile = file('cert_file');
  const keyFile = file('key_file');
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw new FieldError(fields.describe(path, 'has only one of cert_file and key_file'));
  }
  const insecureSkipVerify = fields.flag([...path, 'insecure_skip_verify']);
  return { caFile: file('ca_file'), certFile, keyFile, insecureSkipVerify };
}
