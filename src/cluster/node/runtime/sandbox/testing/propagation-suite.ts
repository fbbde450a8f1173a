// Tests of `mountPropagation`, with which storage drivers mount volumes for other containers. Part
// of the sandbox suite.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ContainerMount, MountPropagation } from '../../runtime.ts';
import { execOutput, shellContainer } from '../../testing/runtime-test-kit.ts';
import type { SandboxTestContext } from './suite-context.ts';

const LOOK = 'cat /shared/place/file 2>/dev/null || echo nothing';

export function propagationTests(context: SandboxTestContext): void {
  const start = async (name: string, hostPath: string, propagation?: MountPropagation) => {
    const { runtime, pod, harness } = context;
    const mounts: ContainerMount[] = [
      { hostPath, containerPath: '/shared', readOnly: false, propagation },
    ];
    const config = shellContainer(harness.dir, 'exec sleep 1000', {
      name,
      mounts,
      privileged: true,
    });
    return (await runtime.startContainer(pod.id, config)).id;
  };

  test('a Bidirectional mount reaches the node and HostToContainer mounts, and outlives its pod', async () => {
    const { runtime, harness } = context;
    const shared = join(harness.dir, 'shared');
    mkdirSync(join(shared, 'place'), { recursive: true });
    const driver = await start('driver', shared, 'Bidirectional');
    const observer = await start('observer', shared, 'HostToContainer');
    const bystander = await start('bystander', shared);
    const mount = 'mount -t tmpfs driver /shared/place && echo mounted >/shared/place/file';
    await execOutput(runtime, driver, mount);
    expect(await execOutput(runtime, observer, LOOK)).toBe('mounted\n');
    expect(await execOutput(runtime, bystander, LOOK)).toBe('nothing\n');
    await runtime.stopContainer(driver, 0);
    const place = join(shared, 'place');
    const onNode = await harness.runner.run(['cat', join(place, 'file')]);
    expect(onNode.stdout).toBe('mounted\n');
    const later = await start('later', shared);
    expect(await execOutput(runtime, later, LOOK)).toBe('mounted\n');
    await harness.runner.run(['umount', place]);
    expect(await execOutput(runtime, observer, LOOK)).toBe('nothing\n');
  });

  test('a mount in a HostToContainer volume does not propagate to other containers', async () => {
    const { runtime, harness } = context;
    const shared = join(harness.dir, 'observed');
    mkdirSync(join(shared, 'place'), { recursive: true });
    const driver = await start('driver', shared, 'Bidirectional');
    const observer = await start('observer', shared, 'HostToContainer');
    const own = 'mount -t tmpfs own /shared/place && echo mine >/shared/place/file';
    await execOutput(runtime, observer, own);
    expect(await execOutput(runtime, observer, LOOK)).toBe('mine\n');
    expect(await execOutput(runtime, driver, LOOK)).toBe('nothing\n');
  });
}
