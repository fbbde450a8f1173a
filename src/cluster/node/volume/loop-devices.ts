// Files as block devices: raw block volumes, which containers get without a file system.
import { runOrThrow, type CommandRunner } from '../runtime/command-runner.ts';

const failure = (what: string) => ({ code: 'ORD_VOLUME_DISK', what }) as const;

interface LoopDevice {
  readonly name: string;
  readonly readOnly: boolean;
  readonly file: string;
}

async function loopDevices(runner: CommandRunner): Promise<LoopDevice[]> {
  const list = ['losetup', '--noheadings', '--raw', '--output', 'NAME,RO,BACK-FILE'];
  const lines = await runOrThrow(runner, list, failure('cannot list the loop devices'));
  return lines.split('\n').flatMap((line) => {
    const [name = '', readOnly, file] = line.split(' ').map(unescaped);
    return file === undefined ? [] : [{ name, readOnly: readOnly === '1', file }];
  });
}

/** Decodes hexadecimal escapes, such as `\x20` for a space. */
const unescaped = (word: string) =>
  word.replace(/\\x([0-9a-f]{2})/g, (_, code: string) =>
    String.fromCodePoint(Number.parseInt(code, 16)),
  );

/** The file's loop device, shared by callers with the same `readOnly`. Throws OrdinalError. */
export async function attachDevice(
  runner: CommandRunner,
  file: string,
  { readOnly }: { readOnly: boolean },
): Promise<string> {
  const present = await loopDevices(runner);
  const found = present.find((device) => device.file === file && device.readOnly === readOnly);
  if (found) return found.name;
  const options = ['--find', '--show', ...(readOnly ? ['--read-only'] : [])];
  const made = await runOrThrow(runner, ['losetup', ...options, file], failure(NO_DEVICE));
  return made.trim();
}

const NO_DEVICE = 'the volume has no loop device';

/**
 * Resizes the loop devices of a file that has grown, so that programs that have a device open see
 * the new size. Throws OrdinalError.
 */
export async function growDevices(runner: CommandRunner, file: string): Promise<void> {
  for (const { name } of (await loopDevices(runner)).filter((device) => device.file === file)) {
    await runOrThrow(
      runner,
      ['losetup', '--set-capacity', name],
      failure('cannot expand the loop device'),
    );
  }
}

/**
 * Detaches the loop devices of a file, or of all files in a directory. An open device is detached
 * when it is closed.
 */
export async function detachDevices(runner: CommandRunner, path: string): Promise<void> {
  const attached = async () => {
    // If loop devices cannot be listed, none was created.
    const all = await loopDevices(runner).catch(() => []);
    return all.filter(({ file }) => file === path || file.startsWith(`${path}/`));
  };
  for (const { name } of await attached()) {
    try {
      await runOrThrow(runner, ['losetup', '--detach', name], failure(`cannot detach ${name}`));
    } catch (error) {
      // A mount's loop device detaches automatically and may just have done so.
      if ((await attached()).some((device) => device.name === name)) throw error;
    }
  }
}
