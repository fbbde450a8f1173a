// Both ends of a copy in this process, on real directories.
import { execFileSync } from 'node:child_process';
import fs, { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { noGnuPrograms } from '../../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../cluster/node/runtime/skip-reasons.fixture.ts';
import { seededRandom } from '../../base/random.ts';
import { BLOCK_BYTES } from './blocks.ts';
import { encodeFrame, readFrames, type Message, type PassResult } from './frames.ts';
import { runReceiver } from './receiver.ts';
import { runSender } from './sender.ts';
import { BATCH_FILES } from './volumes.ts';

/** `vi.mock` would miss modules that another test file has loaded in this worker. */
function spyOnLstat() {
  const spy = vi.spyOn(fs, 'lstatSync');
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}

let from = '';
let to = '';
const made = (name: string) => {
  const base = mkdtempSync(join(tmpdir(), `ordinal-${name}-`));
  mkdirSync(join(base, '0'));
  return base;
};
beforeEach(() => void ([from, to] = [made('from'), made('to')]));
afterEach(() => [from, to].forEach((base) => rmSync(base, { recursive: true })));

const shell = (base: string, script: string) =>
  execFileSync('sh', ['-ec', script], { cwd: join(base, '0'), encoding: 'latin1' });

/** Describes a tree completely, with its times in microseconds. */
const listing = (base: string) =>
  shell(
    base,
    `export LC_ALL=C
    find . -printf '%y %m %U:%G %T@ %l %p\\n' -type f -printf '  %n %s\\n' -exec cksum {} \\;`,
  )
    .replaceAll(/(\.\d{6})\d+/g, '$1')
    .split(/\n(?=[a-z] \d)/)
    .map((entry) => entry.trim())
    .toSorted();

/** `onMessage` sees what the sender says, and may break the copy off by throwing. */
function startCopy(onMessage: (message: Message) => void = () => {}, onWait = () => {}) {
  const toSender = new PassThrough();
  const toReceiver = new PassThrough();
  const ready = new PassThrough();
  const results = new PassThrough({ objectMode: true });
  let nowMs = 0;
  const sender = runSender(readFrames(toSender), {
    base: from,
    nowMs: () => nowMs,
    async wait(ms) {
      nowMs += ms;
      onWait();
    },
    async send(message, bytes) {
      onMessage(message);
      toReceiver.write(encodeFrame(message, bytes));
    },
  }).finally(() => toReceiver.end());
  const receiver = runReceiver(readFrames(toReceiver), {
    base: to,
    async send(message) {
      if (message.op === 'end') results.write(message.result);
      else if (message.op === 'ready') ready.end();
      else toSender.write(encodeFrame(message));
    },
  });
  const ended = receiver.then(() => sender).then(() => Promise.reject(new Error('ended')));
  for (const promise of [sender, ended]) promise.catch(() => {});
  const answers = results[Symbol.asyncIterator]();
  const isReady = ready.toArray();
  return async (isLast: boolean): Promise<PassResult> => {
    await Promise.race([isReady, ended]);
    toSender.write(encodeFrame({ op: 'pass', isLast }));
    return (await Promise.race([answers.next(), ended])).value as PassResult;
  };
}

/** The time of the test stands still; that of the file system has to tick on, as it would. */
const TICK = 'touch ../t; until touch ../u; [ ../u -nt ../t ]; do :; done; rm ../t ../u';
const prepare = (script: string) => shell(from, `${script}\n${TICK}`);
const random = (name: string, blocks: number) =>
  `head -c ${blocks * BLOCK_BYTES} /dev/urandom >${name}`;

describe('a copy', skipFor(noGnuPrograms), () => {
  test('keeps names, modes, times, links, holes and pipes', async () => {
    prepare(`mkdir -p a/b empty; printf x >"$(printf 'a/o "d"\\n\\351')"; echo y >./-n; : >none
      truncate -s 20M sparse; echo end >>sparse; ln sparse a/link; ln -s ../nowhere a/symbolic
      mkfifo a/fifo; chown 12:345 sparse 2>/dev/null || :; chmod 4751 sparse; chmod 2750 a
      touch -d 2001-02-03T04:05:06.789 a a/fifo; touch -d 1960-01-01 none`);
    shell(to, 'mkdir -p old/deep none; echo z >old/deep/file; echo z >empty');
    await startCopy()(true);
    expect(listing(to)).toEqual(listing(from));
    expect(statSync(join(to, '0/sparse')).blocks).toBeLessThan(100);
  });

  test('sends only the blocks that differ, also when size and time are as before', async () => {
    prepare(`${random('large', 20)}; ${random('other', 5)}; touch -d 2020-01-01 large`);
    const pass = startCopy();
    expect((await pass(false)).sentBytes).toBe(25 * BLOCK_BYTES);
    shell(from, 'printf 12345678 | dd of=large bs=8 seek=99999 conv=notrunc status=none');
    shell(from, 'touch -d 2020-01-01 large');
    expect(await pass(true)).toMatchObject({ sentBytes: BLOCK_BYTES, isQuiet: true });
    expect(listing(to)).toEqual(listing(from));
  });

  test('does not resend the data of files and directories that were renamed or swapped', async () => {
    prepare(`mkdir d; ${random('d/a', 2)}; ${random('b', 2)}; ${random('c', 3)}`);
    const pass = startCopy();
    await pass(false);
    shell(from, 'mv d e; mv b t; mv c b; mv t c; echo x >d');
    expect((await pass(true)).sentBytes).toBe(2);
    expect(listing(to)).toEqual(listing(from));
  });

  test('that is resumed by a new command sends only the missing blocks', async () => {
    prepare(random('large', 10));
    let blocks = 0;
    const broken = startCopy(({ op }) => {
      if (op === 'block' && ++blocks > 6) throw new Error('killed');
    });
    await expect(broken(false)).rejects.toThrow('killed');
    expect((await startCopy()(true)).sentBytes).toBe(4 * BLOCK_BYTES);
    expect(listing(to)).toEqual(listing(from));
  });

  test('reports that the source was written to during the last pass', async () => {
    prepare('echo x >file');
    const pass = startCopy(({ op }) => op === 'flush' && void shell(from, 'echo y >>file'));
    expect((await pass(true)).isQuiet).toBe(false);
  });

  test('catches up with what changed between the first listing and the first reading', async () => {
    prepare('mkdir d; for name in d/same longer shorter replaced gone; do echo old >$name; done');
    const change = `echo new >d/same; echo more >>longer; : >shorter; rm gone
      echo new >d/added; echo new >other; mv other replaced`;
    const pass = startCopy(undefined, () => void prepare(change));
    await pass(false);
    expect((await pass(true)).isQuiet).toBe(true);
    expect(listing(to)).toEqual(listing(from));
  });

  test('sends a mode that changed in the same tick as the first listing', async () => {
    prepare('echo x >file; chmod 644 file');
    const real = fs.lstatSync;
    spyOnLstat().mockImplementation((...call) => Object.assign(real(...call)!, { ctimeNs: 0n }));
    const pass = startCopy(undefined, () => void shell(from, 'chmod 600 file'));
    await pass(false);
    await pass(true);
    expect(listing(to)).toEqual(listing(from));
  });

  test('looks at each file once in an early pass, and twice in the last', async () => {
    prepare('seq 1000 | split -l 1 -a 3');
    const pass = startCopy();
    const lstat = spyOnLstat();
    const looksOf = async (isLast: boolean) => {
      lstat.mockClear();
      expect(await pass(isLast)).toMatchObject({ totalBytes: 3893 });
      return Math.round(lstat.mock.calls.length / 1000);
    };
    // The receiver also looks at each new file, for its owner.
    expect([await looksOf(false), await looksOf(false), await looksOf(true)]).toEqual([2, 1, 2]);
  });

  test('keeps hard links and the times of directories across batches', async () => {
    prepare(
      `mkdir d; cd d; seq ${BATCH_FILES + 10} | xargs touch; echo x >0; ln 0 ../z; chmod 555 .`,
    );
    const pass = startCopy();
    await pass(false);
    shell(from, 'chmod 755 d; rm d/0 d/999 z; echo y >d/0; ln d/0 z');
    await pass(true);
    const times = (base: string) => shell(base, `stat -c '%a %Y %h %s' d/0 z; stat -c '%a %Y' d`);
    expect(times(to)).toBe(times(from));
    expect(shell(to, 'ls d | cksum; cat z')).toBe(shell(from, 'ls d | cksum; cat z'));
  });

  test('of a raw block volume overwrites all bytes of the target', async () => {
    const bytes = Buffer.alloc(2.5 * BLOCK_BYTES).fill('data', 2 * BLOCK_BYTES);
    writeFileSync(join(from, '1'), bytes);
    writeFileSync(join(to, '1'), Buffer.alloc(bytes.length, 'left by another'));
    await startCopy()(true);
    expect(readFileSync(join(to, '1')).equals(bytes)).toBe(true);
    [from, to].forEach((base) => rmSync(join(base, '1')));
  });

  const python = (base: string, call: string) =>
    shell(base, `python3 -c 'import os; print(os.${call})' 2>&1 || :`).trim();
  test('keeps extended attributes, where there are any', async ({ skip }) => {
    shell(from, 'mkdir d; echo x >d/ä; ln d/ä link');
    if (python(from, 'setxattr("d/ä", "user.a", b"1")') !== 'None') skip();
    python(from, 'setxattr("d", "user.b", b"2")');
    prepare(':');
    const pass = startCopy();
    await pass(false);
    python(from, 'setxattr("d/ä", "user.a", b"3")');
    await pass(true);
    expect(python(to, 'getxattr("link", "user.a") + os.getxattr("d", "user.b")')).toBe("b'32'");
    expect(listing(to)).toEqual(listing(from));
  });

  test.each([1, 2, 3])(
    'matches the source after random changes and interruptions: seed %i',
    async (seed) => {
      const chance = seededRandom(seed);
      const name = () => ['a', 'b', 'c', 'a/a', 'a/b', 'b/a', 'a/a/c'][chance.integer(7)];
      const changes = [
        () => `mkdir ${name()}`,
        () => `mkdir ${name()}`,
        () => `echo ${chance.integer(1000)} >>${name()}`,
        () => `echo ${chance.integer(1000)} >${name()}`,
        () => `truncate -s ${chance.integer(3 * BLOCK_BYTES)} ${name()}`,
        () => `mv -T ${name()} ${name()}`,
        () => `ln -fT ${name()} ${name()}`,
        () => `ln -sT nowhere/${name()} ${name()}`,
        () => `rm -r ${name()}`,
        () => `chmod 7${chance.integer(8)}0 ${name()}`,
      ];
      let left = Infinity;
      const mayBreak = () => {
        if (--left === 0) throw new Error('killed');
      };
      let pass = startCopy(mayBreak);
      for (let round = 0; round < 10; round++) {
        const script = Array.from({ length: 12 }, () => changes[chance.integer(changes.length)]!());
        prepare(`set +e; exec 2>/dev/null; ${script.join('; ')}`);
        left = chance.integer(3) === 0 ? 1 + chance.integer(6) : Infinity;
        await pass(false).catch(async (error: unknown) => {
          expect(String(error)).toContain('killed');
          await (pass = startCopy(mayBreak))(false);
        });
        expect(listing(to), script.join('; ')).toEqual(listing(from));
      }
    },
  );
});
