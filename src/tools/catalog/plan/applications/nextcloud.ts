// Nextcloud, which compares its version with that on its volume when it starts.
import type { Database } from '../database.ts';

export const NEXTCLOUD: Database = {
  name: 'Nextcloud',
  image: /^nextcloud$/,
  application: 'with-pvc',
  versions: {
    digits: 1,
    opens: 'next',
    refusesLater: 3,
    latest: '32',
    advice: 'Upgrade one major version at a time, and let each finish its migrations.',
  },
  logSigns: [
    {
      sign: /Can't start Nextcloud because|Updates between multiple major versions/,
      cause: 'version',
    },
  ],
  peers: { stored: false },
};
