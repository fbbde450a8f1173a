// Runs in pods. `write HOST…` makes nodes without end and prints those that were acknowledged;
// `list HOST` prints those that a member has.
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const [verb, ...hosts] = process.argv.slice(2);
const CREATE = 1;
const CHILDREN = 8;
const SYNC = 9;

const int = (value) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
const text = (value) => Buffer.concat([int(value.length), Buffer.from(value)]);

async function open(host) {
  const socket = connect(2181, host).setTimeout(5000, () => socket.destroy(new Error('silent')));
  await once(socket, 'connect');
  const pieces = socket[Symbol.asyncIterator]();
  const ask = async (...parts) => {
    const body = Buffer.concat(parts);
    socket.write(Buffer.concat([int(body.length), body]));
    let answer = Buffer.alloc(0);
    while (answer.length < 4 || answer.length < 4 + answer.readInt32BE(0)) {
      answer = Buffer.concat([answer, (await pieces.next()).value]);
    }
    return answer.subarray(4);
  };
  await ask(Buffer.alloc(12), int(10_000), Buffer.alloc(8), int(16), Buffer.alloc(17));
  let xid = 0;
  return async (type, ...parts) => {
    const answer = await ask(int(++xid), int(type), ...parts);
    if (answer.readInt32BE(12) !== 0) throw new Error(`error ${answer.readInt32BE(12)}`);
    return answer.subarray(16);
  };
}

if (verb === 'list') {
  const call = await open(hosts[0]);
  await call(SYNC, text('/'));
  const names = (await call(CHILDREN, text('/'), Buffer.of(0))).toString('latin1');
  process.stdout.write(`${names.match(/(?<=row-)\d+/g).join('\n')}\n`, () => process.exit());
} else {
  const forAnyone = [int(1), int(31), text('world'), text('anyone')];
  for (let [id, turn] = [0, 0]; ; await sleep(100)) {
    try {
      const call = await open(hosts[turn++ % hosts.length]);
      for (;;) {
        await call(CREATE, text(`/row-${++id}`), text('x'), ...forAnyone, int(0));
        process.stdout.write(`${id}\n`);
        await sleep(100);
      }
    } catch {
      // The next member.
    }
  }
}
