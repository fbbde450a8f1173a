// The record that a restore in place leaves on the pods that keep the application down, so that
// other commands can explain how to continue it. Earlier versions record only
// `FILLED_FROM_ANNOTATION`.
import type { Pod } from '../../../core/api/generated/types.ts';
import { validateDns1123Label, validateDns1123Subdomain } from '../../../core/api/meta/names.ts';

/**
 * The annotation that names the backup being restored. The volumes are incomplete until that backup
 * has been written to them.
 */
export const FILLED_FROM_ANNOTATION = 'ordinal.dev/filled-from';
/**
 * The annotation that marks volumes which may contain a directory of unpacked backup files beside
 * their data.
 */
export const UNPACKING_ANNOTATION = 'ordinal.dev/unpacking';
export const RESTORE_RECORD = 'ordinal.dev/restore-record';
/**
 * The PVC annotation that says where the data replaced by the last restore is stored. It is empty
 * if that data was not stored.
 */
export const REPLACED_DATA = 'ordinal.dev/replaced-data';

/** The arguments of `ordinal restore`. */
export interface RestoreRecord {
  /** The location, ending with the name of the backup. */
  readonly source: string;
  readonly set: string;
  readonly flags: readonly string[];
  /** For a refresh: the namespace of the original. `set` then names the copy. */
  readonly original?: string | undefined;
  /** The name of the original, if the copy has another. */
  readonly originalName?: string | undefined;
}

const NAMESPACE_TYPE = /^(ns|namespaces?)(\.|\/|$)/;

/** True for a word such as `namespace/shop`. */
export const namesNamespace = (word: string) => word.includes('/') && NAMESPACE_TYPE.test(word);

export function restoreArguments(record: RestoreRecord, namespace: string): string[] {
  const { source, set, flags, original, originalName } = record;
  if (original === undefined) return ['restore', source, set, '-n', namespace, ...flags];
  const places = ['-n', original, '--new-namespace', namespace];
  if (originalName === undefined) {
    const word = namesNamespace(set) ? `namespace/${original}` : set;
    return ['restore', source, word, ...places, ...flags];
  }
  const type = set.slice(0, set.indexOf('/') + 1);
  const name = ['--new-name', set.slice(type.length)];
  return ['restore', source, type + originalName, ...places, ...name, ...flags];
}

/** The replaced data in `source` is that of `namespace`, also after a refresh. */
export const undoArguments = (record: RestoreRecord, source: string, namespace: string) =>
  restoreArguments({ ...record, source, original: undefined }, namespace);

export const isValidBackupSource = (text: unknown): text is string =>
  typeof text === 'string' && /^[^-\p{Cc}]\P{Cc}*$/u.test(text);

const FLAG = /^--(in-place|suspend|ignore-placement|ordinal=\d+|identity=\P{Cc}+)$/u;

/**
 * Parses and validates the pod's restore record. Any tenant can write that annotation, so unknown
 * options are dropped, and a record that would write to another namespace is ignored.
 */
export function recordOf({ metadata }: Pod): RestoreRecord | undefined {
  try {
    const { source, set, flags, original, originalName } = JSON.parse(
      metadata.annotations?.[RESTORE_RECORD] ?? '',
    ) as RestoreRecord;
    const [, type = '', name] = set.match(/^(?:([a-z][a-z0-9.-]*)\/)?([a-z0-9][a-z0-9.-]*)$/) ?? [];
    const isElsewhere = NAMESPACE_TYPE.test(type) && name !== metadata.namespace;
    if (!isValidBackupSource(source) || !name || isElsewhere) return undefined;
    if (original !== undefined && validateDns1123Label(original).length > 0) return undefined;
    if (originalName !== undefined && validateDns1123Subdomain(originalName).length > 0)
      return undefined;
    const known = flags.filter((flag) => flag.match(FLAG));
    return {
      source,
      set,
      flags: known,
      ...(original && { original }),
      ...(originalName && { originalName }),
    };
  } catch {
    return undefined;
  }
}
