// Tells from a container's command whether it starts a database server or another program.
import type { Container } from '../../../../core/api/generated/types.ts';
import { CATALOG } from '../catalog.ts';
import type { Database } from '../database.ts';

interface Candidate {
  readonly container: Container;
  readonly database: Database;
}

export const commandLineOf = ({ container }: Pick<Candidate, 'container'>) =>
  [...(container.command ?? []), ...(container.args ?? [])].join(' ');

/** What stands before the server's name, such as `docker-entrypoint.sh` or `sh -c`. */
const LAUNCHER = /^(\S*(entrypoint\S*|sh|tini|dumb-init)(\s+-(-|e?x?c)(?=\s))*(\s+|$))*/;
const CLIENTS = [
  'sleep|tail|crond?|[\\w-]*exporter|[\\w-]+-(cli|client|backup)',
  ...CATALOG.flatMap(({ clients }) => clients?.source ?? []),
].join('|');
/** A client where a shell expects a command, so not as an argument such as a host name. */
const CLIENT = new RegExp(
  String.raw`(^|[;&|(]|\b(do|while|until|if|then|exec)\s)\s*(\w+=\S*\s+){0,4}([\w./-]{0,200}/)?(${CLIENTS})(?=[\s;]|$)`,
  'm',
);
/** A script may wait with a client before it hands over to something that starts the server. */
const HANDS_OVER = new RegExp(
  String.raw`entrypoint|\.sh\b|\bexec\s+(?!([\w./-]{0,200}/)?(${CLIENTS})(\s|$))`,
);

const namesServer = ({ command, protocol }: Database, line: string) =>
  (command ?? protocol?.command)?.test(line) === true;

/** True for a client, an exporter, a dump loop and a router. */
export function runsOtherProgram(candidate: Candidate): boolean {
  const { database } = candidate;
  const rest = commandLineOf(candidate).replace(LAUNCHER, '');
  if (database.otherRole?.test(rest)) return true;
  if (!CLIENT.test(rest)) return false;
  const isOneCommand = !/[;&|(\n]/.test(rest.trim());
  return isOneCommand || !(namesServer(database, rest) || HANDS_OVER.test(rest));
}

/** False for a script, whose arguments to the server are unknown. */
export function startsServerDirectly(candidate: Candidate): boolean {
  const line = commandLineOf(candidate);
  const rest = line.replace(LAUNCHER, '');
  if (namesServer(candidate.database, rest)) return true;
  if (/(?<!entrypoint)\.sh\b/.test(line)) return false;
  const usesEntrypoint = !candidate.container.command || line.includes('entrypoint');
  return usesEntrypoint && /^(-|\S*\.conf\b|$)/.test(rest);
}
