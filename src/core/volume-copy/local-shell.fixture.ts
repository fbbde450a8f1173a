// Runs the scripts of the helper pod on this machine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { writable } from '../volume-guard/plan/reason.ts';
import type { Shell } from './helper-job.ts';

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

/** A directory of a test. */
export const writableTestPath = (path: string) =>
  writable(path, { is: 'own-copy', of: 'the test' });

/** Root as it is on a volume that refuses `chown`. */
export const WITHOUT_CHOWN = ['setpriv', '--bounding-set=-chown', '--inh-caps=-chown', 'sh'];
