// authentik, whose upgrades must pass through each release.
import type { Database } from '../database.ts';

export const AUTHENTIK: Database = {
  name: 'authentik',
  repository: /^(go)?authentik\/server$/,
  application: 'with-database',
  versions: {
    digits: 2,
    opens: 'next',
    series: [
      ...[2024, 2025].flatMap((year) => [2, 4, 6, 8, 10, 12].map((month) => `${year}.${month}`)),
      '2026.2',
      '2026.5',
      '2026.8',
    ],
    advice: 'Upgrade to the last patch of each release in turn.',
  },
  peers: { stored: false },
};
