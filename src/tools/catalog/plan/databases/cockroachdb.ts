// CockroachDB.
import type { Database } from '../database.ts';
import { STEPWISE } from '../upgrade-advice.ts';

export const COCKROACHDB: Database = {
  name: 'CockroachDB',
  image: /^cockroach(db)?(-|$)/,
  versions: { digits: 1, opens: 'next', mayRefuseLater: 2, advice: STEPWISE },
  members: {
    quorum: true,
    isSharded: true,
    advice: 'Run `cockroach node decommission` for each node before its pod is deleted.',
  },
  otherKinds: /^CrdbCluster\./,
};
