// GitLab, with its required upgrade stops.
import type { Database } from '../database.ts';

/** Since 17.5, the upgrade stops are at these minor versions. */
const regularStops = (major: number) => [2, 5, 8, 11].map((minor) => `${major}.${minor}`);

export const GITLAB: Database = {
  name: 'GitLab',
  image: /^gitlab(-(webservice|sidekiq))?-[ce]e$/,
  repository: /^sameersbn\/gitlab$/,
  application: 'with-database',
  versions: {
    digits: 2,
    opens: 'next',
    series: [
      ...'12.0 12.1 12.10 13.0 13.1 13.8 13.12 14.0 14.3 14.9 14.10 15.0 15.4 15.11'.split(' '),
      ...'16.3 16.7 16.11 17.3 17.5 17.8 17.11'.split(' '),
      ...[18, 19, 20].flatMap(regularStops),
    ],
    advice: 'Upgrade to each required stop in turn, and let its background migrations finish.',
  },
  peers: { stored: false },
};
