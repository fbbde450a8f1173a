// Finds the texts that no report may show, by their names and by their values, and hides them.
import type { Container, Secret } from '../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import {
  isJsonObject,
  isNumber,
  type Json,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSecretPath, mentionsSecret } from './secret-names.ts';

const HIDDEN = '***';
/**
 * The minimum length of a secret that is hidden. Hiding every "x" or "12" would make a report
 * unreadable, and would reveal the password.
 */
const LENGTH_MIN = 3;
/** A Secret's value of at least this length is hidden, whatever its key is called. */
const ALWAYS_HIDDEN_LENGTH = 16;
/** The maximum length of a secret. A report never shows a longer text in one piece. */
const LENGTH_MAX = 4096;
/**
 * The maximum length of a value that is searched for embedded passwords. Larger values are data or
 * programs.
 */
const SEARCHED_LENGTH_MAX = 16 * LENGTH_MAX;

const SWITCH = /^(true|false|null|)$/;
const LOGIN_IN_URL = /(?<=:\/\/[^/:@\s]{0,256}:)[^/@\s]+(?=@)/g;
/** `password=x` in a URL, a connection string or a command line. */
const ASSIGNMENT = /(?<![\w.-])([\w.-]{1,80})=["']?([^\s"'&;,]+)/g;
/** `password: x` and `requirepass x` in a configuration file. */
const DIRECTIVE = /(?:pass\w{0,80}|secret|token)["']?[ \t]*[:= ][ \t]*["']?([^\s"',;]{6,})/gi;

export const canBeHidden = (text: string) => text.length >= LENGTH_MIN && !SWITCH.test(text);

/** Replaces the secrets, and their base64 form. */
export function redact(text: string, secrets: Iterable<string>): string {
  return [...secrets]
    .toSorted((left, right) => right.length - left.length)
    .flatMap((secret) => [Buffer.from(secret).toString('base64'), secret])
    .reduce((rest, secret) => (secret === '' ? rest : rest.replaceAll(secret, HIDDEN)), text);
}

/** Hides what a text itself marks as secret, such as a password in a URL. */
export const redactLabelledSecrets = (text: string) =>
  text
    .replaceAll(LOGIN_IN_URL, HIDDEN)
    .replaceAll(ASSIGNMENT, (whole, name: string, value: string) =>
      isSecretAssignment(name, value) ? `${whole.slice(0, -value.length)}${HIDDEN}` : whole,
    );

/** Removes the user and the password from URLs. */
export const withoutLogin = (text: string) => text.replaceAll(/(?<=:\/\/)[^/@\s]+@/g, '');

/** A path or a variable only refers to a secret. */
const isSecretAssignment = (name: string, value: string) =>
  isSecretPath(name.split('.')) && !SWITCH.test(value) && !/^[/$]/.test(value);

function secretsInText(text: string): string[] {
  if (text.length > SEARCHED_LENGTH_MAX) return [];
  const assigned = [...text.matchAll(ASSIGNMENT)].flatMap(([, name = '', value = '']) =>
    isSecretAssignment(name, value) ? value : [],
  );
  return [...(text.match(LOGIN_IN_URL) ?? []), ...assigned];
}

/** The secrets among the values of a chart, by their names. */
export function secretsInValues(value: Json, path: readonly string[] = []): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => secretsInValues(item, path));
  if (isJsonObject(value)) {
    // An entry of a list of environment variables.
    const { name } = value;
    return Object.entries(value).flatMap(([key, member]) =>
      secretsInValues(member, [...path, key === 'value' && typeof name === 'string' ? name : key]),
    );
  }
  if (typeof value !== 'string' && !isNumber(value)) return [];
  const text = String(value).trim();
  return [...(isSecretPath(path) && !SWITCH.test(text) ? [text] : []), ...secretsInText(text)];
}

/** The secrets that are written into the variables and arguments of a container. */
export function secretsInContainer({ env = [], command = [], args = [] }: Container): string[] {
  const literal = env.filter(({ value = '' }) => !/^[/$]/.test(value));
  const inVariables = literal.flatMap(({ name, value = '' }) => secretsInValues(value, [name]));
  return [...inVariables, ...[...command, ...args].flatMap(secretsInText)].filter(canBeHidden);
}

/** The decoded values of a Secret, by key. It also takes a Secret that was not validated. */
function entriesOf({ data, stringData }: Secret): [key: string, text: string][] {
  const textsOf = (values: Json | undefined) =>
    Object.entries(isJsonObject(values) ? values : {}).flatMap(([key, text]) =>
      typeof text === 'string' || isNumber(text) ? [[key, String(text)] as [string, string]] : [],
    );
  return [
    ...textsOf(data).map(([key, text]): [string, string] => [
      key,
      Buffer.from(text, 'base64').toString(),
    ]),
    ...textsOf(stringData),
  ];
}

/** The values of Secrets that a report must not show. */
export function secretsInSecrets(secrets: readonly Secret[]): string[] {
  return secrets.flatMap(entriesOf).flatMap(([key, value]) => {
    const text = value.trim();
    const least = mentionsSecret(key) ? LENGTH_MIN : ALWAYS_HIDDEN_LENGTH;
    // A Secret may hold a whole configuration file or URL, of which a log shows only a part.
    const directives = text.length > SEARCHED_LENGTH_MAX ? [] : text.matchAll(DIRECTIVE);
    const parts = [...secretsInText(text), ...Array.from(directives, ([, word = '']) => word)];
    const whole = text.length >= least && text.length <= LENGTH_MAX ? [text] : [];
    return [...whole, ...parts].filter(canBeHidden);
  });
}

/**
 * The minimum length of a value that is matched as part of a Secret. A shorter text, such as a port
 * or a size, may occur in a configuration file by chance.
 */
const PART_LENGTH_MIN = 6;

/** Makes a test for whether a chart has put a value into one of its Secrets. */
export function isInSecretOf(objects: readonly KubernetesObject[]): (value: string) => boolean {
  const secrets = objects.filter((object): object is Secret => object.kind === 'Secret');
  const texts = secrets.flatMap(entriesOf).map(([, text]) => text.trim());
  const known = new Set([...texts, ...secretsInSecrets(secrets)]);
  return (value) => {
    if (SWITCH.test(value)) return false;
    // A template may have URL-encoded the value, or base64-encoded it a second time for a Secret.
    const forms = [
      value,
      encodeURIComponent(value.toWellFormed()),
      Buffer.from(value).toString('base64'),
    ];
    const isPart = (form: string) => texts.some((text) => text.includes(form));
    return forms.some(
      (form) => known.has(form) || (value.length >= PART_LENGTH_MIN && isPart(form)),
    );
  };
}

/**
 * Whether a changed field would reveal a secret: it is an environment variable with a secret's
 * name, or its text contains a password.
 */
export function showsSecret({ field, from, to }: FieldChange): boolean {
  const variable = /\.env\[([^\]]+)\]\.value$/.exec(field)?.[1];
  const values = [from ?? null, to ?? null];
  const text = jsonText(values);
  const isVariable = /\.env(\[[^\]]+\](\.value)?)?$/.test(field);
  return (
    redactLabelledSecrets(text) !== text ||
    (isVariable && secretsInValues(values, [variable ?? '']).length > 0)
  );
}
