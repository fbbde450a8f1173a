// Qdrant.
import type { Database } from '../database.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

export const QDRANT: Database = {
  name: 'Qdrant',
  image: /^qdrant$/,
  files: {
    names: ['raft_state.json', 'segment.json', 'open-*'],
    alwaysWrites: true,
    directories: { official: '/qdrant/storage' },
    sources: {
      official: ['qdrant/qdrant', 'config/config.yaml'],
    },
  },
  versions: { digits: 2, opens: 'next', advice: STEPWISE_ADVICE },
  members: {
    quorum: true,
    isSharded: true,
    advice: 'Move the shards away, and remove each peer from the cluster first.',
  },
  peers: { stored: { when: /--(uri|bootstrap)\b|CLUSTER__ENABLED=true|\bp2p:/ } },
};
