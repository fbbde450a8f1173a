// Names of members: in YAML any value may be a key, in JSON only a text.
import { jsonText } from '../exact-json.ts';
import { isJsonObject, type Json } from '../object.ts';
import { YamlSyntaxError } from './cursor.ts';

/** The text of a key; `value` is what it leads to. Throws YamlSyntaxError for one without. */
export function keyName(key: Json, value: Json): string {
  if (typeof key !== 'object') return String(key);
  if (key !== null) throw new YamlSyntaxError(`yaml: invalid map key: ${goLiteral(key)}`);
  const words = `key: <nil>, value: ${goLiteral(value)}`;
  throw new YamlSyntaxError(`unsupported map key of type: %!s(<nil>), ${words}`);
}

/** A value as Go's programmers write it, which is how the reference shows it. */
function goLiteral(value: Json): string {
  if (Array.isArray(value)) return `[]interface {}{${value.map(goLiteral).join(', ')}}`;
  if (!isJsonObject(value)) return value === null ? 'interface {}(nil)' : jsonText(value);
  const members = Object.entries(value).map(([key, member]) => `"${key}":${goLiteral(member)}`);
  return `map[interface {}]interface {}{${members.join(', ')}}`;
}
