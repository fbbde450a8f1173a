// SonarQube, whose upgrades must pass through each long-term version.
import type { Database } from '../database.ts';

export const SONARQUBE: Database = {
  name: 'SonarQube',
  image: /^sonarqube$/,
  application: 'with-database',
  versions: {
    digits: 2,
    opens: 'next',
    series: ['6.7', '7.9', '8.9', '9.9', '2025.1', '2026.1'],
    // The Community Build has had version numbers of its own since 24.12.
    oldestOpened: { 25: '24.12' },
    advice: 'Upgrade to each long-term version in turn, and migrate the database each time.',
  },
  peers: { stored: false },
};
