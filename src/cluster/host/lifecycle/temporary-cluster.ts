// Runs `ordinal up` for the lifetime of this process. A helper shell reads from a pipe that only
// this process holds, and stops the cluster when the pipe closes, however this process exits.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { systemClock } from '../../../core/base/clock.ts';
import type { ErrorCode } from '../../../core/base/error-codes.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { LogFields, Logger } from '../../../core/base/logger.ts';
import type { Client } from '../../../core/client/client.ts';
import {
  createHttpTransport,
  type HttpConnection,
} from '../../../core/client/connection/http-transport.ts';
import { loadKubeconfig } from '../../../core/client/connection/kubeconfig.ts';
import { createClient } from '../../../core/client/create-client.ts';

export interface TemporaryCluster {
  readonly client: Client;
  readonly connection: HttpConnection;
  readonly kubeconfig: string;
  readonly server: string;
  /** A folder that is deleted with the cluster. */
  readonly folder: string;
  stop(): Promise<void>;
  /** Unties the cluster from this process, so that it keeps running. */
  release(): Promise<void>;
}

/**
 * The shell script that runs the cluster until its stdin closes. Its arguments are the folder, the
 * path of `ordinal`, the path of Node.js, and then the options of `up`.
 */
const GUARD = `
trap '' PIPE HUP
dir=$1 ordinal=$2 node=$3
shift 3
"$node" "$ordinal" up --data-dir "$dir/data" --detach --output json "$@" </dev/null || echo failed
tail -n +1 -f "$dir/data/server.log" >&2 2>/dev/null &
tail=$!
read -r wish
if [ "$wish" = release ]; then kill "$tail" 2>/dev/null; exit 0; fi
"$node" "$ordinal" down --data-dir "$dir/data" --now --wipe >/dev/null
code=$?
kill "$tail" 2>/dev/null
[ "$code" = 0 ] && rm -rf "$dir"
exit "$code"`;

/**
 * Starts a cluster in a new temporary folder, and resolves when it is ready. `options` are those of
 * `ordinal up`, and so are the OrdinalErrors that it throws.
 */
export async function startTemporaryCluster(
  options: readonly string[],
  logger: Logger,
): Promise<TemporaryCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-'));
  const argv = [folder, commandPath(), process.execPath, ...options];
  const guard = spawn('sh', ['-c', GUARD, 'sh', ...argv], {
    cwd: '/',
    detached: true,
    env: ownEnvironment(),
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  const said = passOn(guard.stderr, logger);
  const ended = new Promise<number | null>((resolve, reject) => {
    guard.on('error', reject);
    guard.on('close', resolve);
  });
  const stop = async (wish = '') => {
    attend(guard, 'ref');
    guard.stdin.end(wish);
    if ((await ended) !== 0) throw complaint(said(), `${folder} could not be removed`);
  };
  const line = await Promise.race([firstLine(guard.stdout), ended]);
  if (typeof line !== 'string' || line === 'failed') {
    await stop();
    throw complaint(said(), 'the cluster did not start');
  }
  // Lets this process exit when it is idle, which also stops the cluster.
  attend(guard, 'unref');
  const ready = JSON.parse(line) as { readonly server: string; readonly kubeconfig: string };
  const connection = loadKubeconfig({ path: ready.kubeconfig });
  const tools = { userAgent: 'ordinal', clock: systemClock, logger };
  const transport = createHttpTransport({ ...connection, ...tools });
  return {
    client: createClient(transport),
    connection,
    kubeconfig: readFileSync(ready.kubeconfig, 'utf8'),
    server: ready.server,
    folder,
    async stop() {
      await transport.close();
      await stop();
    },
    async release() {
      await transport.close();
      await stop('release\n');
    },
  };
}

/**
 * The path of bin/ordinal.js, which depends on whether this file runs from the sources or from the
 * bundle.
 */
function commandPath(): string {
  const root = import.meta.url.endsWith('.ts') ? '../../../..' : '..';
  return fileURLToPath(new URL(`${root}/bin/ordinal.js`, import.meta.url));
}

/** Drops the `ORDINAL_*` variables, which are meant for the user's own cluster. */
function ownEnvironment(): NodeJS.ProcessEnv {
  const entries = Object.entries(process.env).filter(([name]) => !name.startsWith('ORDINAL_'));
  return Object.fromEntries(entries);
}

/**
 * Sets whether the helper shell keeps this process alive. The same is set for the shell's pipes,
 * because they may outlive the shell.
 */
function attend(guard: ChildProcess, how: 'ref' | 'unref'): void {
  guard[how]();
  for (const stream of guard.stdio) (stream as Socket | null)?.[how]();
}

async function firstLine(output: Readable): Promise<string | undefined> {
  for await (const line of createInterface({ input: output })) return line;
  return undefined;
}

/** Forwards log lines to the logger. Returns a getter for the command's last error line. */
function passOn(output: Readable, logger: Logger): () => string {
  let last = '';
  createInterface({ input: output }).on('line', (line) => {
    if (/^(ordinal|error): /.test(line)) last = line;
    if (!line.startsWith('{')) return;
    const { level, message, time: _, ...fields } = JSON.parse(line) as LogLine;
    logger[level](message, fields);
  });
  return () => last;
}

type LogLine = LogFields & {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
};

/**
 * Parses a command's error line: `ordinal: what is wrong (what to do) [ORD_CODE]`, `error: option
 * …`.
 */
function complaint(said: string, otherwise: string): OrdinalError {
  const [, message, code] = /^[a-z]+: (.*?)(?: \[(ORD_[A-Z_]+)\])?$/.exec(said) ?? [];
  return new OrdinalError((code as ErrorCode | undefined) ?? 'ORD_LAUNCH', message ?? otherwise);
}
