// The program of a VerifyingClient: the official driver with `status.uri` and `majority`.
import { MongoClient } from 'mongodb';
import { writeAsApplication, writeWithNewClients } from './write-loop.ts';

const connect: Parameters<typeof writeAsApplication>[0] = async ({ address, ca, ...auth }) => {
  const client = new MongoClient(address, {
    auth,
    w: 'majority',
    socketTimeoutMS: 15_000,
    ...(ca && { ca }),
  });
  await client.connect();
  const rows = client.db('shop').collection<{ _id: number }>('rows');
  return { write: (_id) => rows.insertOne({ _id }), close: () => client.close() };
};

void writeWithNewClients(connect);
void writeAsApplication(connect);
