// Decides by their values which settings a report of findings hides, whatever the chart calls them.
import { isInSecretOf } from '../../catalog/plan/hide-secrets.ts';
import type { Change } from '../plan/change.ts';
import { objectsOf } from '../plan/without-secrets.ts';
import { settingsIn } from './secret-texts.ts';

/** The values of these `--set` options that the chart has put into a Secret. */
export function settingsInSecrets(set: readonly string[], change: Change): string[] {
  const values = settingsIn(set).flatMap(({ texts }) => texts);
  return values.length === 0 ? [] : values.filter(isInSecretOf(objectsOf(change)));
}
