// Tells from the settings of a CronJob to which database servers it connects.

export interface ServerName {
  readonly namespace: string;
  readonly name: string;
}

/** A word that may be a host, and its namespace. */
const WORD = /([a-z0-9][a-z0-9-]*)(?:\.([a-z0-9-]+))?/g;
/** A host name after an option, in a variable, or in the URL of a database. The text is JSON. */
const HOST = new RegExp(
  String.raw`(?:[ "]-h|--host|(?:host|HOST)(?:NAME)?(?:=|","value":)|(?:postgres|postgresql|mysql|mongodb)://(?:[^@\s"]{1,200}@)?)[ =,"'\\]{0,5}${WORD.source}`,
  'g',
);
/**
 * The suffixes that charts and operators add to a database's name to name its Services, Secrets and
 * pods.
 */
const USUAL_ENDING =
  /^(-(rw|ro|r|any|primary|secondary|master|leader|active|repl|replicas?|read|write|headless|hl|ha|svc|service|client|internal|lb|pooler|pgbouncer|haproxy|proxysql|pxc|mongos|rs\d|postgres(ql)?|mysql|mariadb|mongo(db)?|app|superuser|secrets?|credentials|\d+))*$/;

/**
 * Returns the servers that `text`, the settings of a CronJob in the namespace `own`, refers to.
 * Undefined if it mentions none of them. Empty if its host only starts with a server's name, as
 * `db-two` starts with `db`.
 */
export function namedServers(
  text: string,
  own: string,
  servers: readonly ServerName[],
): ServerName[] | undefined {
  const inReach = servers.filter(
    ({ namespace }) => namespace === own || text.includes(`.${namespace}`),
  );
  const mentionsBy = (pattern: RegExp) =>
    [...text.matchAll(pattern)].flatMap(([, word = '', namespace]) => {
      const matches = inReach.filter(
        (server) =>
          [own, namespace].includes(server.namespace) && `${word}-`.startsWith(`${server.name}-`),
      );
      const longest = Math.max(...matches.map(({ name }) => name.length));
      return matches
        .filter(({ name }) => name.length === longest)
        .map((server) => ({ server, isClear: USUAL_ENDING.test(word.slice(longest)) }));
    });
  const hosts = mentionsBy(HOST);
  const mentions = hosts.length > 0 ? hosts : mentionsBy(WORD);
  if (mentions.length === 0) return undefined;
  const clear = mentions.filter(({ isClear }) => isClear);
  // A name with an unusual suffix, such as db-backup, counts as naming the server only if there is
  // no clearer match.
  return (hosts.length > 0 || clear.length > 0 ? clear : mentions).map(({ server }) => server);
}
