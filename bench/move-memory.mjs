// The memory of the two programs that copy a volume for `ordinal move`, for many small files in one
// directory, against that of an idle Node.js. `node bench/move-memory.mjs [FILES]`
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { row } from './support/measures.mjs';

const FILES = Number(process.argv[2] ?? 200_000);
const agent = fileURLToPath(new URL('../dist/move-agent.cjs', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'ordinal-bench-move-'));
const HEAD_BYTES = 8;

function start(role) {
  mkdirSync(join(directory, role, '0'), { recursive: true });
  const stdio = ['pipe', 'pipe', 'inherit'];
  return spawn(process.execPath, ['--max-semi-space-size=4', agent, role, join(directory, role)], {
    stdio,
  });
}

const peakMb = ({ pid }) =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 0.001024;

function frameOf(message) {
  const head = Buffer.alloc(HEAD_BYTES);
  const text = Buffer.from(JSON.stringify(message));
  head.writeUInt32BE(text.length);
  return Buffer.concat([head, text]);
}

/** The messages of the receiver, which come in bundles. */
async function* messagesOf(stream) {
  let rest = Buffer.alloc(0);
  for await (const piece of stream) {
    rest = Buffer.concat([rest, piece]);
    while (rest.length >= HEAD_BYTES) {
      const textEnd = HEAD_BYTES + rest.readUInt32BE(0);
      const end = textEnd + rest.readUInt32BE(4);
      if (rest.length < end) break;
      const message = JSON.parse(rest.toString('utf8', HEAD_BYTES, textEnd));
      if (message.op !== 'bundle') yield message;
      else yield* messagesOf([brotliDecompressSync(rest.subarray(textEnd, end))]);
      rest = rest.subarray(end);
    }
  }
}

const sender = start('send');
const receiver = start('receive');
try {
  for (let file = 0; file < FILES; file++) {
    writeFileSync(join(directory, 'send/0', `segment-${file}.log`), `record ${file}\n`);
  }
  const idleMb = peakMb(sender);
  sender.stdout.pipe(receiver.stdin);
  const passes = [false, false, true];
  for await (const message of messagesOf(receiver.stdout)) {
    if (message.op === 'key' || message.op === 'have') sender.stdin.write(frameOf(message));
    else if (passes.length > 0) sender.stdin.write(frameOf({ op: 'pass', isLast: passes.shift() }));
    else {
      for (const [end, child] of Object.entries({ sender, receiver })) {
        const mb = peakMb(child);
        row(
          `move of ${FILES} files: ${end}`,
          `${mb.toFixed(0)} MB, ${(mb / idleMb).toFixed(1)} × idle`,
        );
      }
      break;
    }
  }
} finally {
  for (const child of [sender, receiver]) child.kill();
  spawnSync('rm', ['-rf', directory]);
}
