// Archives written and read by the scripts of the helper pod, run on this machine.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noGnuPrograms, skipWithout } from '../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../cluster/node/runtime/skip-reasons.fixture.ts';
import { SCRIPT_END_LINE_PREFIX, type ArchiveFormat } from './archive-scripts.ts';
import { BrokenScript } from './broken-script.ts';
import { COPY_PREFLIGHT_SCRIPT, copyScript } from './copy-scripts.ts';
import { decompress } from './decompress.ts';
import { checkWritable } from './examine-volume.ts';
import type { Shell } from './helper-job.ts';
import type { Streams } from './helper-shell.ts';
import { localShell, WITHOUT_CHOWN, writableTestPath } from './local-shell.fixture.ts';
import { operationContextOf } from './operation-context.ts';
import {
  checkReplacement,
  replaceVolumeContents,
  stageArchive,
  removeStagedFiles,
} from './replace-volume.ts';
import { checkTools, emptyVolume, readArchive, writeArchive } from './volume-archive.ts';

let root: string;
let warnings: string[];
const at = (path: string) => writableTestPath(join(root, path));
const work = operationContextOf({ warn: (text) => warnings.push(text) });
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-archive-'));
  chmodSync(root, 0o755);
  warnings = [];
  for (const name of ['from', 'to']) mkdirSync(at(name));
  writeFileSync(at('from/file'), 'content');
});
afterEach(() => rmSync(root, { recursive: true }));

const GZIP = { kind: 'tar', compression: 'gz' } as const;

async function read(shell: Shell, packing: ArchiveFormat = GZIP, path = 'from'): Promise<Buffer> {
  const pieces: Buffer[] = [];
  const onData = async (piece: Buffer) => void pieces.push(piece);
  await readArchive(shell, { ...packing, path: at(path), claim: 'data', onData }, work);
  return Buffer.concat(pieces);
}

async function write(
  shell: Shell,
  archive: Buffer,
  packing: ArchiveFormat & { tools?: object } = GZIP,
) {
  const tools = { ...(await checkTools(shell, ['tar'])), ...packing.tools };
  const volume = { ...packing, path: at('to'), claim: 'data', tools };
  await writeArchive(shell, { ...volume, data: Readable.from([archive]) }, work);
}

async function replacementOf(shell: Shell, archive: Buffer) {
  const tools = await checkTools(shell, ['tar']);
  const open = () => Readable.from([archive]);
  const volume = { ...GZIP, path: at('to'), claim: 'data', tools, open };
  return { ...(await checkReplacement(shell, volume, work)), path: volume.path };
}

describe('replacing the contents of a volume', skipFor(noGnuPrograms), () => {
  const shell = localShell();
  /** Reports so many free blocks of 4 KiB. */
  const withFree = (blocks: number): Shell => ({
    exec: (script, streams) =>
      shell.exec(script.replace(/^stat -f.*/, `echo 4096 ${blocks} 0 0`), streams),
  });
  beforeEach(() => writeFileSync(at('to/old'), Buffer.alloc(2 ** 20, 1)));

  it.each(['tar --list', 'tar --extract', 'mv -t'])(
    'outlasts a connection that breaks after `%s` has run',
    async (program) => {
      let recoveries = 0;
      const breaking: Shell = {
        async exec(script, streams) {
          const outcome = await shell.exec(script, streams);
          if (recoveries > 0 || !script.includes(program)) return outcome;
          throw new BrokenScript('broken', async () => {
            recoveries++;
          });
        },
      };
      const volume = await replacementOf(breaking, await read(shell));
      await replaceVolumeContents(
        breaking,
        { ...volume, isStaged: await stageArchive(breaking, volume, work) },
        work,
      );
      expect([recoveries, readdirSync(at('to'))]).toEqual([1, ['file']]);
      expect(readFileSync(at('to/file'), 'utf8')).toBe('content');
    },
  );

  it('keeps the old files until the new ones are unpacked', async () => {
    chmodSync(at('from'), 0o750);
    const volume = await replacementOf(shell, await read(shell));
    expect(await stageArchive(shell, volume, work)).toBe(true);
    expect(readdirSync(at('to'))).toEqual(['.ordinal-restore', 'old']);
    await replaceVolumeContents(shell, { ...volume, isStaged: true }, work);
    expect(readdirSync(at('to'))).toEqual(['file']);
    expect(statSync(at('to')).mode & 0o777).toBe(0o750);
  });

  it('keeps the old files if the archive is damaged, or breaks off while it is unpacked', async () => {
    const archive = await read(shell);
    const half = archive.subarray(0, archive.length / 2);
    await expect(replacementOf(shell, half)).rejects.toThrow('checking the backup of PVC data');
    const volume = { ...(await replacementOf(shell, archive)), open: () => Readable.from([half]) };
    await expect(stageArchive(shell, volume, work)).rejects.toThrow('writing PVC data failed');
    await removeStagedFiles(shell, volume);
    expect(readdirSync(at('to'))).toEqual(['old']);
  });

  it('works in place if only one copy fits, and refuses if none does', async () => {
    writeFileSync(at('from/file'), Buffer.alloc(2 ** 19, 2));
    execFileSync('truncate', ['-s', '1G', at('from/sparse')]);
    const volume = await replacementOf(withFree(10), await read(shell));
    expect(await stageArchive(withFree(10), volume, work)).toBe(false);
    await replaceVolumeContents(shell, { ...volume, isStaged: false }, work);
    expect(readdirSync(at('to'))).toEqual(['file', 'sparse']);
    writeFileSync(at('from/file'), Buffer.alloc(2 ** 21, 2));
    await expect(replacementOf(withFree(10), await read(shell))).rejects.toThrow('is too small');
  });
});

describe('archives', skipFor(noGnuPrograms), () => {
  const shell = localShell();

  it.for(['zst', 'gz'] as const)(
    '%s: files survive the round trip',
    async (compression, context) => {
      skipWithout(context, compression === 'zst' ? ['zstd'] : []);
      const packing = { kind: 'tar', compression } as const;
      const archive = await read(shell, packing);
      expect(await read(shell, packing)).toEqual(archive);
      await write(shell, archive, packing);
      expect(readFileSync(at('to/file'), 'utf8')).toBe('content');
      await expect(read(shell, packing, 'none')).rejects.toThrow('No such file or directory');
      const half = archive.subarray(0, archive.length / 2);
      await expect(write(shell, half, packing)).rejects.toThrow('writing PVC data failed');
      expect(warnings).toEqual([]);
    },
  );

  it('a gzip archive is restored through an image without gzip', async () => {
    await write(shell, await read(shell), { ...GZIP, tools: { lacksGzip: true } });
    expect(readFileSync(at('to/file'), 'utf8')).toBe('content');
  });

  it('a zstd archive is restored through an image without zstd', async (context) => {
    skipWithout(context, ['zstd']);
    const content = Buffer.concat([
      Buffer.alloc(3 << 20, 'x'),
      readFileSync(process.execPath).subarray(0, 1 << 20),
    ]);
    writeFileSync(at('from/file'), content);
    const packing = { kind: 'tar', compression: 'zst', tools: { compression: 'gz' } } as const;
    const archive = await read(shell, packing);
    await write(shell, archive, packing);
    expect(readFileSync(at('to/file')).equals(content)).toBe(true);
  });

  it('a zstd frame that asks for a window of a gigabyte is refused', async () => {
    const frame = Buffer.from('28b52ffd00a0010000', 'hex');
    const first = decompress(Readable.from([frame]), 'zst').next();
    await expect(first).rejects.toThrow('window of more than 8 MiB');
  });

  it('the archive of a raw block volume is the compressed content of the device', async () => {
    const archive = await read(shell, { kind: 'raw', compression: 'gz' }, 'from/file');
    expect(execFileSync('gzip', ['-d'], { input: archive }).toString()).toBe('content');
  });

  it('a script does not exit before a slow reader has all of its output', async () => {
    const events: string[] = [];
    // As through an API server: the output is still on its way when the script has finished.
    const delayed: Shell = {
      async exec(script, streams) {
        const { onStdout, onStderr } = streams as Required<Streams>;
        const pieces: Buffer[] = [];
        const deliver = async () => {
          for (const piece of pieces.splice(0)) await onStdout(piece);
        };
        let hasEnded = false;
        async function* watched() {
          yield* streams?.stdin as AsyncIterable<Buffer>;
          events.push('input closed');
        }
        return await shell.exec(script, {
          stdin: watched(),
          onStdout: (piece) => (hasEnded ? onStdout(piece) : void pieces.push(piece)),
          onStderr(piece) {
            onStderr(piece);
            if (!piece.includes(SCRIPT_END_LINE_PREFIX)) return;
            setImmediate(() => ((hasEnded = true), void deliver()));
          },
        });
      },
    };
    const onData = () => void events.push('data');
    await readArchive(delayed, { ...GZIP, path: at('from'), claim: 'data', onData }, work);
    expect(events).toEqual(['data', 'input closed']);
  });

  it('reading or writing an archive fails if the stream is truncated, even if every program succeeded', async () => {
    const lossy = localShell({ alter: (piece) => piece.subarray(0, -1) });
    await expect(read(lossy)).rejects.toThrow('the stream was cut off');
    // tar does not miss the padding at the end of an archive.
    const plain = await read(shell, { kind: 'tar' });
    await expect(write(lossy, plain, { kind: 'tar' })).rejects.toThrow('the stream was cut off');
  });

  it('a compressed stream fails if it loses a whole frame or a bit on its way', async () => {
    const archive = await read(shell);
    const twoFrames = Buffer.concat([archive, gzipSync(Buffer.alloc(512))]);
    await write(shell, twoFrames);
    const lossy = localShell({ alter: (piece) => (piece === twoFrames ? archive : piece) });
    await expect(write(lossy, twoFrames)).rejects.toThrow('the stream was cut off');
    const flipped = Buffer.from(archive);
    flipped.writeUInt8(archive.readUInt8(30) ^ 1, 30);
    const noisy = localShell({ alter: (piece) => (piece === archive ? flipped : piece) });
    await expect(write(noisy, archive)).rejects.toThrow('writing PVC data failed');
  });

  it('a write error that only an early flush reports fails a large restore', async () => {
    const archive = await read(shell);
    const flushed = at('from/flushed');
    const failsOnce = `#!/bin/sh\n[ -e ${flushed} ] || { : >${flushed}; exit 1; }`;
    writeFileSync(at('from/sync'), failsOnce, { mode: 0o755 });
    async function* data() {
      await expect.poll(() => existsSync(flushed), { timeout: 10_000 }).toBe(true);
      yield archive;
    }
    const tools = await checkTools(shell, ['tar']);
    const volume = { ...GZIP, path: at('to'), claim: 'data', tools, bytes: 2 ** 30 };
    const restore = () =>
      writeArchive(localShell({ path: at('from') }), { ...volume, data: data() }, work);
    await expect(restore()).rejects.toThrow('sync failed');
    await restore();
  });

  it.for([
    ['sha1sum', 'openssl'],
    ['openssl', 'sha1sum'],
  ] as const)('the digests come from %s if %s fails', async ([working, failing], context) => {
    skipWithout(context, [working]);
    mkdirSync(at('bin'));
    writeFileSync(at(`bin/${failing}`), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    const shell = localShell({ path: at('bin') });
    await write(shell, await read(shell));
    expect(readFileSync(at('to/file'), 'utf8')).toBe('content');
  });

  it('an image without GNU tar is refused', async () => {
    writeFileSync(at('to/tar'), '#!/bin/sh\necho "tar (busybox) 1.37.0"', { mode: 0o755 });
    await expect(checkTools(localShell({ path: at('to') }), ['tar'])).rejects.toThrow('no GNU tar');
  });
});

describe.skipIf(noGnuPrograms || process.getuid?.() !== 0)("as the member's user", () => {
  const member = localShell({ uid: 1000 });
  const prepare = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root });
  const toVolume = () => ({ ...GZIP, path: at('to'), claim: 'data' });
  const inVolumes = (script: string) =>
    member.exec(
      script
        .replaceAll('/old', at('from'))
        .replaceAll('/new', at('to'))
        .replace('/dev/termination-log', '&1')
        .replace('cut -c 6-', 'cat'),
    );
  // As a kubelet leaves two ext4 volumes after applying fsGroup, or before.
  beforeEach(() => {
    prepare(`chown 0:1000 from to; chmod 2775 from to; mkdir -m 700 from/lost+found to/lost+found
      mkdir from/sealed; echo x >from/sealed/rows; chmod 555 from/sealed
      chown -R 1000:1000 from/file from/sealed`);
  });

  it('its own files are read, written and deleted without a warning', async () => {
    await write(member, await read(member));
    await checkWritable(member, toVolume());
    await emptyVolume(member, toVolume());
    // An archive that root has written contains lost+found.
    await write(member, await read(localShell()));
    expect(readFileSync(at('to/sealed/rows'), 'utf8')).toBe('x\n');
    expect(statSync(at('to/sealed'))).toMatchObject({ uid: 1000, mode: 0o42555 });
    expect(warnings).toEqual([]);
  });

  it('its files are replaced, also in directories that are read-only', async () => {
    await write(member, await read(member));
    prepare('echo y >from/sealed/rows');
    const volume = await replacementOf(member, await read(member));
    await replaceVolumeContents(
      member,
      { ...volume, isStaged: await stageArchive(member, volume, work) },
      work,
    );
    expect(readFileSync(at('to/sealed/rows'), 'utf8')).toBe('y\n');
    expect(statSync(at('to/sealed'))).toMatchObject({ uid: 1000, mode: 0o42555 });
    expect(readdirSync(at('to'))).toEqual(['file', 'lost+found', 'sealed']);
    expect(warnings).toEqual([]);
  });

  it('a device node that the user cannot create is skipped and reported', async () => {
    prepare('mknod from/null c 1 3; ln from/null from/twin');
    await write(member, await read(member));
    expect(warnings).toEqual([expect.stringMatching(/device nodes were not restored: \.\/null/)]);
  });

  it('a file that the user cannot read is reported by name', async () => {
    prepare('echo x >from/secret; chmod 600 from/secret');
    await expect(read(member)).rejects.toThrow('./secret: Cannot open: Permission denied');
    const { exitCode, stdout } = await inVolumes(COPY_PREFLIGHT_SCRIPT);
    expect([exitCode, stdout.toString()]).toEqual([1, 'user 1000 cannot read secret\n']);
  });

  it('a file whose owner the user cannot set is restored and reported by name', async () => {
    prepare('echo x >from/of-root');
    await write(member, await read(member));
    expect(statSync(at('to/of-root')).uid).toBe(1000);
    expect(warnings).toEqual([expect.stringMatching(/belong to the member's user: \.\/of-root$/)]);
  });

  it('root replaces files with a warning where the volume refuses chown', async () => {
    const squashed = localShell({ sh: WITHOUT_CHOWN });
    prepare('echo x >to/old; mkdir to/.snapshot; echo x >to/.snapshot/hourly');
    const volume = await replacementOf(squashed, await read(localShell()));
    await replaceVolumeContents(
      squashed,
      { ...volume, isStaged: await stageArchive(squashed, volume, work) },
      work,
    );
    expect(readdirSync(at('to'))).toEqual(['.snapshot', 'file', 'lost+found', 'sealed']);
    expect(warnings).toEqual([
      expect.stringMatching(/not replaced.*: \.snapshot$/),
      expect.stringMatching(/not allow changing owners.*\.\/file/),
    ]);
  });

  it('a volume that the user cannot write is refused before anything is deleted', async () => {
    prepare('chmod 755 to');
    await expect(checkWritable(member, toVolume())).rejects.toThrow('cannot write to PVC data');
  });

  it('a directory that the user cannot empty is reported before anything is deleted', async () => {
    prepare('mkdir -m 755 to/of-root; echo x >to/of-root/file');
    await expect(checkWritable(member, toVolume())).rejects.toThrow('./of-root');
  });

  it('the migration script copies the volume, even if an earlier attempt left files in the target', async () => {
    prepare('echo x >from/of-root');
    expect(await inVolumes(COPY_PREFLIGHT_SCRIPT)).toMatchObject({ exitCode: 0 });
    await inVolumes(copyScript(writableTestPath('/new')));
    const { exitCode, stdout } = await inVolumes(copyScript(writableTestPath('/new')));
    expect([exitCode, stdout.toString()]).toEqual([0, `${at('from/of-root')}\n`]);
    expect(readFileSync(at('to/sealed/rows'), 'utf8')).toBe('x\n');
  });
});
