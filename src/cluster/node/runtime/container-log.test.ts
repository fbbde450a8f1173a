import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { commandRunner } from './command-runner.ts';
import { ContainerLog } from './container-log.ts';
import { skipWithout } from './needs-tools.fixture.ts';
import { temporaryDirectory, waitFor } from './testing/runtime-test-kit.ts';

describe('ContainerLog', () => {
  let dir = '';
  let clock = new ManualClock();
  beforeEach(() => {
    dir = temporaryDirectory();
    clock = new ManualClock(Date.UTC(2026, 0, 2, 3, 4, 5, 678));
  });
  afterEach(() => rmSync(dir, { recursive: true }));

  const open = (logBytesMax?: number) => {
    const log = new ContainerLog({
      dir,
      logPath: join(dir, 'logs/0.log'),
      clock,
      logger: silentLogger,
      runner: commandRunner(),
      ...(logBytesMax === undefined ? {} : { logBytesMax }),
    });
    log.open();
    return log;
  };
  const write = (file: 'out' | 'err', text: string) => appendFileSync(join(dir, file), text);
  const text = (suffix = '') => readFileSync(join(dir, `logs/0.log${suffix}`), 'utf8');
  const stamp = '2026-01-02T03:04:05.678000000Z';

  test('writes complete lines in the CRI format, and holds back an unfinished line', () => {
    const log = open();
    write('out', 'one\ntw');
    write('err', 'bad\n');
    log.pump();
    expect(text()).toBe(`${stamp} stdout F one\n${stamp} stderr F bad\n`);
    write('out', 'o\n\n');
    log.pump();
    expect(text()).toMatch(/F two\n.* stdout F \n$/);
    log.close();
  });

  test('finish() writes an unfinished line as partial, and removes the raw output files', async () => {
    const log = open();
    write('out', 'tail');
    await log.finish();
    expect(text()).toBe(`${stamp} stdout P tail\n`);
    expect(readdirSync(dir).sort()).toEqual(['log.json', 'logs']);
    open().close();
    expect(text()).toBe(`${stamp} stdout P tail\n`);
  });

  test('writing a long output yields to the event loop', async () => {
    const log = open();
    write('out', 'y\n'.repeat(100_000));
    let turns = 0;
    const others = setInterval(() => turns++, 0);
    await log.finish();
    clearInterval(others);
    expect(turns).toBeGreaterThan(1);
    expect(text().match(/ stdout F y\n/g)).toHaveLength(100_000);
  });

  test('bytes that are not valid text are written unchanged', async () => {
    const log = open();
    const bytes = Buffer.from([0xff, 0, 0xc3, 0x28, 0xe2, 0x82, 0x0d]);
    appendFileSync(join(dir, 'out'), Buffer.concat([bytes, Buffer.from('\n')]));
    await log.finish();
    const written = readFileSync(join(dir, 'logs/0.log'));
    expect(written.subarray(`${stamp} stdout F `.length, -1)).toEqual(bytes);
  });

  test('a line of more than 16 KiB is split into partial log entries', () => {
    const log = open();
    write('out', `${'x'.repeat(16_384)}y\n`);
    log.pump();
    expect(text()).toBe(`${stamp} stdout P ${'x'.repeat(16_384)}\n${stamp} stdout F y\n`);
    log.close();
  });

  test('no line is lost or duplicated if the kubelet is killed before the checkpoint', () => {
    const killed = open();
    write('out', 'one\n');
    killed.pump();
    clock.advance(300);
    write('out', 'two\n');
    killed.pump();
    // No close(): as after kill -9. Its log has a line that its checkpoint does not cover.
    write('out', 'three\n');
    open().close();
    const words = [...text().matchAll(/F (\w+)\n/g)].map((match) => match[1]);
    expect(words).toEqual(['one', 'two', 'three']);
  });

  test('rotates the log at its maximum size, and keeps five files', async () => {
    const log = open(2000);
    for (let number = 0; number < 200; number++) {
      write('out', `line ${number}\n`);
      log.pump();
    }
    await log.finish();
    const names = readdirSync(join(dir, 'logs')).sort();
    expect(names).toEqual(['0.log', '0.log.1', '0.log.2', '0.log.3', '0.log.4']);
    const kept = ['.4', '.3', '.2', '.1', ''].flatMap((suffix) =>
      [...text(suffix).matchAll(/line (\d+)\n/g)].map((match) => Number(match[1])),
    );
    expect(kept).toEqual(kept.map((_, index) => 200 - kept.length + index));
    expect(kept.length).toBeGreaterThan(100);
  });

  test('a kill between log rotation and the checkpoint does not truncate the rotated file', () => {
    const log = open(100);
    write('out', 'one\ntwo\nthree\n');
    log.pump();
    expect(existsSync(join(dir, 'logs/0.log.1'))).toBe(true);
    const again = open(100);
    write('out', 'four\n');
    again.pump();
    expect(text('.1')).toMatch(/one\n.*two\n.*three\n$/s);
    expect(text()).toMatch(/^\S+ stdout F four\n$/);
    again.close();
  });

  test('frees the disk space of raw output that was already read', async (context) => {
    skipWithout(context, ['fallocate']);
    const log = open();
    const file = join(dir, 'out');
    write('out', `${'x'.repeat(1023)}\n`.repeat(10 * 1024));
    log.pump();
    await waitFor('trimming', () => statSync(file).blocks * 512 < 4 * 1024 * 1024);
    expect(statSync(file).size).toBe(10 * 1024 * 1024);
    log.close();
  });

  test('subscribers receive new output exactly once, including unfinished lines', () => {
    const log = open();
    write('out', 'before\n');
    log.pump();
    let seen = '';
    let all = '';
    const unsubscribe = log.subscribe(
      (stream, bytes) => (seen += `${stream}:${bytes.toString()};`),
      { fromStart: false },
    );
    write('out', 'prompt> ');
    log.pump();
    log.pump();
    write('out', 'answer\n');
    log.pump();
    expect(seen).toBe('stdout:prompt> ;stdout:answer\n;');
    log.subscribe((stream, bytes) => (all += `${stream}:${bytes.toString()};`), {
      fromStart: true,
    });
    expect(all).toBe('stdout:before\nprompt> answer\n;');
    unsubscribe();
    log.close();
  });
});
