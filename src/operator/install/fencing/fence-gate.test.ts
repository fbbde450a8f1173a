// Proofs of the gate before the containers of a fenced member.
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { resolveSubPath } from '../../../cluster/node/volume/sub-path.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { FenceGate, podKiller } from './fence-gate.ts';

let folder: string;
let kills: number;
let clock: ManualClock;
let gate: FenceGate;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'fence-'));
  kills = 0;
  clock = new ManualClock();
  gate = new FenceGate({ folder, clock, killOthers: () => kills++ });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it("OS-602: a closed fence gate kills the pod's processes repeatedly, and its subPath cannot be mounted", async () => {
  gate.open();
  await expect(resolveSubPath(folder, 'gate/open')).resolves.toBe(join(folder, 'gate/open'));
  gate.shut();
  gate.shut();
  expect(kills).toBe(1);
  await expect(resolveSubPath(folder, 'gate/open')).rejects.toThrow('ENOTDIR');
  clock.advance(250);
  expect(kills).toBe(3);
  gate.open();
  clock.advance(1000);
  expect(kills).toBe(3);
  expect(statSync(join(folder, 'gate/open')).isDirectory()).toBe(true);
});

it('OS-602: the fence gate can be closed before it was ever opened, and after the kubelet created its subPath', () => {
  gate.shut();
  expect(statSync(join(folder, 'gate')).isFile()).toBe(true);
  gate.open();
  mkdirSync(join(folder, 'gate/open/more'), { recursive: true });
  gate.shut();
  expect(existsSync(join(folder, 'gate/open'))).toBe(false);
});

it('OS-602: the guard refuses to kill processes outside a pod', () => {
  expect(() => podKiller(folder, 'uid')).toThrow(/not running in a pod/);
});
