// The versions that a lock file of Helm or helmfile gives to charts.
import satisfies from 'semver/functions/satisfies.js';
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { textAt } from '../fields.ts';

/** Helm also separates the parts of a range with commas, and has `!=`. */
export function isInRange(version: string, range: string): boolean {
  const excluded = /!= *v?([\w.+-]+)/g;
  if (version === range) return true;
  if ([...range.matchAll(excluded)].some(([, one]) => satisfies(version, one ?? ''))) return false;
  return satisfies(version, range.replaceAll(excluded, '').replaceAll(',', ' '), { loose: true });
}

/** The version of the first entry with this name that is in the range. */
export const lockedVersion = (entries: readonly JsonObject[], name: string, range = '*') =>
  entries
    .flatMap((object) => (object['name'] === name ? (textAt(object, 'version') ?? []) : []))
    .find((version) => isInRange(version, range));
