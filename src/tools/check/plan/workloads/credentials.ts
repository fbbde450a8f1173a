// Lists the logins and the TLS settings that a database may accept, the most likely first.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { PROTOCOLS } from '../../../catalog/plan/catalog.ts';
import { entriesOf } from '../../../catalog/plan/data/container-settings.ts';
import type { HttpWorkload } from '../../../catalog/plan/http-workload.ts';
import { mayBeLogin } from '../../../catalog/plan/secret-names.ts';
import type { CheckedApplication } from '../subject.ts';
import type { Login, Tls } from './agent-messages.ts';
import { nameWithoutRole } from './related-groups.ts';
import type { Server } from './servers.ts';
import { settingsInFile, settingsOf, type GivenCredentials, type Setting } from './settings.ts';

export interface Credentials {
  readonly logins: readonly (Login & { readonly source: string })[];
  /** `null` stands for a connection without TLS. */
  readonly transports: readonly (Tls | null)[];
  /** Where the most likely password comes from, in words. */
  readonly source: string;
  /** The requests, if the workload is one over HTTP. */
  readonly http?: HttpWorkload | undefined;
}

/**
 * The maximum number of logins to try. Each wrong login costs a round trip, and some servers delay
 * their answer.
 */
const LOGINS_MAX = 24;
const CERTIFICATES_MAX = 3;
export const NO_PASSWORD = 'no password';

const NOT_A_PASSWORD =
  /(key|trust)[-_.]?store|empty|random|hash|encryption|cookie|(file|path|dir)$/i;
const USER = /user(s|[-_]?name)?($|_superuser)|access[-_]?key([-_]?id)?$/i;
const ADMINISTRATOR = /root|admin|super|postgres[-_]postgres|^postgres-|requirepass|client/i;
const SERVICE_ACCOUNT = /repl|metric|export|monitor|sentinel|backup|inter[-_.]?broker|controller/i;
const DATABASE = /^((postgres(ql)?|mysql|mariadb|mongodb|pg)_?(extra_)?(db|databases?)|dbname)$/i;
const MONGODB_KEY = /(^|[-_.])key(file)?$/i;
const TLS_SWITCH = /(^|[-_.])(tls|ssl)([-_.]|$|mode)|cert[-_]?file$/i;

export function findCredentials(
  subject: CheckedApplication,
  servers: readonly [Server, ...Server[]],
  forAll: GivenCredentials,
): Credentials {
  const [{ entry, workload }] = servers;
  const { passwordSetting, needsPassword, http } = PROTOCOLS[workload];
  const isOwn = Object.values(entry?.credentials ?? {}).some(
    (credential) => credential !== undefined,
  );
  const given = entry && isOwn ? entry.credentials : forAll;
  const own = servers.flatMap(({ group, container }) => {
    const { containers, initContainers } = group.podSpec;
    const others = [...containers, ...(initContainers ?? [])].filter(
      (other) => other !== container,
    );
    return settingsOf(subject, group, [container, ...others]);
  });
  const nearby = nearbySecrets(subject, servers[0]);
  const settings = [...own, ...nearby];
  const explicit = givenPassword(subject, servers[0], given);
  const named = (needsPassword ? settings : own).filter(({ name }) => passwordSetting?.test(name));
  const guessed = needsPassword ? [] : [...passwordsIn(own), ...passwordsIn(nearby)];
  const passwords = explicit ? [explicit] : [...named, ...guessed];
  const context = { server: servers[0], settings, given };
  const logins = explicit ? loginsWith(passwords, context) : guessedLogins(passwords, context);
  return {
    logins: logins.flatMap((login) => withDatabases(login, context)),
    transports: transportsIn(own, nearby),
    source: (explicit ?? memberKey(context) ?? passwords[0])?.source ?? NO_PASSWORD,
    http: entry?.requests ?? http,
  };
}

/**
 * The logins that may replace an earlier one. They are for the same user if possible, because
 * another user's login would hide a wrong password.
 */
export function replacementLogins(
  earlier: SourcedLogin,
  { logins }: Credentials,
): readonly SourcedLogin[] {
  const ofUser = logins.filter(
    ({ user, database, password }) =>
      user === earlier.user && database === earlier.database && password !== undefined,
  );
  const ofSource = ofUser.filter(({ source }) => source === earlier.source);
  if (earlier.password === undefined || ofUser.length === 0) return logins;
  return ofSource.length > 0 ? ofSource : ofUser;
}

/**
 * Returns the settings in Secrets that are named after the database. Operators keep passwords in
 * such Secrets without mounting them.
 */
function nearbySecrets(subject: CheckedApplication, { group }: Server): Setting[] {
  const name = new RegExp(`(^|[-.])${nameWithoutRole(group.name)}($|[-.])`);
  return subject.objects
    .filter((object) => object.kind === 'Secret' && namespaceOf(object) === group.namespace)
    .filter((object) => name.test(nameOf(object)) && !nameOf(object).startsWith('sh.helm.'))
    .flatMap(entriesOf)
    .flatMap((entry) => [entry, ...settingsInFile(entry)]);
}

function givenPassword(subject: CheckedApplication, { group }: Server, given: GivenCredentials) {
  if (given.password !== undefined)
    return { name: '', value: given.password, source: '--password' };
  if (given.passwordSecret === undefined) return undefined;
  const [secret, key = ''] = given.passwordSecret.split('/');
  const named = subject.objects.filter(
    (candidate) => candidate.kind === 'Secret' && nameOf(candidate) === secret,
  );
  const object = named.find((candidate) => namespaceOf(candidate) === group.namespace) ?? named[0];
  const entry = object && entriesOf(object).find(({ name }) => name === key);
  return entry ?? { name: key, value: undefined, source: `key ${key} of Secret ${secret}` };
}

function passwordsIn(settings: readonly Setting[]): Setting[] {
  const rank = ({ name }: Setting) => {
    if (SERVICE_ACCOUNT.test(name)) return 3;
    if (!mayBeLogin(name)) return 2;
    return ADMINISTRATOR.test(name) ? 0 : 1;
  };
  const isPassword = ({ name, value, secret }: Setting) => {
    if (NOT_A_PASSWORD.test(name) || value === '' || value?.trim().includes('\n')) return false;
    if (secret !== undefined) return mayBeLogin(name) || !(USER.test(name) || DATABASE.test(name));
    // A value that looks like a variable, a template, a path, an option or a switch is not the
    // password itself.
    return (
      mayBeLogin(name) && !/^([$`/<{%]|--[a-z-]+( |$)|(yes|no|true|false)$)/i.test(value ?? '')
    );
  };
  return settings.filter(isPassword).sort((left, right) => rank(left) - rank(right));
}

interface Context {
  readonly server: Server;
  readonly settings: readonly Setting[];
  readonly given: GivenCredentials;
}

type SourcedLogin = Credentials['logins'][number];

/**
 * Returns the key with which the members of a MongoDB replica set authenticate to each other. It is
 * used as a login if no root user is known.
 */
function memberKey({ server, settings }: Context): Setting | undefined {
  const hasRoot = settings.some(({ name }) => mayBeLogin(name) && /root/i.test(name));
  if (server.workload !== 'mongodb' || hasRoot) return undefined;
  return settings.find(
    ({ name, value, secret }) => secret && MONGODB_KEY.test(name) && !value?.includes('-----'),
  );
}

function guessedLogins(passwords: readonly Setting[], context: Context): SourcedLogin[] {
  const { defaultLogin } = PROTOCOLS[context.server.workload];
  const key = context.given.user === undefined ? memberKey(context) : undefined;
  const password = key?.value?.replaceAll(/\s/g, '');
  const users = [context.given.user ?? defaultLogin?.user ?? ''];
  if (context.server.workload === 'postgres') users.push(...usersIn(context.settings));
  return [
    ...(key && password ? [{ user: '__system', password, source: key.source }] : []),
    ...loginsWith(passwords, context),
    ...(defaultLogin?.password ? [{ ...defaultLogin, source: 'the default password' }] : []),
    ...[...new Set(users)].map((user) => ({ user, source: NO_PASSWORD })),
  ];
}

function usersIn(settings: readonly Setting[]): string[] {
  return settings
    .filter(({ name }) => USER.test(name) && !mayBeLogin(name))
    .flatMap(({ value }) => value?.trim().split(',')[0] ?? [])
    .filter((user) => /^\w[\w.@-]*$/.test(user));
}

/**
 * Strips the words for credentials from a name, so that `MYSQL_PASSWORD` and `MYSQL_USER` both give
 * `mysql`.
 */
const topicOf = (name: string) =>
  name
    .toLowerCase()
    .replaceAll(/pass(words?|wd)?|user(s|[-_]?name)?|secret|access|key|id$|[-_.]/g, '');

function loginsWith(passwords: readonly Setting[], { server, settings, given }: Context) {
  const usual = PROTOCOLS[server.workload].users;
  const likelyUsers = ({ name, secret }: Setting) => {
    const siblings = settings.filter((setting) => topicOf(setting.name) === topicOf(name));
    const inSameSecret = siblings.filter((setting) => setting.secret === secret);
    return [...usersIn([...inSameSecret, ...siblings]).slice(0, 1), ...usual];
  };
  const otherUsers = ({ name }: Setting) => [
    ...(/^([a-z]\w*)[-_]password$/.exec(name)?.slice(1) ?? []),
    ...usersIn(settings),
    ...(mayBeLogin(name) || name === '' ? [] : [name]),
  ];
  const { user } = given;
  const rounds = user === undefined ? [likelyUsers, otherUsers] : [() => [user]];
  const logins = rounds.flatMap((usersOf) =>
    passwords.flatMap((setting) =>
      spellingsOf(setting).flatMap((password) =>
        usersOf(setting).map((one) => ({ user: one, password, source: setting.source })),
      ),
    ),
  );
  const isFirst = (login: SourcedLogin, index: number) =>
    logins.findIndex((other) => other.user === login.user && other.password === login.password) ===
    index;
  return logins.filter(isFirst).slice(0, LOGINS_MAX);
}

/**
 * The forms in which a server may have read a password: trimmed, because a shell drops a file's
 * final line break, unchanged, or as the first item of a comma-separated list.
 */
function spellingsOf({ name, value }: Setting): string[] {
  if (value === undefined) return [];
  return [value.trim(), value, ...(/passwords$/i.test(name) ? value.split(',').slice(0, 1) : [])];
}

function withDatabases(login: SourcedLogin, { server, settings }: Context): SourcedLogin[] {
  const named = settings.find(
    ({ name, value }) => DATABASE.test(name) && /^[\w,-]+$/.test(value ?? ''),
  );
  const own = named?.value?.split(',')[0];
  const databases: Partial<Record<Server['workload'], (string | undefined)[]>> = {
    postgres: own ? [own, 'postgres'] : ['postgres', login.user],
    mysql: [own],
    mongodb: login.user === '__system' ? ['local'] : ['admin', own],
  };
  const names = [...new Set(databases[server.workload])].filter((name) => name !== undefined);
  return names.length === 0 ? [login] : names.map((database) => ({ ...login, database }));
}

function transportsIn(own: readonly Setting[], nearby: readonly Setting[]): (Tls | null)[] {
  const all = [...own, ...nearby];
  const keys = all.filter(({ value }) => /-----BEGIN [A-Z ]*PRIVATE KEY/.test(value ?? ''));
  const baseOf = ({ name }: Setting) => name.replace(/([-_.](key|crt|cert|pem))+$/, '');
  const isForClients = ({ source }: Setting) => Number(/client|admin/.test(source));
  const pairs = keys
    .filter((key) => baseOf(key) !== 'ca')
    .sort((left, right) => isForClients(right) - isForClients(left))
    .flatMap((key) => {
      const certificates = all.filter(
        ({ secret, value }) => secret === key.secret && value?.includes('-----BEGIN CERTIFICATE'),
      );
      const cert =
        certificates.find((setting) => baseOf(setting) === baseOf(key)) ??
        certificates.find((setting) => baseOf(setting) !== 'ca');
      return cert?.value && key.value ? [{ cert: cert.value, key: key.value }] : [];
    });
  const distinct = [...new Map(pairs.map((pair) => [pair.cert, pair])).values()];
  const secure = [...distinct.slice(0, CERTIFICATES_MAX), {}];
  const isOn = ({ name, value = '' }: Setting) =>
    TLS_SWITCH.test(name) && /^(yes|true|on|require\w*|[1-9]\d*|\/.*)$/i.test(value);
  const expectsTls = own.some(isOn) || own.some((setting) => keys.includes(setting));
  return expectsTls ? [...secure, null] : [null, ...secure];
}
