import { expect, test } from 'vitest';
import type { NodeCondition } from '../../../core/api/generated/types.ts';
import { nodeConditions } from './node-conditions.ts';

const MIB = 1024 * 1024;
const abilities = {
  podAddress: true,
  hostname: true,
  mounts: true,
  volumeSizes: true,
  pidNamespace: true,
  runAsUser: true,
  memoryLimit: true,
  cpuLimit: true,
  terminal: true,
  notes: [],
};

test('DiskPressure and MemoryPressure stay True until the free space is well above the threshold again', () => {
  let previous: NodeCondition[] = [];
  const pressure = (freeMiB: number, totalMiB = 1_000_000) => {
    const room = { freeBytes: freeMiB * MIB, totalBytes: totalMiB * MIB };
    const parts = { runtimeName: 'sandbox', abilities, previous, nowMs: 0 };
    previous = nodeConditions({ ...parts, memory: room, disk: room });
    const [memory, disk] = ['MemoryPressure', 'DiskPressure'].map(
      (name) => previous.find(({ type }) => type === name)?.status,
    );
    expect(memory).toBe(disk);
    return disk;
  };
  const steps = [1000, 101, 99, 101, 149, 151, 101].map((freeMiB) => pressure(freeMiB));
  expect(steps).toEqual(['False', 'False', 'True', 'True', 'True', 'False', 'False']);
  // A small disk needs less.
  expect([pressure(10, 100), pressure(4, 100)]).toEqual(['False', 'True']);
});
