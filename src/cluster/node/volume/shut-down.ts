// Shuts down the file system of a volume without flushing it, as a power loss does.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installSyscallRunner } from '../runtime/caller-file.ts';
import { SyscallList } from '../runtime/calls/call-list.ts';

/** EXT4_IOC_SHUTDOWN and XFS_IOC_GOINGDOWN have the same number, and the same flags. */
const SHUTDOWN = 0x80_04_58_7d;
const NO_LOG_FLUSH = 2;
const STDERR = 2;
/** The descriptor on which the script opens the directory. */
const DIRECTORY = 3;

/**
 * The script that makes the shutdown ioctl. If nothing is mounted on the directory, the ioctl would
 * shut down the host's own file system. So the script first checks that the descriptor it will use
 * is on a loop device of the disk image.
 */
const SCRIPT = `exec ${DIRECTORY}<"$1"
device=$(stat -L -c %d /proc/self/fd/${DIRECTORY}) || exit 1
number=$(((device >> 8) & 0xfff)):$(((device & 0xff) | ((device >> 12) & 0xfff00)))
if [ "$(cat "/sys/dev/block/$number/loop/backing_file" 2>/dev/null)" -ef "$2" ]; then
  exec "$3" "$4"
fi
echo "$1 is not a mount of $2" >&2
exit 1`;

/** Writes the program for the call into `directory`, and returns its argv. */
export function installFsShutdownProgram(directory: string): string[] {
  const caller = installSyscallRunner(directory);
  const list = new SyscallList({ errors: STDERR });
  const flags = list.bytes(Buffer.from(Uint32Array.of(NO_LOG_FLUSH).buffer));
  list.call('ioctl', [DIRECTORY, SHUTDOWN, flags], { failure: 'cannot shut down the file system' });
  list.exit(0);
  const calls = join(directory, 'shut-down');
  writeFileSync(calls, list.toBuffer(), { mode: 0o600 });
  return [caller, calls];
}

/**
 * The command that shuts down the file system. `program` comes from `installFsShutdownProgram`. It
 * locks the disk image, and so waits for any snapshot in progress.
 */
export function shutDownCommand(
  program: readonly string[],
  { path, file }: { path: string; file: string },
): string[] {
  return ['flock', file, 'sh', '-c', SCRIPT, 'shut-down', path, file, ...program];
}
