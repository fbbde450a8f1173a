// Real disks in a mount namespace of their own, where root may have loop devices.
import { spawn, type ChildProcess } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../core/base/clock.ts';
import { commandRunner, missingTools, type CommandRunner } from '../runtime/command-runner.ts';
import { probeSandbox } from '../runtime/sandbox/probe-sandbox.ts';
import { chooseFormat } from './disk-format.ts';
import { shutDownCommand } from './shut-down.ts';
import { volumeCopier } from './volume-copies.ts';
import { createVolumeDisks, diskFile, type VolumeDisks } from './volume-disks.ts';

const MIB = 2 ** 20;
const EXT4_MAGIC = 0xef53;
const { volumeSizes } = (await probeSandbox()).runtime;
const hasXfs = missingTools(['mkfs.xfs', 'xfs_growfs']).length === 0;

test.for([
  { growsMountedExt4: true, hasXfs: true, mib: 512, name: 'ext4' },
  { growsMountedExt4: false, hasXfs: true, mib: 512, name: 'xfs' },
  { growsMountedExt4: false, hasXfs: true, mib: 64, name: 'ext4' },
  { growsMountedExt4: false, hasXfs: false, mib: 512, name: 'ext4' },
])(
  'a disk of $mib MiB (online ext4 resize: $growsMountedExt4, XFS available: $hasXfs) is formatted as $name',
  ({ mib, name, ...tools }) => {
    expect(chooseFormat(mib * MIB, tools)).toBe(name);
  },
);

describe.skipIf(!volumeSizes)('a volume with a disk of its own', () => {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-disks-'));
  const programDirectory = mkdtempSync(join(tmpdir(), 'ordinal-disks-program-'));
  const common = { clock: systemClock, programDirectory };
  let holder: ChildProcess;
  let runner: CommandRunner;
  let disks: VolumeDisks;

  beforeAll(async () => {
    const script = 'echo ready; exec sleep infinity';
    holder = spawn('unshare', ['--mount', 'sh', '-c', script], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    await new Promise((resolve) => holder.stdout?.once('data', resolve));
    runner = commandRunner(['nsenter', '--target', `${holder.pid}`, '--mount']);
    disks = createVolumeDisks({ ...common, runner, growsMountedExt4: true, hasXfs });
  });
  // Ending the namespace also frees its mounts and loop devices.
  afterAll(() => {
    holder.kill('SIGKILL');
    rmSync(root, { recursive: true, force: true });
    rmSync(programDirectory, { recursive: true, force: true });
  });

  const inside = async (script: string) => (await runner.run(['sh', '-c', script])).stdout.trim();
  const mebibytes = async (path: string) =>
    Number(await inside(`df -Pm ${path} | awk 'END { print $2 }'`));

  test('is as large as asked for, empty, and keeps its data from pod to pod', async () => {
    const path = join(root, 'a');
    expect(await disks.create(path, 32 * MIB)).toBe('ext4');
    expect(await disks.create(path, 32 * MIB), 'a second time finds it').toBe('ext4');
    await disks.attach(path, 'ext4', 'one');
    await disks.attach(path, 'ext4', 'two');
    expect(await inside(`ls -A ${path}`)).toBe('');
    expect(await mebibytes(path)).toBe(32);
    expect(
      await inside(`head -c ${40 * MIB} /dev/zero >${path}/big || echo full; rm ${path}/big`),
    ).toBe('full');
    await inside(`echo kept >${path}/file`);
    await disks.release('one');
    expect(await inside(`cat ${path}/file`)).toBe('kept');
    await disks.release('two');
    expect(await inside(`ls -A ${path}`), 'could not be mounted').toBe('');
    await disks.attach(path, 'ext4', 'three');
    expect(await inside(`cat ${path}/file`)).toBe('kept');
    await disks.remove(path);
    expect(readdirSync(root)).toEqual([]);
  });

  test.for(hasXfs ? ['ext4', 'xfs'] : ['ext4'])(
    '%s loses only unflushed writes to a power loss, and has a lost+found if asked',
    async (format) => {
      const path = join(root, `power-${format}`);
      const own = createVolumeDisks({
        ...common,
        runner,
        growsMountedExt4: format === 'ext4',
        hasXfs,
      });
      await own.create(path, 300 * MIB);
      await own.attach(path, format, 'one', { lostAndFound: true });
      await inside(`cd ${path}; echo flushed >file; sync -f .; echo more >>file; sync file
        echo unflushed >file2`);
      await own.cutPower(path);
      expect(await inside(`(echo late >>${path}/file) || echo failed`)).toBe('failed');
      await own.cutPower(path);
      await own.recover(path);
      expect(await inside(`cd ${path}; cat file*; stat -c '%U %a' . lost+found`)).toBe(
        'flushed\nmore\nroot 755\nroot 700',
      );
      await own.remove(path);
    },
  );

  test('the shutdown command acts only on a path where the given disk image is mounted', async () => {
    const path = join(root, 'guarded');
    const other = join(root, 'unmounted');
    for (const one of [path, other]) await disks.create(one, 16 * MIB);
    await disks.attach(path, 'ext4', 'one');
    await inside(`mkdir ${other}`);
    // `echo` replaces the program that makes the call.
    const run = (at: string, disk: string) =>
      runner.run(shutDownCommand(['echo', 'called'], { path: at, file: diskFile(disk) }));
    expect(await run(path, path)).toMatchObject({ exitCode: 0, stdout: 'called\n' });
    expect(await run(path, other)).toMatchObject({ exitCode: 1, stdout: '' });
    expect(await run(other, other)).toMatchObject({ exitCode: 1, stdout: '' });
    for (const one of [path, other]) await disks.remove(one);
  });

  test('is expanded while mounted or at the next mount, with ext4', async () => {
    const path = join(root, 'b');
    await disks.create(path, 16 * MIB);
    await disks.attach(path, 'ext4', 'one');
    await inside(`echo kept >${path}/file`);
    const isGrown = await disks.grow(path, 'ext4', 64 * MIB);
    expect(await mebibytes(path)).toBe(isGrown ? 64 : 16);
    await disks.release('one');
    await disks.attach(path, 'ext4', 'two');
    expect(await mebibytes(path)).toBe(64);
    expect(await disks.grow(path, 'ext4', 64 * MIB), 'nothing is left to do').toBe(true);
    await disks.release('two');
    expect(await disks.grow(path, 'ext4', 80 * MIB), 'no pod is in the way').toBe(true);
    await disks.attach(path, 'ext4', 'three');
    expect(await mebibytes(path)).toBe(80);
    expect(await inside(`cat ${path}/file`)).toBe('kept');
    await disks.remove(path);
  });

  test('ext4 grows for the next pod, although the old mount outlives its pod', async () => {
    const path = join(root, 'lingering');
    // The process that keeps the old mount ends when the next mount begins to wait for that.
    const clock = Object.create(systemClock, {
      schedule: {
        value: (delayMs: number, callback: () => void) => {
          user.kill('SIGKILL');
          return systemClock.schedule(delayMs, callback);
        },
      },
    });
    const own = createVolumeDisks({ ...common, clock, runner, growsMountedExt4: true, hasXfs });
    await own.create(path, 32 * MIB);
    await own.attach(path, 'ext4', 'one');
    const script = `cd ${path}; echo ready; exec sleep infinity`;
    const user = spawn('nsenter', ['--target', `${holder.pid}`, '--mount', 'sh', '-c', script]);
    onTestFinished(() => void user.kill('SIGKILL'));
    await new Promise((resolve) => user.stdout.once('data', resolve));
    await own.grow(path, 'ext4', 64 * MIB);
    await own.release('one');
    await own.attach(path, 'ext4', 'two');
    expect(await mebibytes(path)).toBeGreaterThan(60);
    await own.remove(path);
  });

  test('ext4 grows although it has no free inode', async () => {
    const path = join(root, 'no-inodes');
    await disks.create(path, 8 * MIB);
    await disks.attach(path, 'ext4', 'one');
    await inside(`i=0; while true >${path}/$i; do i=$((i + 1)); done`);
    await disks.release('one');
    expect(await disks.grow(path, 'ext4', 32 * MIB)).toBe(true);
    await disks.attach(path, 'ext4', 'two');
    expect(await inside(`touch ${path}/more && echo created`)).toBe('created');
    await disks.remove(path);
  });

  test('a copy of a disk with a pending expansion gets the full size', async () => {
    const path = join(root, 'f');
    const copy = join(root, 'g');
    await disks.create(path, 16 * MIB);
    copyFileSync(diskFile(path), diskFile(copy));
    truncateSync(diskFile(copy), 64 * MIB);
    expect(await disks.create(copy, 64 * MIB)).toBe('ext4');
    await disks.grow(copy, 'ext4', 64 * MIB);
    await disks.attach(copy, 'ext4', 'one');
    expect(await mebibytes(copy)).toBe(64);
    for (const one of [path, copy]) await disks.remove(one);
  });

  test.skipIf(!hasXfs)('xfs grows while a program writes to it', async () => {
    const path = join(root, 'c');
    const others = createVolumeDisks({ ...common, runner, growsMountedExt4: false, hasXfs });
    expect(await others.create(path, 300 * MIB)).toBe('xfs');
    await others.attach(path, 'xfs', 'one');
    expect(await mebibytes(path)).toBe(300);
    const writer = runner.run([
      'sh',
      '-c',
      `while [ ! -e ${path}/enough ]; do echo x >>${path}/file; done`,
    ]);
    expect(await others.grow(path, 'xfs', 600 * MIB)).toBe(true);
    expect(await mebibytes(path)).toBe(600);
    await inside(`touch ${path}/enough`);
    expect((await writer).exitCode).toBe(0);
    await others.remove(path);
  });

  test.for(['ext4', ...(hasXfs ? ['xfs'] : [])])(
    "with %s, a read-only PVC mounts the snapshot's disk without changing it",
    async (format) => {
      const path = join(root, 'i');
      const copy = join(root, 'j');
      const reader = join(root, 'k');
      const own = createVolumeDisks({
        ...common,
        runner,
        growsMountedExt4: format === 'ext4',
        hasXfs,
      });
      expect(await own.create(path, 300 * MIB)).toBe(format);
      expect(await own.attach(path, format, 'one')).toBe(true);
      // As a snapshot is made: of a file system in use, and frozen.
      await inside(`echo kept >${path}/file; fsfreeze --freeze ${path}
        cp ${diskFile(path)} ${diskFile(copy)}; fsfreeze --unfreeze ${path}`);
      const sum = await inside(`cksum <${diskFile(copy)}`);
      expect(await own.share(copy, reader, 900 * MIB)).toBeUndefined();
      expect(await own.share(copy, reader, 300 * MIB)).toBe(format);
      expect(await own.attach(reader, format, 'two')).toBe(false);
      expect(await own.attach(reader, format, 'two'), 'looked at again').toBe(false);
      expect(await own.grow(reader, format, 900 * MIB)).toBe(false);
      const script = `cat ${reader}/file; echo x >${reader}/file || echo refused`;
      expect(await inside(script)).toBe('kept\nrefused');
      for (const one of [path, reader]) await own.remove(one);
      expect(await inside(`cksum <${diskFile(copy)}`)).toBe(sum);
      rmSync(diskFile(copy));
      expect(readdirSync(root)).toEqual([]);
    },
  );

  test('in block mode is a device that can be expanded while open, and is detached with its last pod', async () => {
    const path = join(root, 'h');
    await disks.createRaw(path, 16 * MIB);
    const user = { podUid: 'one', readOnly: false };
    const device = await disks.attachRaw(path, user);
    expect(await disks.attachRaw(path, { ...user, podUid: 'two' })).toBe(device);
    const bytes = () => inside(`blockdev --getsize64 ${device}`);
    expect(await bytes()).toBe(String(16 * MIB));
    await inside(`echo kept >${device}`);
    await disks.createRaw(path, 32 * MIB);
    expect(await bytes()).toBe(String(32 * MIB));
    await disks.release('one');
    expect(await inside(`head -n 1 ${device}`)).toBe('kept');
    await disks.release('two');
    expect(await inside(`losetup --associated ${diskFile(path)}`)).toBe('');
    const readOnly = await disks.attachRaw(path, { podUid: 'three', readOnly: true });
    expect(await inside(`head -n 1 ${readOnly}; echo x >${readOnly} || echo refused`)).toBe(
      'kept\nrefused',
    );
    await disks.remove(path);
    expect(await inside(`losetup --noheadings --output BACK-FILE | grep ${root}`)).toBe('');
    expect(readdirSync(root)).toEqual([]);
  });

  test('a disk that has turned read-only is writable again after the next attach', async () => {
    const path = join(root, 'e');
    await disks.create(path, 16 * MIB);
    await disks.attach(path, 'ext4', 'one');
    await inside(`echo kept >${path}/file; mount -o remount,ro ${path}`);
    expect(await inside(`touch ${path}/new || echo refused`)).toBe('refused');
    await disks.attach(path, 'ext4', 'one');
    expect(await inside(`touch ${path}/new && cat ${path}/file`)).toBe('kept');
    await disks.remove(path);
  });

  test.for(['ext4', 'xfs'])(
    'a copy of an %s disk omits the data of large, unchanged files only',
    async (format, { skip }) => {
      if (statfsSync(root).type !== EXT4_MAGIC || (format === 'xfs' && !hasXfs)) skip();
      const [path = '', copy = '', shared = ''] = ['f', 'f-copy', 'f-shared'].map((name) =>
        join(root, name),
      );
      const own = createVolumeDisks({
        ...common,
        runner,
        growsMountedExt4: format === 'ext4',
        hasXfs,
      });
      await own.create(path, 300 * MIB);
      await own.attach(path, format, 'one');
      const since = await inside(`cd ${path}; head -c 1M /dev/urandom >small
        for name in old changed linked cloned "line$(printf '\\nb')reak"; do
          yes "$name" | head -c 17M >"$name"
        done
        ln linked twin; since=$(($(date +%s) + 1))
        until [ "$(date +%s%N)" -gt "\${since}050000000" ]; do sleep 0.05; done
        echo x 1<>changed; cp --reflink=auto cloned clone; echo $since`);
      const sums = async (folder: string) =>
        (await inside(`cd ${folder} && sha1sum *`)).split('\n');
      const before = await sums(path);
      await volumeCopier(runner)([{ from: path, to: copy }], Number(since));
      await own.share(copy, shared, 0);
      await own.attach(shared, format, 'one');
      const after = await sums(shared);
      const differing = before
        .filter((line) => !after.includes(line))
        .map((line) => line.slice(42));
      // Only on xfs does the clone share its blocks with the old file.
      expect(differing).toEqual(format === 'xfs' ? ['old'] : ['cloned', 'old']);
      for (const one of [path, copy, shared]) await own.remove(one);
    },
  );

  test('a missing disk image is an error, not an empty volume', async () => {
    const path = join(root, 'd');
    await disks.create(path, 16 * MIB);
    expect(statSync(diskFile(path)).size).toBe(16 * MIB);
    rmSync(diskFile(path));
    await expect(disks.attach(path, 'ext4', 'one')).rejects.toThrow('is missing');
    expect(existsSync(path)).toBe(false);
  });
});
