// Finds the `--set` values that a lint report must redact: those that end up in a Secret,
// regardless of their key.
import { isInSecretOf } from '../../catalog/plan/hide-secrets.ts';
import type { Change } from '../plan/change.ts';
import { objectsOf } from '../plan/without-secrets.ts';
import { settingsIn } from './secret-texts.ts';

/** The values of these `--set` options that the chart has put into a Secret. */
export function settingsInSecrets(set: readonly string[], change: Change): string[] {
  const values = settingsIn(set).flatMap(({ texts }) => texts);
  return values.length === 0 ? [] : values.filter(isInSecretOf(objectsOf(change)));
}
