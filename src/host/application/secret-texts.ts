// Finds the passwords, tokens and keys among the values of a chart, so that reports can hide them.
import { isJsonObject, isNumber, type Json } from '../../api/meta/object.ts';
import type { ApplicationSource } from './application-source.ts';
import { readUserFile, readYamlMapping } from './user-file.ts';
import { isUrl, valuesFile } from './values-files.ts';

/** Hiding every "x" or "12" would make a report unreadable, and would reveal the password. */
const SECRET_LENGTH_MIN = 3;

const SECRET_NAME =
  /(pass(words?|wd|phrase)?|pwd?|secrets?|tokens?|credentials?|cookie|salt|auth|(?<=.)keys?)$/;
/** These name a Secret, one of its keys, or a label. */
const REFERENCE_NAME = /existing|pullsecret|secretkeys|(password|topology|label|public)keys?$/;
/** These say nothing themselves, so the name above them counts. */
const NEUTRAL_NAME = /^(value|data|plain|text|\d*)$/;
const PASSWORD_IN_URL = /:\/\/[^/:@\s]*:([^/@\s]+)@/g;

/** Longest first, which is the order in which to replace them. */
export function secretTextsOf(source: ApplicationSource): string[] {
  if (source.kind !== 'chart') return [];
  const inFiles = source.values
    .filter((path) => !isUrl(path))
    .map(valuesFile)
    .flatMap((file) =>
      readUserFile(file)
        .split(/^---(?=\s|$)/m)
        .flatMap((document) => secretsIn(readYamlMapping(file, document), [])),
    );
  return [...new Set([...inFiles, ...secretsInSettings(source.set)])]
    .filter((text) => text.length >= SECRET_LENGTH_MIN && !/^(true|false|null)$/.test(text))
    .toSorted((left, right) => right.length - left.length);
}

/** Replaces the secrets, and their base64 form. */
export function redact(text: string, secrets: readonly string[]): string {
  return secrets
    .flatMap((secret) => [Buffer.from(secret).toString('base64'), secret])
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text);
}

export const hasSecretSetting = (set: readonly string[]) =>
  secretsInSettings(set).some((text) => !/^(true|false|null|)$/.test(text));

/** Removes the user and the password from URLs. */
export const withoutLogin = (text: string) => text.replaceAll(/(?<=:\/\/)[^/@\s]+@/g, '');

function secretsIn(value: Json, path: readonly string[]): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => secretsIn(item, path));
  if (isJsonObject(value)) {
    // An entry of a list of environment variables.
    const { name } = value;
    return Object.entries(value).flatMap(([key, member]) =>
      secretsIn(member, [...path, key === 'value' && typeof name === 'string' ? name : key]),
    );
  }
  if (typeof value !== 'string' && !isNumber(value)) return [];
  const text = String(value).trim();
  const inUrls = Array.from(text.matchAll(PASSWORD_IN_URL), ([, password = '']) => password);
  return isSecretPath(path) ? [text, ...inUrls] : inUrls;
}

function isSecretPath(path: readonly string[]): boolean {
  const names = path.map((name) => name.toLowerCase().replaceAll(/[^a-z\d]/g, ''));
  const [name = '', parent = ''] = names.filter((one) => !NEUTRAL_NAME.test(one)).toReversed();
  if (names.some((one) => REFERENCE_NAME.test(one))) return false;
  if (name === 'key') return /encryption|tls|auth|license|api/.test(parent);
  return SECRET_NAME.test(name) || /(passwords|tokens|secretenv)$/.test(parent);
}

/** Reads the syntax of `--set`: `a.b=1,c[0].d=2,e={3,4}`, where a backslash escapes. */
function secretsInSettings(set: readonly string[]): string[] {
  const settings = new Map(
    set.flatMap((text) =>
      Array.from(
        text.matchAll(/([^=,]+)=(\{[^}]*\}|(?:\\.|[^,\\])*)/gs),
        ([, key = '', value = '']) => [key, value] as const,
      ),
    ),
  );
  return [...settings].flatMap(([key, value]) => {
    const variable = key.endsWith('.value') ? settings.get(key.replace(/value$/, 'name')) : '';
    const path = [...key.split(/[.[\]]+/), variable ?? ''];
    const items = value.startsWith('{') ? value.slice(1, -1).split(',') : [value];
    // The escaped form appears where a command is repeated.
    return secretsIn([...items, ...items.map((item) => item.replaceAll(/\\(.)/gs, '$1'))], path);
  });
}
