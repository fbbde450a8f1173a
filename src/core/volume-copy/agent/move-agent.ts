// The program that copies volumes inside helper pods. Its arguments are `send` or `receive`, and
// the directory of the volumes. `ordinal move` uploads it as a single file, so the pods' image
// needs only Node.js and tar.
import { setTimeout as wait } from 'node:timers/promises';
import { monotonicMs, systemClock } from '../../base/clock.ts';
import { errorMessage } from '../../base/errors.ts';
import { frameWriter, readFrames } from './frames.ts';
import { runReceiver } from './receiver.ts';
import { runSender } from './sender.ts';

const [role, base = ''] = process.argv.slice(-2);
const frames = readFrames(process.stdin);
const send = frameWriter((bundle) => new Promise((done) => process.stdout.write(bundle, done)));
const nowMs = () => monotonicMs(systemClock);
// The sender waits 20 ms longer than asked, because a timer may fire slightly early by the
// monotonic clock.
const work =
  role === 'send'
    ? runSender(frames, { base, send, nowMs, wait: (ms) => wait(ms + 20) })
    : runReceiver(frames, { base, send });

// Exits explicitly, because a tar that waits for input would keep the process alive.
void work.catch((error: unknown) => {
  process.stderr.write(`${errorMessage(error)}\n`, () => process.kill(process.pid, 'SIGKILL'));
});
