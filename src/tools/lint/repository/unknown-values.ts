// Values that are encrypted, or that only a cluster has. Each gets a placeholder, by which the
// rules recognize what depends on it.
import {
  isJsonObject,
  nameOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { UnknownValue, ValuesSource } from '../plan/repository/rendered-application.ts';
import { jsonValueAt, digestOf, jsonText, mappingAt, mapTexts, textAt } from './fields.ts';
import { computeOnce, type Workspace } from './workspace.ts';

const PLACEHOLDER = /unknown-[\da-f]{8}/g;

const namesOf = (workspace: Workspace) =>
  computeOnce(workspace, 'unknown', () => new Map<string, string>());

/** The placeholder is valid in names and labels, and is the same for the same `identity`. */
export function placeholderFor(name: string, identity: string, workspace: Workspace): string {
  const placeholder = `unknown-${digestOf(identity).slice(0, 8)}`;
  namesOf(workspace).set(placeholder, name);
  return placeholder;
}

export const hasPlaceholder = (text: string) => text.search(PLACEHOLDER) >= 0;

/**
 * Summarizes a source of values. The digest ignores placeholders, because re-encrypting a value
 * changes its placeholder but none of the readable values.
 */
export function valuesSourceOf(name: string, values: Json): ValuesSource {
  const text = jsonText(values);
  const known = digestOf(text.replaceAll(PLACEHOLDER, ''));
  return { name, known, placeholders: text.match(PLACEHOLDER) ?? [] };
}

export function unknownValuesIn(objects: readonly KubernetesObject[], workspace: Workspace) {
  if (namesOf(workspace).size === 0) return [];
  const secrets = objects
    .filter(({ kind }) => kind === 'Secret')
    .map((object) => [...dataOf(object)]);
  return [...new Set(jsonText([objects, secrets]).match(PLACEHOLDER))].flatMap(
    (placeholder): UnknownValue[] => {
      const name = namesOf(workspace).get(placeholder);
      return name === undefined ? [] : [{ name, placeholder }];
    },
  );
}

/** The keys of a ConfigMap or a Secret with their texts. */
export function dataOf(object: KubernetesObject): Map<string, string> {
  const entries = (field: string, encoding: BufferEncoding) =>
    Object.entries(mappingAt(object, field)).map(
      ([key, value]) => [key, Buffer.from(textAt(value) ?? '', encoding).toString()] as const,
    );
  return new Map([
    ...entries('data', object.kind === 'Secret' ? 'base64' : 'utf8'),
    ...entries('stringData', 'utf8'),
  ]);
}

export const isSopsEncrypted = (value: unknown) => isJsonObject(jsonValueAt(value, 'sops'));

/** Replaces what SOPS has encrypted. `where` names the file or the object. */
export function withoutCiphertext(value: JsonObject, where: string, workspace: Workspace) {
  const { sops: _, ...content } = value;
  const name = `an encrypted value in ${where}`;
  const replace = (text: string) =>
    text.startsWith('ENC[') ? placeholderFor(name, text, workspace) : text;
  return mapTexts(content, replace) as JsonObject;
}

export function withPlaceholdersForEncrypted(
  object: KubernetesObject,
  workspace: Workspace,
): KubernetesObject {
  if (!isSopsEncrypted(object)) return object;
  const where = `${object.kind.toLowerCase()}/${nameOf(object)}`;
  const plain = withoutCiphertext(object as unknown as JsonObject, where, workspace);
  const encode = (text: string, isName: boolean): Json =>
    !isName && hasPlaceholder(text) ? Buffer.from(text).toString('base64') : text;
  const data = object.kind === 'Secret' && 'data' in plain && mapTexts(plain['data'], encode);
  return { ...plain, ...(data && { data }) } as unknown as KubernetesObject;
}
