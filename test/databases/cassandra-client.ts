// The program of a VerifyingClient: it writes at QUORUM through any node of the Service.
import { randomInt } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { connect } from 'node:tls';
import { logIn } from '../../operators/cassandra/cql.ts';
import { writeForever } from './write-loop.ts';

void writeForever(async ({ address, ca, ...login }) => {
  const nodes = await lookup(address, { all: true });
  const host = nodes[randomInt(nodes.length)]?.address;
  const stream = connect({ host, port: 9042, ca, servername: address });
  stream.setTimeout(15_000, () => stream.destroy(new Error('no answer')));
  stream.on('error', () => {}); // the reader gets the error
  const run = await logIn(stream, login);
  return {
    write: (id) => run(`INSERT INTO shop.rows (id) VALUES ('row-${id};')`),
    close: () => stream.destroy(),
  };
});
