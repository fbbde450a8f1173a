// Decodes what Helm 3 and 4 store about one revision of a release, in a Secret or a ConfigMap.
import { gunzipSync } from 'node:zlib';

export interface HelmRecord {
  readonly manifest?: string;
  readonly hooks?: readonly { readonly manifest: string }[];
  /** The values that the user has given. */
  readonly config?: unknown;
  /** The templates are in base64. Subcharts are not stored. */
  readonly chart?: { readonly values?: unknown; readonly templates?: readonly { data: string }[] };
  /** `ssa` if Helm 4 has applied this revision on the server, as it then does with the next. */
  readonly apply_method?: string;
}

/** The size limit of a decompressed record. The compressed record has at most 1 MiB. */
const RECORD_BYTES_MAX = 64 * 2 ** 20;

/** `stored` is the object's `data.release`. Throws if it is not a record. */
export function decodeHelmRecord(stored: string, { isSecret }: { isSecret: boolean }): HelmRecord {
  const text = isSecret ? Buffer.from(stored, 'base64').toString() : stored;
  const json = gunzipSync(Buffer.from(text, 'base64'), { maxOutputLength: RECORD_BYTES_MAX });
  return JSON.parse(json.toString()) as HelmRecord;
}
