// Archives, unpacks and deletes files that pods own. A non-root user can do this only in a user
// namespace with the same ID mapping as the cluster's.
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { OrdinalError } from '../../core/base/errors.ts';
import type { DataDirectory } from '../host/directory/data-directory.ts';
import { imageStoreOptions } from '../host/image/place-images.ts';
import { sandboxAbilities } from '../host/machine/known-abilities.ts';
import { IS_LINUX } from '../host/process/known-process.ts';
import { commandRunner, type CommandRunner } from '../node/runtime/command-runner.ts';
import type { SandboxAbilities } from '../node/runtime/sandbox/probe-sandbox.ts';
import type { ByteRange } from './body-reader.ts';

export interface PodFileArchiver {
  /** Undefined where pods have no sandbox. */
  readonly abilities: SandboxAbilities | undefined;
  readonly runner: CommandRunner;
  pack(descriptor: number, folder: string, names: readonly string[]): Promise<void>;
  unpack(path: string, part: ByteRange, folder: string): Promise<void>;
}

/** The tar command, with large blocks to reduce the number of system calls. */
const TAR = ['tar', '--blocking-factor=2048', '--numeric-owner', '--xattrs', '--xattrs-include=*'];
/**
 * A shell snippet that runs a program with its stdin positioned at an offset. Node.js cannot seek
 * in a file descriptor, so `dd` does.
 */
const FROM_OFFSET = 'dd bs=1 skip="$1" count=0 2>/dev/null && shift && exec "$@"';

export async function createPodFileArchiver(directory: DataDirectory): Promise<PodFileArchiver> {
  const probed = IS_LINUX ? await sandboxAbilities(directory) : undefined;
  const abilities = probed?.refusal === undefined ? probed : undefined;
  const runner = commandRunner(abilities ? imageStoreOptions(directory, abilities).prefix : []);
  const owners = abilities?.ids === 'single' ? ['--no-same-owner'] : [];
  return {
    abilities,
    runner,
    pack(descriptor, folder, names) {
      const argv = [...TAR, '--create', '--sparse', '--format=posix', '--file=-', '-C', folder];
      return runTar(runner, [...argv, '--', ...names], ['ignore', descriptor]);
    },
    async unpack(path, { offset }, folder) {
      const descriptor = openSync(path, 'r');
      const argv = [...TAR, '--extract', '--same-permissions', ...owners, '--file=-', '-C', folder];
      try {
        await runTar(
          runner,
          ['sh', '-c', FROM_OFFSET, 'sh', `${offset}`, ...argv],
          [descriptor, 'ignore'],
        );
      } finally {
        closeSync(descriptor);
      }
    },
  };
}

async function runTar(
  runner: CommandRunner,
  argv: readonly string[],
  stdio: readonly (number | 'ignore')[],
): Promise<void> {
  const child = runner.spawn(argv, [...stdio, 'pipe']);
  const [[code], said] = await Promise.all([once(child, 'exit'), text(child.stderr!)]);
  if (code === 0) return;
  const message = `GNU tar failed: ${said.trim().split('\n')[0] || `exit code ${code}`}`;
  const action = 'check that GNU tar is installed and that the disk has free space';
  throw new OrdinalError('ORD_CHECKPOINT', message, { action });
}
