// Reads and edits the texts from which the programs of an application may take an address. Pure.
import { isUtf8 } from 'node:buffer';
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { ConfigMap, Secret } from '../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isHelmRecord } from '../../objects/helm-release.ts';

export type EditLine = (line: string) => string;

/**
 * A pattern for what may touch the start of a host name without being a part of it: an escape of
 * JSON or of a URL, or a short option such as `-h`. Use it with the flag `i`.
 */
export const BEFORE_NAME = String.raw`\\[nrt]|\\/\\/|%2f%2f|%(?!2f)[0-9a-f]{2}|(?<![^\s"'])-[a-z]`;

/** The other fields of a spec name objects, files or labels, or hosts that the node looks up. */
const FIELDS = new Set('command args value host annotations searches externalName'.split(' '));
/** Its keys have to match the names of the images, which stay. */
const PULL_SECRET = /^kubernetes\.io\/docker/;

export function withEditedLines<T extends KubernetesObject>(object: T, edit: EditLine): T {
  const editText = (text: string) => text.split('\n').map(edit).join('\n');
  const kind = groupKindOf(object);
  const { data, type = '' } = object as Secret;
  if (kind === '/ConfigMap' && data)
    return { ...object, data: mapTexts(data, editText) } satisfies ConfigMap;
  if (kind === '/Secret' && data && !isHelmRecord(object) && !PULL_SECRET.test(type))
    return { ...object, data: mapTexts(data, (text) => editEncoded(text, editText)) };
  const { spec } = object as { spec?: unknown };
  if (!spec || (kind !== '/Service' && !podTemplateOf(object))) return object;
  return { ...object, spec: mapTexts(spec, editText, FIELDS) };
}

export function linesOf(object: KubernetesObject): string[] {
  const lines: string[] = [];
  withEditedLines(object, (line) => (lines.push(line), line));
  return lines;
}

/** Another length would damage a binary value, such as a keystore. */
function editEncoded(encoded: string, edit: EditLine): string {
  const bytes = Buffer.from(encoded, 'base64');
  const text = bytes.toString();
  if (!isUtf8(bytes) || /[^\P{Cc}\t\n\r]/u.test(text)) return encoded;
  const edited = edit(text);
  return edited === text ? encoded : Buffer.from(edited).toString('base64');
}

/** With `fields`, it edits only what is in or below a field of such a name. */
function mapTexts<T>(value: T, edit: EditLine, fields?: ReadonlySet<string>): T {
  if (typeof value === 'string') return (fields ? value : edit(value)) as T;
  if (Array.isArray(value)) return value.map((item: unknown) => mapTexts(item, edit, fields)) as T;
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [
    key,
    mapTexts(item, edit, fields?.has(key) ? undefined : fields),
  ]);
  return Object.fromEntries(entries) as T;
}
