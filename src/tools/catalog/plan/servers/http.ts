// Any server for which the options file of `ordinal check` has requests.
import type { Database } from '../database.ts';

export const ANY_HTTP_SERVER: Database = {
  name: 'HTTP',
  protocol: {
    name: 'http',
    ports: [80, 8080],
    hasCommonPort: true,
    portName: /^(https?|web|api)$/,
    users: [''],
    forwardsWrites: true,
  },
  peers: { stored: false },
};
