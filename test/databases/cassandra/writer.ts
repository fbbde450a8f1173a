// The program of a pod. `write` inserts rows at QUORUM for ever and notes which were acknowledged;
// `run` runs the statements of its input, and prints the keys of the rows that they find.
import { lookup } from 'node:dns/promises';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'node:tls';
import { logIn, type Login } from '../../../operators/cassandra/cql.ts';

const [verb, access = ''] = process.argv.slice(2);
const { host, ca, ...login } = JSON.parse(access) as Login & { host: string; ca: string };

/** With any node that is ready. */
async function open(patienceMs: number) {
  const all = await lookup(host, { all: true });
  const address = all[Math.floor(Math.random() * all.length)]?.address;
  const stream = connect({ host: address, port: 9042, ca, servername: host });
  stream.setTimeout(patienceMs, () => stream.destroy(new Error('no answer')));
  stream.on('error', () => {}); // the reader gets the error
  const run = await logIn(stream, login).catch((error: unknown) => {
    stream.destroy();
    throw error;
  });
  return { run, end: () => stream.destroy() };
}

/** As a driver: again while replicas are late. */
async function patiently<T>(call: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++, await pause(500)) {
    try {
      return await call();
    } catch (error) {
      const isOfReplicas = Object(error).code >> 12 === 1;
      if (!isOfReplicas || tries > 60) throw error;
    }
  }
}

if (verb === 'run') {
  const { run, end } = await open(120_000);
  for (const statement of readFileSync(0, 'utf8').split('\n')) {
    const keys =
      (await patiently(() => run(statement))).toString('latin1').match(/row-\d+;/g) ?? [];
    process.stdout.write(keys.join(''));
  }
  end();
}
for (let next = 0; verb === 'write'; await pause(200)) {
  if (!existsSync('/tmp/acknowledged')) continue; // made when the table is there
  let connection: Awaited<ReturnType<typeof open>> | undefined;
  try {
    connection = await open(15_000);
    for (let count = 0; count < 200; count++, await pause(50)) {
      const key = `row-${next++};`;
      await connection.run(`INSERT INTO shop.orders (id) VALUES ('${key}')`);
      appendFileSync('/tmp/acknowledged', key);
    }
  } catch (error) {
    console.log(String(error));
  }
  connection?.end();
}
