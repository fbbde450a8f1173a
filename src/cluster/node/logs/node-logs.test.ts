import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { podDirectories } from '../pod-directories.ts';
import { podConfig, shellContainer } from '../runtime/testing/runtime-test-kit.ts';
import { FakeRuntime } from '../testing/fake-runtime.ts';
import { NodeLogs } from './node-logs.ts';

/** A container that an earlier release has started, and a link that a crash has left. */
async function adopted(name: string) {
  const stateDir = mkdtempSync(join(tmpdir(), 'ordinal-logs-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const directories = podDirectories(stateDir);
  const runtime = new FakeRuntime({ clock: new ManualClock() });
  const sandbox = await runtime.runPodSandbox(podConfig({ name, uid: 'u' }));
  const { id } = await runtime.startContainer(sandbox.id, shellContainer(stateDir, 'true'));
  const log = directories.log('u', { name: 'main', attempt: 0 });
  mkdirSync(dirname(log), { recursive: true });
  writeFileSync(log, 'old');
  mkdirSync(join(stateDir, 'log/containers'), { recursive: true });
  symlinkSync('/nowhere', join(stateDir, 'log/containers/left.log'));
  await new NodeLogs({ stateDir, runtime, directories, logger: silentLogger }).start();
  const list = (folder: string) => readdirSync(join(stateDir, 'log', folder));
  return { stateDir, directories, runtime, id, log, list };
}

test('logs of an earlier release are moved, stay readable at the old path, and are deleted with their pod', async () => {
  const { stateDir, directories, runtime, id, log, list } = await adopted('web-0');
  const moved = join(stateDir, 'log/pods/default_web-0_u/main/0.log');
  expect([log, moved].map((path) => readFileSync(path, 'utf8'))).toEqual(['old', 'old']);
  expect(list('containers')).toEqual([`web-0_default_main-${id.padEnd(64, '0')}.log`]);
  await runtime.removeContainer(id);
  await directories.remove('u');
  expect([...list('containers'), ...list('pods')]).toEqual([]);
});

test('log file names are truncated to 255 characters for a long pod name', async () => {
  const { list } = await adopted('a'.repeat(253));
  expect([...list('containers'), ...list('pods')].map(({ length }) => length)).toEqual([255, 255]);
});
