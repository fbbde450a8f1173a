// Servers of WebDAV.
import type { Database } from '../database.ts';

export const WEBDAV: Database = {
  name: 'WebDAV',
  image: /(^|-)webdav(-|$)/,
  protocol: {
    name: 'webdav',
    ports: [80, 8080],
    hasCommonPort: true,
    portName: /^(https?|webdav)$/,
    command: /(^|\s)serve webdav(\s|$)/,
    users: [],
    forwardsWrites: true,
    http: {
      // 405 means that the collection exists.
      prepare: [{ request: 'MKCOL /ordinal-check/', status: [200, 201, 405] }],
      write: { request: 'PUT /ordinal-check/id-$ID', body: '$ID' },
      read: { request: 'PROPFIND /ordinal-check/', headers: { Depth: '1' } },
      ids: '/id-(\\d+)<',
    },
  },
  peers: { stored: false },
};
