// Tells from the name of a variable, a key or a chart's value whether it holds a secret.

const PASSWORD = 'pass(words?|wd|phrase)?|pwd';
const TOKEN = 'tokens?|secrets?|cookie|keys?|salt|key.?base|credentials?';

const ENDINGS = [
  ['encryption-key', /encrypt\w*.?(key|secret|pass\w*)$|fernet|master.?key$|pepper$/i],
  ['password', new RegExp(`(${PASSWORD})$`, 'i')],
  ['token', new RegExp(`(${TOKEN})$`, 'i')],
] as const;

export type SecretKind = (typeof ENDINGS)[number][0];

/**
 * The kind of secret that a name's suffix indicates: `DB_PASSWORD` has one, but `PASSWORD_LENGTH`
 * does not.
 */
export const secretKindOf = (name: string): SecretKind | undefined =>
  ENDINGS.find(([, ending]) => ending.test(name))?.[0];

const PASSWORD_WORD = new RegExp(`(${PASSWORD})($|[-_.])`, 'i');

/**
 * Whether a name mentions a password anywhere, as in `password-admin` and `passwd.txt`. The keys of
 * Secrets often have such names.
 */
export const mentionsPassword = (name: string) => PASSWORD_WORD.test(name);

/**
 * Matches the names of credentials on which stored data does not depend: they belong to another
 * system or to a connection, or are only switches.
 */
export const UNRELATED_TO_DATA =
  /smtp|mail|ldap|proxy|s3|aws|oauth|oidc|csrf|xsrf|tls|ssl|cert|\.key$|(key|trust)store|htpasswd|empty|random|public/i;

/** Whether the name suggests a client's credential. */
export const mayBeLogin = (name: string) =>
  mentionsPassword(name) || /secret[-_]?(access[-_]?)?key$|(^|_)auth$|token$/i.test(name);

const ANY_WORD = new RegExp(`${PASSWORD}|${TOKEN}|auth`, 'i');

/**
 * Whether the name has any word that suggests a secret. This broadest test is for the keys of a
 * Secret.
 */
export const mentionsSecret = (name: string) => ANY_WORD.test(name);

/** Matches the names of values that only refer to a Secret, to one of its keys, or to a label. */
const REFERENCE = /existing|pullsecret|secretkeys|(password|topology|label|public)keys?$/;
/** Matches generic keys. Whether their value is secret depends on the parent key. */
const NEUTRAL = /^(value|data|plain|text|\d*)$/;
/**
 * Matches parent keys whose children are all secret, except for a child that holds the name of a
 * Secret.
 */
const HOLDER = /(passwords|tokens|secrets|secretenv)$/;

/**
 * Whether the value at this path is a secret. The path is that of a chart's value, such as
 * `auth.rootPassword`, or a single name.
 */
export function isSecretPath(path: readonly string[]): boolean {
  const names = path.map((name) => name.toLowerCase().replaceAll(/[^a-z\d]/g, ''));
  const [name = '', parent = ''] = names
    .filter((candidate) => !NEUTRAL.test(candidate))
    .toReversed();
  if (names.some((candidate) => REFERENCE.test(candidate))) return false;
  if (/^keys?$/.test(name)) return /encryption|tls|auth|license|api/.test(parent);
  if (secretKindOf(name) !== undefined || /(auth|pw)$/.test(name)) return true;
  return HOLDER.test(parent) && !name.endsWith('name');
}
