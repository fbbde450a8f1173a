// Data records are the annotations, ConfigMaps and Secrets in which an operator notes whose data
// its volumes hold. The operator lists them in an annotation on its sets, so that an in-place
// restore can roll them back together with the data.
import type { Pod } from '../generated/types.ts';
import { isJsonObject, isTerminating, type Json, type KubernetesObject } from '../meta/object.ts';
import { RESTORING_ANNOTATION } from './restore-marks.ts';

const DATA_RECORDS = 'ordinal.dev/data-records';

/**
 * An annotation on a set that has data records. Each in-place restore changes its value before any
 * pod starts.
 */
export const LAST_RESTORE = 'ordinal.dev/last-restore';

export interface DataRecords {
  /** The keys of the PVC annotations that are data records. */
  readonly claimAnnotations?: readonly string[];
  /**
   * The ConfigMaps and Secrets that are data records, keyed by `KIND/NAME`. Each is restored from
   * its own copy in the backup. If there is none, it is restored from the first object in its list
   * that the backup has.
   */
  readonly objects?: Readonly<Record<string, readonly string[]>>;
}

/**
 * Returns the annotation that declares a set's data records. A restore then removes the members
 * that the backup lacks, so the operator must be able to scale from the backup's members to those
 * in its spec.
 */
export const dataRecordAnnotations = (records: DataRecords): Record<string, string> => ({
  [DATA_RECORDS]: JSON.stringify(records),
});

/**
 * Returns the data records that a set declares. Undefined if it declares none, or if the annotation
 * is malformed.
 */
export function dataRecordsOf({ metadata }: KubernetesObject): Required<DataRecords> | undefined {
  let parsed: Json;
  try {
    parsed = JSON.parse(metadata.annotations?.[DATA_RECORDS] ?? 'null') as Json;
  } catch {
    return undefined;
  }
  if (!isJsonObject(parsed)) return undefined;
  const { claimAnnotations = [], objects = {} } = parsed;
  const isList = (value: unknown) =>
    Array.isArray(value) && value.every((item) => typeof item === 'string');
  const isValid =
    isList(claimAnnotations) && isJsonObject(objects) && Object.values(objects).every(isList);
  return isValid ? ({ claimAnnotations, objects } as Required<DataRecords>) : undefined;
}

/**
 * Identifies the set's last in-place restore. When the value changes, the operator must discard
 * everything else that it remembers about the data.
 */
export const lastRestoreOf = (set: KubernetesObject | undefined) =>
  set?.metadata.annotations?.[LAST_RESTORE];

/**
 * True while a restore keeps all of these pods stopped. During that time, the data records may not
 * match the data.
 */
export const isStoppedByRestore = (pods: readonly Pod[]) =>
  pods.length > 0 &&
  pods.every(
    (pod) => isTerminating(pod) && pod.metadata.annotations?.[RESTORING_ANNOTATION] !== undefined,
  );
