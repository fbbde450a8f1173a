// Runs the scripts of the helper pod on this machine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { shellQuote } from '../base/pure/shell-words.ts';
import type { ExecCommand } from '../client/exec.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { writable } from '../volume-guard/plan/reason.ts';
import type { Shell } from './helper-job.ts';
import { HelperShell } from './helper-shell.ts';
import { operationContextOf } from './operation-context.ts';

interface ShellOptions {
  readonly uid?: number;
  readonly path?: string;
  /** The command that stands for `sh`, such as that of BusyBox. */
  readonly sh?: readonly string[];
  /** Changes each piece of the streams on its way. */
  readonly alter?: (piece: Buffer) => Buffer;
}

export function localShell({
  uid,
  path,
  sh = ['/bin/sh'],
  alter = (piece) => piece,
}: ShellOptions = {}): Shell {
  return {
    async exec(script, { stdin = Buffer.alloc(0), onStdout, onStderr } = {}) {
      const env = { PATH: [path, process.env['PATH']].filter(Boolean).join(':') };
      const child = spawn(sh[0]!, [...sh.slice(1), '-c', script], { env, cwd: '/', uid, gid: uid });
      const closed = once(child, 'close');
      const stderr: Buffer[] = [];
      child.stderr.on('data', (piece: Buffer) => {
        stderr.push(piece);
        onStderr?.(piece);
      });
      Readable.from(stdin)
        .map(alter)
        .pipe(child.stdin.on('error', () => {}));
      const stdout: Buffer[] = [];
      try {
        for await (const piece of child.stdout) {
          if (onStdout) await onStdout(alter(piece as Buffer));
          else stdout.push(piece as Buffer);
        }
      } catch (error) {
        child.stdin.destroy();
        throw error;
      }
      const [exitCode] = (await closed) as [number];
      return { exitCode, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr) };
    },
  };
}

/** A pod has few processes, and reading all those of a busy machine would take seconds. */
const OF_POD = '$(grep -l ORDINAL_SCRIPT /proc/[0-9]*/environ | cut -d/ -f1-3)';

/** A helper pod's shell on top of `local`. As on a cluster, a closed connection ends no script. */
export function localHelperShell(signal: AbortSignal, local = localShell()): Shell {
  const exec = async ({ command, ...streams }: ExecCommand) => {
    const connection = streams.signal!;
    connection.throwIfAborted();
    const closed = once(connection, 'abort').then(() => Promise.reject(connection.reason as Error));
    const script = command.map((word) => shellQuote(word.replace('/proc/[0-9]*', OF_POD)));
    return await Promise.race([local.exec(script.join(' '), streams), closed]);
  };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {} } as const;
  const shell = new HelperShell({ exec } as OpenCluster, pod, operationContextOf({ signal }));
  return { exec: (script, streams = {}) => shell.exec(script, streams, [signal]) };
}

/** A directory of a test. */
export const writableTestPath = (path: string) =>
  writable(path, { is: 'own-copy', of: 'the test' });

/** Root as it is on a volume that refuses `chown`. */
export const WITHOUT_CHOWN = ['setpriv', '--bounding-set=-chown', '--inh-caps=-chown', 'sh'];
