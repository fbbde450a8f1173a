// Sends commands to a Redis with the client in its container. The commands go to standard input,
// so that no process has the password in its arguments. The answers may quote it, so they are never
// printed.
import { shellWord } from '../../../core/base/pure/shell-words.ts';
import {
  isPlainProcess,
  runProgram,
  runScript,
  textOf,
  withNamedFiles,
  type RedisContainer,
  type ServerProcess,
} from './redis-container.ts';
import { loginsOf, unquoted, valuesOf, type SettingSources } from './server-settings.ts';

export interface Answer {
  /** The fields of `INFO`, which follows the other commands. */
  readonly info: ReadonlyMap<string, string>;
  /** What `CONFIG GET` has returned. */
  readonly config: ReadonlyMap<string, string>;
  /** The replies to the commands, each on a line. An error begins with `ERROR`. */
  readonly replies: string;
}

export interface RedisSession {
  readonly first: Answer;
  readonly sources: SettingSources;
  /** Undefined if the server has not answered. */
  send(commands: readonly string[], signal?: AbortSignal): Promise<Answer | undefined>;
}

export type NoSession = 'no-client' | 'no-login' | 'no-answer' | 'no-process';

const QUESTIONS = ['save', 'dir', 'dbfilename'].map((option) => `CONFIG GET ${option}`);
const CLIENTS = ['redis-cli', 'valkey-cli', 'keydb-cli'];
/** The server logs each failed login. */
const LOGINS_MAX = 8;
/** Images name these files in their own command, which the server's title has replaced. */
const USUAL_FILES = [
  '/opt/bitnami/*/etc/*.conf',
  '/usr/local/etc/redis/*.conf',
  '/usr/local/etc/valkey/*.conf',
  '/etc/redis/redis.conf',
  '/etc/keydb/keydb.conf',
  '/etc/redis.conf',
  '/redis-stack.conf',
];

export async function openSession(
  target: RedisContainer,
  { process, sources }: { process: ServerProcess; sources: SettingSources },
): Promise<RedisSession | NoSession> {
  // The port in the manifest may belong to another server on this machine.
  if (target.isBare && isPlainProcess(target)) return 'no-process';
  const tried = new Map<string, NoSession>();
  let failure: NoSession = 'no-answer';
  for (const further of [[], USUAL_FILES]) {
    const known = further.length > 0 ? await withNamedFiles(target, sources, further) : sources;
    const logins = loginsOf(known).slice(0, LOGINS_MAX);
    for (const options of clientOptionsOf(process, known)) {
      for (const login of logins.length > 0 ? logins : [[]]) {
        const key = JSON.stringify([options, login]);
        const ask = (commands: readonly string[], signal = target.signal) =>
          send({ ...target, signal }, { options, login, commands });
        const first = tried.get(key) ?? (await ask(QUESTIONS));
        if (first === 'no-client') return first;
        if (typeof first !== 'string') return { first, sources, send: orUndefined(ask) };
        tried.set(key, first);
        if (first === 'no-answer') break;
        failure = first;
      }
    }
  }
  return failure;
}

const orUndefined =
  <Arguments extends unknown[]>(ask: (...given: Arguments) => Promise<Answer | NoSession>) =>
  async (...given: Arguments) => {
    const answer = await ask(...given);
    return typeof answer === 'string' ? undefined : answer;
  };

/** The ways in which the client may reach the server, the likeliest first. */
function clientOptionsOf({ words }: ServerProcess, sources: SettingSources): string[][] {
  const first = (...options: string[]) => options.flatMap((one) => valuesOf(one, sources))[0];
  const [, titleHost, titlePort] = /^\S+ -?(\S*):(\d+)(?: |$)/.exec(words[0] ?? '') ?? [];
  const socket = /^\S+ unixsocket:(\S+)/.exec(words[0] ?? '')?.[1] ?? first('unixsocket');
  const bound = titleHost ?? first('bind')?.replace(/^-| .*/g, '') ?? '*';
  // A socket for all addresses of IPv6 has none of IPv4.
  const loopback = bound.startsWith('::') ? ['::1', '127.0.0.1'] : ['127.0.0.1'];
  const hosts = /\*|^0\.0\.0\.0$|^::$/.test(bound) ? loopback : [bound];
  const plainPort = titlePort ?? first('port') ?? '6379';
  const tlsPort = titlePort ?? first('tls-port');
  const isPlain = plainPort !== '0' && plainPort !== first('tls-port');
  const ways = [
    ...(isPlain ? [['-p', plainPort]] : []),
    ...(tlsPort ? tlsOptionsOf(sources).map((options) => ['-p', tlsPort, ...options]) : []),
  ];
  const isOnlySocket = words[0]?.includes(' unixsocket:');
  const overTcp = hosts.flatMap((host) => ways.map((way) => ['-h', host, ...way]));
  return [...(isOnlySocket ? [] : overTcp), ...(socket ? [['-s', socket]] : [])];
}

function tlsOptionsOf(sources: SettingSources): string[][] {
  const first = (option: string) => valuesOf(option, sources)[0];
  const identityOf = (prefix: string) => {
    const [certificate, key] = [first(`${prefix}-cert-file`), first(`${prefix}-key-file`)];
    return certificate && key ? ['--cert', certificate, '--key', key] : undefined;
  };
  const [ofClient, ofServer] = [identityOf('tls-client'), identityOf('tls')];
  if (!ofClient && !ofServer) return [];
  // Even if a certificate is optional, the server rejects one that is issued only for servers.
  const isOptional = /^(no|optional)$/i.test(first('tls-auth-clients') ?? '');
  const identities = isOptional ? [[], ofClient] : [ofClient ?? ofServer, []];
  // The connection stays in the container, so the server's certificate needs no check. The client
  // of Redis 6.0 cannot omit that check.
  const authority = first('tls-ca-cert-file');
  const checks = [['--insecure'], ...(authority ? [['--cacert', authority]] : [])];
  return checks.flatMap((check) =>
    identities.flatMap((identity) => (identity ? [['--tls', ...identity, ...check]] : [])),
  );
}

const quoted = (text: string) =>
  `"${Buffer.from(text).toString('hex').replaceAll(/../g, '\\x$&')}"`;

interface Call {
  readonly options: readonly string[];
  readonly login: readonly string[];
  readonly commands: readonly string[];
}

/** Returns what the container's client prints. */
async function runClient(
  target: RedisContainer,
  options: readonly string[],
  stdin: string,
): Promise<{ readonly output: string } | NoSession> {
  if (target.isBare) {
    for (const client of CLIENTS) {
      const ran = await runProgram(target, [client, '--csv', ...options], stdin);
      if (ran !== 'not-found') return ran === 'unreachable' ? 'no-answer' : ran;
    }
    return 'no-client';
  }
  const script = `unset REDISCLI_AUTH VALKEYCLI_AUTH
client=$(${CLIENTS.map((client) => `command -v ${client}`).join(' || ')})
if [ "$client" ]; then part answer; "$client" --csv ${options.map(shellWord).join(' ')}; fi`;
  const parts = await runScript(target, script, stdin);
  if (!parts) return 'no-answer';
  const output = textOf(parts, 'answer');
  return output === undefined ? 'no-client' : { output };
}

async function send(target: RedisContainer, call: Call): Promise<Answer | NoSession> {
  const { options, login, commands } = call;
  const logIn = login.length > 0 ? [`AUTH ${login.map(quoted).join(' ')}`] : [];
  const ran = await runClient(target, options, `${[...logIn, ...commands, 'INFO'].join('\n')}\n`);
  if (typeof ran === 'string') return ran;
  const text = ran.output;
  const pairs = (pattern: RegExp) =>
    [...text.matchAll(pattern)].map(([, name = '', value = '']) => [name, value] as const);
  const info = new Map(pairs(/^(\w+):(.*)/gm));
  if (!info.has('run_id')) return /\b(NOAUTH|NOPERM)\b/.test(text) ? 'no-login' : 'no-answer';
  const config = pairs(/^"(\w+)",(".*")$/gm).map(
    ([name, value]) => [name, unquoted(value)] as const,
  );
  const replies = text.match(/^("|ERROR).*/gm) ?? [];
  return { info, config: new Map(config), replies: replies.slice(logIn.length).join('\n') };
}
