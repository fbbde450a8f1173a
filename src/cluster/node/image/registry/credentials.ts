// Finds the logins for an image in the pod's pull secrets, in registries.yaml, and in the user's
// `docker login` and `podman login` files. Credentials never appear in a message.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Secret } from '../../../../core/api/generated/types.ts';
import { decodeText } from '../../../../core/api/meta/text-encoding.ts';
import type { Clock } from '../../../../core/base/clock.ts';
import { errorMessage, systemErrorCode } from '../../../../core/base/errors.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { askHelper } from './credential-program.ts';
import { loginsFor, parseDockerConfig, type DockerConfig, type Login } from './docker-config.ts';
import { configOf, type Registries } from './endpoints.ts';

export interface Credential extends Login {
  /** Where it comes from: `secret default/regcred`. */
  readonly source: string;
}

export interface Keyring {
  /** The credentials for a repository of `host` (`docker.io`, `mirror.lan:5000`), best first. */
  lookup(host: string, repository: string): Promise<FoundCredentials>;
}

export interface FoundCredentials {
  readonly credentials: readonly Credential[];
  /** One sentence for each login that could not be read. They are shown if access is denied. */
  readonly notes: readonly string[];
}

/** Asks each in turn. */
export function joinKeyrings(keyrings: readonly Keyring[]): Keyring {
  return {
    async lookup(host, repository) {
      const found: FoundCredentials[] = [];
      for (const keyring of keyrings) found.push(await keyring.lookup(host, repository));
      return {
        credentials: found.flatMap(({ credentials }) => credentials),
        notes: found.flatMap(({ notes }) => notes),
      };
    },
  };
}

/** The `imagePullSecrets` of a pod, as the API gives them. Other secrets are passed over. */
export function secretKeyring(
  secrets: readonly Pick<Secret, 'metadata' | 'type' | 'data'>[],
): Keyring {
  const notes: string[] = [];
  const configs = secrets.flatMap(({ metadata, type, data = {} }) => {
    const isOldKind = type === 'kubernetes.io/dockercfg';
    if (!isOldKind && type !== 'kubernetes.io/dockerconfigjson') return [];
    const source = `secret ${metadata?.namespace ?? 'default'}/${metadata?.name ?? ''}`;
    const encoded = data[isOldKind ? '.dockercfg' : '.dockerconfigjson'] ?? '';
    const content = Buffer.from(encoded, 'base64');
    return parse(content, { source, isOldKind, notes }) ?? [];
  });
  return {
    async lookup(host, repository) {
      const credentials = configs.flatMap((config) => select(config, `${host}/${repository}`));
      return { credentials, notes };
    },
  };
}

/** The logins of registries.yaml: one for each host. */
export function registriesKeyring(registries: Registries): Keyring {
  return {
    async lookup(host) {
      const login = configOf(host, registries)?.login;
      return { credentials: login ? [{ ...login, source: 'registries.yaml' }] : [], notes: [] };
    },
  };
}

export interface UserKeyringOptions {
  readonly clock: Clock;
  /** The user's environment: where the files are, and how helpers are found. */
  readonly env: Environment;
  readonly home: string;
  readonly uid: number;
  readonly helperTimeoutMs?: number;
}

/** The user's logins. They are reread each time, so that a new login helps the next try. */
export function userKeyring(options: UserKeyringOptions): Keyring {
  return {
    async lookup(host, repository) {
      const notes: string[] = [];
      const credentials: Credential[] = [];
      for (const path of configFiles(options)) {
        const config = await readConfig(path, notes);
        if (!config) continue;
        const stored = await fromHelper(config, { host, notes, options });
        credentials.push(...stored, ...select(config, `${host}/${repository}`));
      }
      return { credentials, notes };
    },
  };
}

interface SourcedConfig extends DockerConfig {
  readonly source: string;
}

function parse(
  content: Uint8Array,
  { source, isOldKind = false, notes }: { source: string; isOldKind?: boolean; notes: string[] },
): SourcedConfig | undefined {
  try {
    const config = parseDockerConfig(decodeText(content), { isOldKind });
    notes.push(...config.faults.map((fault) => `${source}: ${fault}`));
    return { ...config, source };
  } catch (error) {
    notes.push(`${source} ${errorMessage(error)}`);
    return undefined;
  }
}

function select({ logins, source }: SourcedConfig, name: string): Credential[] {
  return loginsFor(name, logins).map((login) => ({ ...login, source }));
}

/** Docker's file and podman's, without doubles. */
function configFiles({ env, home, uid }: UserKeyringOptions): readonly string[] {
  const runtime = env['XDG_RUNTIME_DIR'] || `/run/containers/${uid}`;
  const podman = [
    join(runtime, env['XDG_RUNTIME_DIR'] ? 'containers/auth.json' : 'auth.json'),
    join(env['XDG_CONFIG_HOME'] || join(home, '.config'), 'containers/auth.json'),
  ];
  return [
    ...new Set([
      join(env['DOCKER_CONFIG'] || join(home, '.docker'), 'config.json'),
      ...(env['REGISTRY_AUTH_FILE'] ? [env['REGISTRY_AUTH_FILE']] : podman),
    ]),
  ];
}

async function readConfig(path: string, notes: string[]): Promise<SourcedConfig | undefined> {
  let content: Buffer;
  try {
    content = await readFile(path);
  } catch (error) {
    const code = systemErrorCode(error);
    if (code !== 'ENOENT' && code !== 'ENOTDIR') notes.push(`cannot read ${path}: ${code}`);
    return undefined;
  }
  return parse(content, { source: path, notes });
}

async function fromHelper(
  { helpers, store, source }: SourcedConfig,
  { host, notes, options }: { host: string; notes: string[]; options: UserKeyringOptions },
): Promise<Credential[]> {
  const helper = helpers.get(host) ?? store;
  if (helper === undefined) return [];
  const server = host === 'docker.io' ? 'https://index.docker.io/v1/' : host;
  const timeoutMs = options.helperTimeoutMs;
  const { login, fault } = await askHelper(helper, server, { ...options, timeoutMs });
  if (fault !== undefined) notes.push(`${fault} (configured in ${source})`);
  return login ? [{ ...login, source }] : [];
}
