// Finds out where the API server is and who we are: from kubeconfig files as kubectl reads them, or
// from the service account of the pod we run in. The one file of this module that reads files.
import { existsSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parse, YAMLParseError } from 'yaml';
import { isJsonObject } from '../../api/meta/object.ts';
import { decodePemFile, decodeText } from '../../api/meta/text-encoding.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../../base/errors.ts';
import { isInlineContent } from '../../base/given-text.ts';
import { readExecConfig } from './exec-config.ts';
import { execCredentials, type ExecTools } from './exec-credential.ts';
import type { HttpConnection } from './http-transport.ts';
import { impersonationHeaders } from './impersonation.ts';
import { yamlFault } from './yaml-fault.ts';

export interface KubeconfigConnection extends HttpConnection {
  /** The namespace of the context; `default` when it names none. */
  readonly namespace: string;
  /** The name of the context; absent for in-cluster configuration. */
  readonly context?: string;
  /** The names of all contexts in the kubeconfig. */
  readonly contexts?: readonly string[];
}

/** A named entry with the folder that its relative file names start from. */
interface Entry {
  readonly folder: string;
  readonly fields: Record<string, unknown>;
}

interface Kubeconfig {
  currentContext: string;
  readonly contexts: Map<string, Entry>;
  readonly clusters: Map<string, Entry>;
  readonly users: Map<string, Entry>;
}

const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Authentication methods that are rejected instead of being silently ignored. */
const UNSUPPORTED_USER_FIELDS = ['auth-provider', 'username', 'password'];

export interface KubeconfigOptions {
  /** One or more file paths, or the text of a kubeconfig. */
  readonly path?: string | readonly string[];
  readonly context?: string;
  /**
   * The tools for running exec credential plugins. If absent, a kubeconfig user that needs a plugin
   * is rejected.
   */
  readonly exec?: ExecTools;
}

const homeKubeconfig = () => join(homedir(), '.kube', 'config');

/** Whether `~/.kube/config` has a current context. Throws OrdinalError if the file is malformed. */
export function homeSelectsCluster(): boolean {
  let path: string;
  try {
    path = homeKubeconfig();
  } catch {
    // A pod may run with a user ID that has no home.
    return false;
  }
  return existsSync(path) && readFiles([path]).currentContext !== '';
}

/**
 * Loads the connection of a context (default: the current one) from kubeconfig files (default:
 * `~/.kube/config`). As with KUBECONFIG, the first file that has an entry wins, and some of the
 * files may be missing. Throws OrdinalError `ORD_KUBECONFIG`.
 */
export function loadKubeconfig({
  path = homeKubeconfig(),
  context,
  exec,
}: KubeconfigOptions = {}): KubeconfigConnection {
  const paths = typeof path === 'string' ? [path] : present(path);
  const config = readFiles(paths);
  const name = context ?? config.currentContext;
  if (name === '') throw noCluster(`${paths.map(nameOf).join(', ')} has no current context`);
  const chosen = entryOf(config.contexts, 'context', name);
  const cluster = entryOf(config.clusters, 'cluster', text(chosen, 'cluster') ?? '');
  const user = text(chosen, 'user');
  return {
    ...clusterConnection(cluster),
    ...(user === undefined
      ? {}
      : userConnection(entryOf(config.users, 'user', user), { cluster, exec })),
    namespace: text(chosen, 'namespace') ?? 'default',
    context: name,
    contexts: [...config.contexts.keys()],
  };
}

/**
 * The connection of a pod's service account (API-1108). `env` is the process environment. Throws
 * OrdinalError `ORD_KUBECONFIG` outside of a pod.
 */
export function loadInClusterConfig(
  env: Readonly<Record<string, string | undefined>>,
  { folder = SERVICE_ACCOUNT_FOLDER }: { folder?: string } = {},
): KubeconfigConnection {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '' } = env;
  if (host === '' || port === '') {
    throw problem('not in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set');
  }
  const tokenFile = join(folder, 'token');
  readText(tokenFile);
  return {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    ca: readText(join(folder, 'ca.crt')),
    token: tokenReader(tokenFile),
    namespace: readText(join(folder, 'namespace')).trim(),
  };
}

/** The paths that exist, or all of them if none does, so that the error can name one. */
function present(paths: readonly string[]): readonly string[] {
  const found = paths.filter((path) => existsSync(path));
  return found.length === 0 ? paths : found;
}

function readFiles(paths: readonly string[]): Kubeconfig {
  const config: Kubeconfig = {
    currentContext: '',
    contexts: new Map(),
    clusters: new Map(),
    users: new Map(),
  };
  for (const path of paths) {
    const document = parseYaml(path);
    config.currentContext ||= text({ folder: '', fields: document }, 'current-context') ?? '';
    const folder = isInlineContent(path) ? resolve() : dirname(resolve(path));
    collect(config.contexts, document['contexts'], { field: 'context', folder });
    collect(config.clusters, document['clusters'], { field: 'cluster', folder });
    collect(config.users, document['users'], { field: 'user', folder });
  }
  return config;
}

/** Names a kubeconfig in errors, without showing inline text. */
const nameOf = (path: string) => (isInlineContent(path) ? 'the given text' : path);

function parseYaml(path: string): Record<string, unknown> {
  const name = nameOf(path);
  const content = isInlineContent(path) ? Buffer.from(path) : readKubeconfig(path);
  try {
    const document: unknown = parse(decodeFile(content, name)) ?? {};
    if (isJsonObject(document)) return document;
  } catch (cause) {
    if (cause instanceof OrdinalError) throw cause;
    const isSyntax = cause instanceof YAMLParseError;
    const line = isSyntax ? ` in line ${cause.linePos?.[0].line}: ${yamlFault(cause)}` : '';
    throw problem(`${name} is not valid YAML${line}`);
  }
  throw problem(`${name} is not a kubeconfig file`);
}

/**
 * Adds a list of the form `[{name, context: {…}}]` to a map by name. The first entry with a name
 * wins.
 */
function collect(
  into: Map<string, Entry>,
  list: unknown,
  { field, folder }: { field: string; folder: string },
): void {
  if (!Array.isArray(list)) return;
  for (const item of list as unknown[]) {
    if (!isJsonObject(item) || typeof item['name'] !== 'string') continue;
    const fields = item[field] ?? {};
    if (!into.has(item['name']) && isJsonObject(fields)) into.set(item['name'], { folder, fields });
  }
}

function entryOf(entries: Map<string, Entry>, what: string, name: string): Entry {
  const entry = entries.get(name);
  if (entry !== undefined) return entry;
  throw new MissingEntry(what, name, [...entries.keys()]);
}

export class MissingEntry extends OrdinalError {
  /** Such as `context`. */
  readonly type: string;

  constructor(type: string, name: string, known: readonly string[]) {
    const message = `kubeconfig has no ${type} "${name}" (it has: ${known.join(', ') || 'none'})`;
    const action = 'correct the name, or select another file with --kubeconfig';
    super('ORD_KUBECONFIG', message, { action });
    this.type = type;
  }
}

function clusterConnection(cluster: Entry): HttpConnection {
  const server = text(cluster, 'server');
  if (server === undefined || !URL.canParse(server)) {
    throw problem(`the cluster's server "${server ?? ''}" is not a URL`);
  }
  const insecure = cluster.fields['insecure-skip-tls-verify'] === true;
  const tlsServerName = text(cluster, 'tls-server-name');
  const proxyUrl = text(cluster, 'proxy-url');
  if (proxyUrl !== undefined && !/^https?:\/\/[^/]/.test(proxyUrl)) {
    throw problem('the proxy-url of the cluster is not an http or https URL');
  }
  return {
    server,
    ...optional('ca', insecure ? undefined : dataOrFile(cluster, 'certificate-authority')),
    ...(insecure ? { insecureSkipTlsVerify: true } : {}),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    ...(proxyUrl === undefined ? {} : { proxyUrl }),
  };
}

function userConnection(
  user: Entry,
  { cluster, exec }: { cluster: Entry; exec: ExecTools | undefined },
): Omit<HttpConnection, 'server'> {
  refuse(user, [...(exec ? [] : ['exec']), ...UNSUPPORTED_USER_FIELDS]);
  if (exec && user.fields['exec'] !== undefined) {
    const ca = dataOrFile(cluster, 'certificate-authority')?.toString('base64');
    const { hasTerminal } = exec;
    const surroundings = { folder: user.folder, cluster: cluster.fields, ca, hasTerminal };
    const credentials = execCredentials(readExecConfig(user.fields['exec'], surroundings), exec);
    return { ...credentials, ...impersonation(user) };
  }
  const cert = dataOrFile(user, 'client-certificate');
  const key = dataOrFile(user, 'client-key');
  if ((cert === undefined) !== (key === undefined)) {
    throw problem('the user has only one of client certificate and client key');
  }
  const token = text(user, 'token');
  const tokenFile = text(user, 'tokenFile');
  return {
    ...optional('cert', cert),
    ...optional('key', key),
    ...identityOf(user),
    ...impersonation(user),
    // As in kubectl, `tokenFile` wins over an inline `token`, because the file is more up to date.
    ...(tokenFile !== undefined
      ? { token: tokenReader(resolve(user.folder, tokenFile)) }
      : token === undefined
        ? {}
        : { token }),
  };
}

function impersonation({ fields }: Entry): Pick<HttpConnection, 'headers'> {
  try {
    const headers = impersonationHeaders(fields);
    return headers ? { headers } : {};
  } catch (cause) {
    throw problem(`the user's ${errorMessage(cause)}`);
  }
}

function optional<K extends string>(key: K, value: Buffer | undefined): Partial<Record<K, Buffer>> {
  return value === undefined ? {} : ({ [key]: value } as Record<K, Buffer>);
}

function refuse({ fields }: Entry, names: readonly string[]): void {
  const name = names.find((candidate) => fields[candidate] !== undefined);
  if (name === undefined) return;
  throw problem(`kubeconfig field "${name}" is not supported`, undefined);
}

function text({ fields }: Entry, name: string): string | undefined {
  const value = fields[name];
  if (value === undefined || value === null || value === '') return undefined;
  if (typeof value !== 'string') throw problem(`kubeconfig field "${name}" is not a string`);
  return value;
}

/** `<name>-data` (base64) wins over the file `<name>`. */
function dataOrFile(entry: Entry, name: string): Buffer | undefined {
  const data = text(entry, `${name}-data`);
  if (data !== undefined) return Buffer.from(data, 'base64');
  const file = text(entry, name);
  if (file === undefined) return undefined;
  return Buffer.from(decodePemFile(readBytes(resolve(entry.folder, file))));
}

/** Rereads a client certificate or key that is in a file, because it may be renewed. */
function identityOf(user: Entry): Pick<HttpConnection, 'identity'> {
  const names = ['client-certificate', 'client-key'] as const;
  const isInFile = (name: string) => text(user, `${name}-data`) === undefined;
  if (!names.some((name) => text(user, name) !== undefined && isInFile(name))) return {};
  return {
    async identity() {
      const [cert, key] = names.map((name) => dataOrFile(user, name));
      return { cert: cert ?? '', key: key ?? '' };
    },
  };
}

function tokenReader(path: string): () => Promise<string> {
  return async () => {
    try {
      return decodeText(await readFile(path)).trim();
    } catch (cause) {
      throw unreadable(path, cause);
    }
  };
}

function decodeFile(bytes: Buffer, path: string): string {
  try {
    return decodeText(bytes);
  } catch (cause) {
    throw problem(`${path} ${errorMessage(cause)}`, cause);
  }
}

function readText(path: string): string {
  return readBytes(path).toString();
}

function readBytes(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw unreadable(path, cause);
  }
}

function readKubeconfig(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    if (systemErrorCode(cause) !== 'ENOENT') throw unreadable(path, cause);
    throw noCluster(`cannot read ${path}: the kubeconfig does not exist`);
  }
}

function noCluster(message: string): OrdinalError {
  const action =
    'start a local cluster with `ordinal up --detach`, or choose yours with --kubeconfig or --context';
  return new OrdinalError('ORD_KUBECONFIG', message, { action });
}

function unreadable(path: string, cause: unknown): OrdinalError {
  return problem(`cannot read ${path}: ${systemErrorCode(cause) ?? errorMessage(cause)}`, cause);
}

function problem(message: string, cause?: unknown): OrdinalError {
  const action =
    'Use --kubeconfig to specify a kubeconfig file with a server and a certificate or token.';
  return new OrdinalError('ORD_KUBECONFIG', message, { action, cause });
}
