// The one answer to "does this container run that clustering program?".
import type { Container } from '../../../../core/api/generated/types.ts';
import { databaseOf } from '../catalog.ts';
import type { ClusteringProgram } from '../clustering-program.ts';
import { CLUSTERING_PROGRAMS } from '../clustering-programs.ts';
import { imageFamilyOf } from '../families.ts';
import { imageNameOf, isCompanionName } from '../image.ts';
import { readSettings, type ContainerSettings } from './container-settings.ts';
import { namedFilesOf, withoutComments } from './named-config.ts';
import { commandLineOf } from './server-commands.ts';

type Settings = Pick<ContainerSettings, 'variables' | 'files'>;

/** Any other file that a command names may be a script. */
const CONFIG_FILE = /\.(co?nf|cfg|ini|ya?ml|xml|toml|json)(\.\w+)?$/;
const PATH = String.raw`["']?([\w./-]{0,200}/)?`;
/** What starts the command that follows it, such as `sh -c`, `gosu postgres` or `python3 -m`. */
const WRAPPER = String.raw`\w+=\S*|${PATH}([\w-]{0,40}entrypoint[\w.]*|(ba|da|a)?sh|tini|dumb-init|env|nohup|python[\d.]*|(gosu|su-exec|su( -)?|\w+ -u) \S+)( +-[-\w]*){0,4}`;
const BEFORE_COMMAND = String.raw`(^|[;&|(]|\b(do|then|else|exec)\s)[ \t]*((${WRAPPER})\s+){0,6}${PATH}`;
const EXECUTABLES = new Map(
  CLUSTERING_PROGRAMS.map(({ name, executable }) => [
    name,
    executable && new RegExp(`${BEFORE_COMMAND}(${executable.source})(?=[\\s;"']|$)`, 'm'),
  ]),
);

const joinLines = (script: string) => withoutComments(script).replaceAll(/\\\r?\n/g, ' ');
const lineOf = (container: Container) => joinLines(commandLineOf({ container }));
const lastCommandOf = (script: string) =>
  script
    .trim()
    .split(/[;\n]|&&/)
    .at(-1);
const ownSettingsOf = (container: Container) =>
  readSettings(container, { volumes: undefined, entries: () => undefined });
const assignmentsOf = ({ variables }: Settings) =>
  variables.map(({ name, value = '' }) => `${name}=${value}`);

const starts = ({ name, executable, command }: ClusteringProgram, script: string) =>
  (executable?.test(script) && EXECUTABLES.get(name)?.test(script)) || command?.test(script);

/** With `settings`, the scripts that the command names and the mounted files count too. */
export function runsProgram(
  container: Container,
  program: ClusteringProgram,
  settings: Settings = ownSettingsOf(container),
): boolean {
  const { texts } = namedFilesOf(container, settings, [CONFIG_FILE]);
  // As in `sh -c "$SCRIPT"`.
  const run = settings.variables.filter(({ name }) => lineOf(container).includes(name));
  const scripts = [
    ...texts,
    ...run.flatMap(({ value = '' }) => (value.includes(' ') ? value : [])),
  ].map(joinLines);
  const variables = [ownSettingsOf(container), settings].flatMap(assignmentsOf);
  return (
    isNamed(container, program, { scripts, variables }) ||
    isConfigured(container, program, { scripts, settings }) ||
    listensAs(container, program, scripts)
  );
}

function isNamed(
  container: Container,
  program: ClusteringProgram,
  { scripts, variables }: Record<'scripts' | 'variables', readonly string[]>,
): boolean {
  return (
    (program.image?.test(container.image ?? '') && !isCompanionName(imageNameOf(container))) ||
    scripts.some((script) => starts(program, script)) ||
    variables.some((variable) => program.variable?.test(variable))
  );
}

/** Containers often share a ConfigMap, so a file counts only in one that would read it. */
function isConfigured(
  { name, image, volumeMounts = [] }: Container,
  { setting, database, watcher }: ClusteringProgram,
  { scripts, settings }: { readonly scripts: readonly string[]; readonly settings: Settings },
): boolean {
  if (!setting) return false;
  const readsFiles =
    (setting.readBy.test([name, image, ...scripts].join('\n')) &&
      !scripts.some((script) => watcher?.startsServer.test(script))) ||
    volumeMounts.some(({ mountPath }) => database.protocol?.dataPath?.test(mountPath));
  const files = readsFiles ? settings.files : [];
  const textsOf = (some: typeof files) => some.map(({ value = '' }) => withoutComments(value));
  const variables = assignmentsOf(settings);
  // A script may turn the program off for a temporary server, before it starts the real one.
  const lasting = [
    ...scripts.map(lastCommandOf),
    ...textsOf(files.filter(({ path }) => CONFIG_FILE.test(path))),
    ...variables,
  ];
  const all = [...scripts, ...textsOf(files), ...variables];
  return setting.sign.test(all.join('\n')) && !setting.off?.test(lasting.join('\n'));
}

/** The declared ports of a container that are those of the program. */
export const watcherPortsOf = ({ ports = [] }: Container, { watcher }: ClusteringProgram) =>
  ports.filter(
    ({ name = '', containerPort }) =>
      containerPort === watcher?.port || watcher?.portName.test(name),
  );

const hasOnlyPortsOf = (container: Container, program: ClusteringProgram) =>
  !!container.ports?.length && watcherPortsOf(container, program).length === container.ports.length;

/** A server may declare the port of its sidecar, so that counts only if its command is unknown. */
function listensAs(container: Container, program: ClusteringProgram, scripts: readonly string[]) {
  if (watcherPortsOf(container, program).length === 0) return false;
  if (isCompanionName(imageNameOf(container))) return false;
  const database = databaseOf(container);
  const showsServer =
    scripts.some((script) => program.watcher?.startsServer.test(script)) ||
    (!container.command && database && imageFamilyOf(container.image, database));
  return hasOnlyPortsOf(container, program) || !showsServer;
}

/** Whether a container runs a program such as Sentinel, and no server beside it. */
export function runsOnlyWatcher(container: Container): boolean {
  const line = lineOf(container);
  const evidence = { scripts: [line], variables: assignmentsOf(ownSettingsOf(container)) };
  return CLUSTERING_PROGRAMS.some(
    (program) =>
      program.watcher &&
      (hasOnlyPortsOf(container, program) ||
        (isNamed(container, program, evidence) && !program.watcher.startsServer.test(line))),
  );
}

/** The database that a container's command starts through a program such as Patroni. */
export const managedDatabaseOf = (container: Container) =>
  CLUSTERING_PROGRAMS.find((one) => one.managesServer && starts(one, lineOf(container)))?.database;
