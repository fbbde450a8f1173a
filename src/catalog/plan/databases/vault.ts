// Vault and OpenBao, which may keep their data with Raft.
import type { Database } from '../database.ts';

export const VAULT: Database = {
  name: 'Vault',
  image: /^(vault(-enterprise)?|openbao)$/,
  members: {
    quorum: /storage\s+"raft"/,
    advice:
      'Remove one peer at a time with `vault operator raft remove-peer`, before its pod is deleted.',
  },
  forgetsPassword: true,
};
