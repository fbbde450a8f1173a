// Reads a YAML body as kube-apiserver does: by the rules of YAML 1.1 (`yes` is true), only the
// first document, and converted to JSON values. The parse time is proportional to the size of the
// text, whatever it contains. This module is loaded when the first YAML body arrives.
import type { Json } from './object.ts';
import { decodeText } from './text-encoding.ts';
import { Composer } from './yaml/composer.ts';
import { YamlSyntaxError } from './yaml/cursor.ts';
import { encodingFault } from './yaml/encoding-fault.ts';

export { YamlSyntaxError } from './yaml/cursor.ts';

export interface ParsedYaml {
  readonly value: Json;
  /** A message for each duplicate key: `line 7: key "a" already set in map`. */
  readonly duplicates: readonly string[];
}

/** Characters that YAML does not allow, not even between quotes. */
const FORBIDDEN = /[^\t\n\r -~\x85\xa0-\ufefe\uff00-\ufffd]/;

/** The first document of a YAML text, or of its bytes. Throws YamlSyntaxError. */
export function parseYaml(source: string | Uint8Array, { refusesRest = false } = {}): ParsedYaml {
  const text = typeof source === 'string' ? source : decodeSource(source);
  const content = text.startsWith('\ufeff') ? text.slice(1) : text;
  if (FORBIDDEN.test(content))
    throw new YamlSyntaxError('yaml: control characters are not allowed');
  const composer = new Composer(content);
  const value = composer.document();
  if (refusesRest) composer.assertEnd();
  return { value, duplicates: composer.duplicates };
}

function decodeSource(bytes: Uint8Array): string {
  try {
    return decodeText(bytes);
  } catch {
    throw new YamlSyntaxError(`yaml: ${encodingFault(bytes)}`);
  }
}
