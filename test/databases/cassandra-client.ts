// The program of a VerifyingClient: it writes at QUORUM. The application uses the official driver,
// and the new clients try any node of the Service.
import { randomInt } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { checkServerIdentity, connect } from 'node:tls';
import { Client, types } from 'cassandra-driver';
import { logIn } from '../../operators/cassandra/cql.ts';
import { writeAsApplication, writeWithNewClients } from './write-loop.ts';

const insert = (id: number) => `INSERT INTO shop.rows (id) VALUES ('row-${id};')`;

void writeWithNewClients(async ({ address, ca, ...login }) => {
  const nodes = await lookup(address, { all: true });
  const host = nodes[randomInt(nodes.length)]?.address;
  const stream = connect({ host, port: 9042, ca, servername: address });
  stream.setTimeout(15_000, () => stream.destroy(new Error('no answer')));
  stream.on('error', () => {}); // the reader gets the error
  const run = await logIn(stream, login);
  return {
    write: (id) => run(insert(id)),
    close: () => stream.destroy(),
  };
});

void writeAsApplication(async ({ address, ca, ...credentials }) => {
  const client = new Client({
    contactPoints: [address],
    localDataCenter: 'dc1',
    credentials,
    queryOptions: { consistency: types.consistencies.quorum },
    sslOptions: {
      ca,
      rejectUnauthorized: true,
      checkServerIdentity: (_, certificate) => checkServerIdentity(address, certificate),
    },
  });
  await client.connect().catch(async (error: unknown) => {
    await client.shutdown();
    throw error;
  });
  return { write: (id) => client.execute(insert(id)), close: () => client.shutdown() };
});
