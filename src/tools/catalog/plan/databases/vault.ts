// Vault and OpenBao, which may keep their data with Raft.
import type { Database } from '../database.ts';

export const VAULT: Database = {
  name: 'Vault',
  image: /^(vault(-enterprise)?|openbao)$/,
  backends: {
    // The configuration may be written in HCL or in JSON.
    setting: /\b(?:storage|backend)(?:\s+"?|"\s*:[\s[]*\{\s*")(\w+)"?[\s:]*[{[]/g,
    directory:
      /\b(?:storage|backend)(?:\s+"?|"\s*:[\s[]*\{\s*")(?:file|raft)"?[\s:[]*\{(?:[^{}]|\{[^{}]*\})*?\bpath"?\s*[=:]\s*"(\/[\w./-]*)"/g,
    inMemory: 'inmem',
    migration: /operator\s+migrate|storage_source/,
    advice:
      'Or take a backup, stop the server, and copy the data with `vault operator migrate` (`bao` for OpenBao). Then accept this finding. Do not initialize the server again.',
  },
  members: {
    quorum: /storage\s+"raft"/,
    advice:
      'Remove one peer at a time with `vault operator raft remove-peer`, before its pod is deleted.',
  },
  protocol: {
    name: 'vault',
    ports: [8200],
    hasCommonPort: true,
    portName: /^https?$/,
    command: /(^|[\s/])(vault|bao) server(\s|$)/,
    users: [''],
    passwordSetting: /root[-_]?token|^(VAULT|BAO)_TOKEN$/i,
    needsPassword: true,
    forwardsWrites: true,
    http: {
      headers: { 'X-Vault-Token': '$PASSWORD' },
      // 400 means that the path is in use already.
      prepare: [
        {
          request: 'POST /v1/sys/mounts/ordinal-check',
          body: '{"type":"kv"}',
          status: [200, 204, 400],
        },
      ],
      write: { request: 'PUT /v1/ordinal-check/id-$ID', body: '{"id":"$ID"}' },
      read: { request: 'GET /v1/ordinal-check/?list=true' },
      ids: '"id-(\\d+)"',
    },
  },
  forgetsPassword: true,
  peers: { stored: { when: /storage\W+raft\b/ } },
  dumpedBy: /raft\W+snapshot\W+save/,
};
