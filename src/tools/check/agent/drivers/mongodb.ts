// MongoDB: one document for each ID, with the server's default write concern.
import { MongoClient } from 'mongodb';
import {
  hostAndPortOf,
  onClose,
  tlsOptionsOf,
  DEFAULT_WRITES_PER_SECOND,
  type Driver,
} from '../driver.ts';

const CODES = { unauthorized: 13, authenticationFailed: 18, notWritablePrimary: 10_107 };
const DATA_NAME = 'ordinal_check';

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 4,
  kindOf({ code }) {
    if (code === CODES.unauthorized || code === CODES.authenticationFailed) return 'login';
    return code === CODES.notWritablePrimary ? 'refused' : undefined;
  },
  async connect(target) {
    const { user, password, database = 'admin' } = target.login;
    const client = new MongoClient(`mongodb://${hostAndPortOf(target)}`, {
      directConnection: true,
      readPreference: 'secondaryPreferred',
      retryWrites: false,
      retryReads: false,
      serverSelectionTimeoutMS: 1500,
      serverMonitoringMode: 'poll',
      ...(password !== undefined && { auth: { username: user, password }, authSource: database }),
      ...(target.tls && { tls: true, ...tlsOptionsOf(target) }),
    });
    onClose(target, () => client.close());
    await client.connect();
    // The user of an application may write only to the database in which it is defined.
    const isOwn = database !== 'admin' && database !== 'local';
    const ids = client.db(isOwn ? database : DATA_NAME).collection<{ id: number }>(DATA_NAME);
    const admin = client.db('admin');
    return {
      async role() {
        const hello = await admin.command({ isMaster: 1 });
        if (hello['msg'] === 'isdbgrid') return 'peer';
        if (hello['arbiterOnly'] || hello['configsvr']) return 'arbiter';
        // A shard has a part of the data, which clients reach only through mongos.
        const sharding = await admin.command({ shardingState: 1 }).catch(() => undefined);
        if (sharding?.['enabled']) return 'arbiter';
        return hello['ismaster'] ? 'leader' : 'follower';
      },
      async write(id) {
        await ids.insertOne({ id });
      },
      async read(add) {
        // By default, a former primary also returns the writes that it is about to roll back.
        const options = { readConcern: 'majority', batchSize: 50_000 } as const;
        for await (const { id } of ids.find({}, options).project({ _id: 0 })) add(id);
      },
    };
  },
};
