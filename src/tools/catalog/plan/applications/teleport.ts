// Teleport, whose Auth Service cannot skip a major version.
import type { Database } from '../database.ts';

export const TELEPORT: Database = {
  name: 'Teleport',
  image: /^teleport(-ent)?(-distroless)?$/,
  application: 'with-pvc',
  versions: {
    digits: 1,
    opens: 'next',
    advice: 'Upgrade one major version at a time, the Auth Service first.',
  },
  peers: { stored: false },
};
