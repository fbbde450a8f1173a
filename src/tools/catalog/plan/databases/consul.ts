// Consul, whose servers keep their state with Raft.
import type { Database } from '../database.ts';

export const CONSUL: Database = {
  name: 'Consul',
  image: /^consul$/,
  members: {
    quorum: true,
    advice: 'Run `consul leave` in one server at a time, before its pod is deleted.',
  },
  forgetsPassword: true,
  mayBeCache: true,
  peers: { stored: { byPodIp: {} } },
  dumpedBy: /consul\W+snapshot\W+save/,
};
