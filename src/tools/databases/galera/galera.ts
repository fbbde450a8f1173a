// The steps for a Galera cluster of MariaDB or MySQL.
import { nameOf, titleOf } from '../../../core/api/meta/object.ts';
import { GALERA } from '../../catalog/plan/clustering/galera.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { namesOwnService } from '../copying.ts';
import type { DatabaseSteps } from '../steps.ts';
import { checkBootstrap } from './check-bootstrap.ts';

export const GALERA_STEPS: DatabaseSteps = {
  beforeRestore: checkBootstrap,
  // Even a single member joins whatever its settings name.
  tieToOriginal(set, { copy, stored }, { hasSeveral }) {
    if (hasSeveral || nameOf(set) === nameOf(copy)) return undefined;
    const { used, programs } = memberSettingsOf(set, stored);
    const namesItself = used.includes(`${nameOf(set)}-`) || namesOwnService(used, set);
    if (!namesItself || !programs.includes(GALERA)) return undefined;
    return `${titleOf(set)} runs Galera, and its settings have the name of the original's member`;
  },
};
