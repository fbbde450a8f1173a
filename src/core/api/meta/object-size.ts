// The largest object that the API server accepts in a request.
import { REQUEST_BYTES_MAX } from '../cel/schema-types.ts';
import { formatBytes } from './byte-size.ts';
import { jsonText } from './exact-json.ts';
import type { KubernetesObject } from './object.ts';

/** A clause that says by how much the object is too large, if it is. */
export function sizeFault(object: KubernetesObject): string | undefined {
  const bytes = new TextEncoder().encode(jsonText(object)).length;
  if (bytes <= REQUEST_BYTES_MAX) return undefined;
  return `it has ${formatBytes(bytes)} as JSON, and the limit of a request is ${formatBytes(REQUEST_BYTES_MAX)}`;
}
