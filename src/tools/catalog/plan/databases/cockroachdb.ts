// CockroachDB.
import type { Database } from '../database.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

export const COCKROACHDB: Database = {
  name: 'CockroachDB',
  image: /^cockroach(db)?(-|$)/,
  versions: {
    patterns: [/:(?:latest-)?v?(\d\d?\.\d(?:\.\d+)?)/],
    digits: 2,
    opens: 'next',
    // Since 2024, every second release is an innovation release, which an upgrade may skip.
    series: '19.1 19.2 20.1 20.2 21.1 21.2 22.1 22.2 23.1 23.2 24.1 24.3 25.2 25.4 26.2'.split(' '),
    advice: STEPWISE_ADVICE,
  },
  members: {
    quorum: true,
    isSharded: true,
    advice: 'Run `cockroach node decommission` for each node before its pod is deleted.',
  },
  otherKinds: /^CrdbCluster\./,
  peers: { stored: { when: /--join\b|COCKROACH_JOIN/ } },
};
