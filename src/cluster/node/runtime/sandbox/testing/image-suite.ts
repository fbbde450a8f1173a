// Tests of containers with layers of an image; part of the sandbox suite. The image has the few
// programs that a test needs, copied from this machine with their libraries.
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import {
  execOutput,
  logText,
  runToEnd,
  shellContainer,
  waitFor,
} from '../../testing/runtime-test-kit.ts';
import { scriptOutput, type SandboxTestContext } from './suite-context.ts';

/** A layer with `programs` of this machine in /bin, and what they are linked with. */
function programLayer(dir: string, programs: readonly string[]): string {
  if (existsSync(dir)) return dir;
  mkdirSync(join(dir, 'bin'), { recursive: true });
  for (const program of programs) {
    const found = spawnSync('sh', ['-c', `command -v ${program}`], { encoding: 'utf8' });
    const path = found.stdout.trim();
    copy(path, join(dir, 'bin', program));
    const linked = spawnSync('ldd', [path], { encoding: 'utf8' }).stdout;
    for (const [library] of linked.matchAll(/\/\S+/g)) copy(library, join(dir, library));
  }
  return dir;
}

function copy(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
  chmodSync(to, 0o755);
}

export function imageTests(context: SandboxTestContext): void {
  const layers = () => {
    const dir = join(context.harness.dir, 'layers');
    const base = programLayer(join(dir, 'base'), ['sh', 'cat', 'ls', 'id', 'sleep', 'mkdir']);
    const top = join(dir, 'top');
    if (!existsSync(top)) {
      mkdirSync(join(top, 'etc'), { recursive: true });
      writeFileSync(join(top, 'etc/passwd'), 'app:x:77:78:the app:/srv/app:/bin/sh\n');
      writeFileSync(join(top, 'etc/motd'), 'top\n');
      mkdirSync(join(base, 'etc'));
      writeFileSync(join(base, 'etc/motd'), 'base\n');
      symlinkSync('/run', join(base, 'var'));
    }
    return [top, base];
  };

  test('a container sees its image, volumes and nothing else', async () => {
    const script = 'ls /; cat /etc/motd /etc/hostname; ls /etc; echo $HOME';
    expect(await scriptOutput(context, script, { layers: layers() })).toBe(
      'bin\ndev\netc\nlib\nlib64\nproc\nsys\nvar\ntop\nweb-0\n' +
        'hostname\nhosts\nmotd\npasswd\nresolv.conf\n/\n',
    );
  });

  test('changes stay in the container', async () => {
    const script = 'echo mine >/etc/motd; cat /etc/motd';
    expect(await scriptOutput(context, script, { layers: layers() })).toBe('mine\n');
    expect(await scriptOutput(context, 'cat /etc/motd', { layers: layers() })).toBe('top\n');
  });

  test("exec runs as a user that the image names, and mounts follow the image's symlinks", async () => {
    const { runtime, pod, harness } = context;
    const volume = join(harness.dir, 'image-volume');
    mkdirSync(volume, { recursive: true });
    const config = shellContainer(harness.dir, 'echo up; exec sleep 1000', {
      layers: layers(),
      user: { uid: 77, gid: 78, supplementalGroups: [] },
      mounts: [{ hostPath: volume, containerPath: '/var/data', readOnly: false }],
    });
    const { id } = await runtime.startContainer(pod.id, config);
    await waitFor('the program', () => logText(config.logPath, 'stdout') === 'up\n');
    expect(await execOutput(runtime, id, 'echo $HOME; id -un; ls /run')).toBe(
      '/srv/app\napp\ndata\n',
    );
  });

  test('a read-only root: what the image declares as volumes is writable', async () => {
    const config = { layers: layers(), imageVolumes: ['/etc', '/data'] };
    const script = 'echo x >/etc/x && echo x >/data/x && ls /etc/motd /data; echo x >/x';
    const text = await scriptOutput(context, script, { ...config, readOnlyRootFilesystem: true });
    expect(text).toMatch(/^\/etc\/motd\n\n\/data:\nx\n.*\/x: Read-only file system\n$/s);
  });

  test('an anonymous volume has the files of the image, and hides a mount above it', async () => {
    const [image, volume] = ['layers/seeded', 'above'].map((name) =>
      join(context.harness.dir, name),
    ) as [string, string];
    mkdirSync(join(image, 'db/data'), { recursive: true });
    writeFileSync(join(image, 'db/data/seed'), '');
    mkdirSync(volume);
    const config = {
      layers: [image, ...layers()],
      imageVolumes: ['/db', '/db/data/'],
      mounts: [{ hostPath: volume, containerPath: '/db', readOnly: false }],
    };
    const script = 'cd /db; echo *; echo data/*; echo >kept; echo >data/written';
    const anonymous = { ...config, anonymousVolumes: true };
    expect(await scriptOutput(context, script, anonymous)).toBe('data\ndata/seed\n');
    expect(await scriptOutput(context, script, anonymous)).toBe('data kept\ndata/seed\n');
    await scriptOutput(context, script, config);
    expect(await scriptOutput(context, script, config)).toBe('data kept\ndata/written\n');
  });

  test('an image can be mounted as a read-only volume', async () => {
    const hostPath = '';
    const containerPath = '/image';
    const mounts = [{ hostPath, containerPath, layers: layers(), readOnly: true }];
    const script = 'cat /image/etc/motd; ls /image/bin/id; echo x >/image/x';
    expect(await scriptOutput(context, script, { layers: layers(), mounts })).toMatch(
      /^top\n\/image\/bin\/id\n.*Read-only file system\n$/s,
    );
  });

  test('an image that contains only one program runs, and has no shell', async () => {
    const { runtime, pod, harness } = context;
    const only = programLayer(join(harness.dir, 'layers/only'), ['id']);
    const config = { ...shellContainer(harness.dir, ''), argv: ['/bin/id', '-u'], layers: [only] };
    expect((await runToEnd(runtime, pod, config)).stdout).toBe('0\n');
    const missing = runtime.startContainer(pod.id, { ...config, argv: ['sh'] });
    await expect(missing).rejects.toThrow('exec: "sh": executable file not found in $PATH');
  });

  test('a terminal needs nothing of the image', async () => {
    const { runtime, pod, harness } = context;
    const script = 'test -t 0 && test -t 2 && echo terminal; exit 3';
    const config = shellContainer(harness.dir, script, { layers: layers(), tty: true });
    const { status, stdout } = await runToEnd(runtime, pod, config);
    expect([stdout.trim(), status.exitCode]).toEqual(['terminal', 3]);
  });
}
