// Tells how far the manifests show the settings with which a database runs. A conclusion from
// settings that may be incomplete is only a guess.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { imageFamilyOf } from '../families.ts';
import type { DatabaseContainer } from './data-directories.ts';
import { commandAndConfigTextsOf, valueOfOption, type ContainerInVersion } from './data-paths.ts';
import { objectInNamespaceOf } from './workload.ts';

export const commandLineOf = ({ container: { command = [], args = [] } }: ContainerInVersion) =>
  [...command, ...args].join(' ');

/** Programs in the images of databases that store no data. */
const STORES_NOTHING = /^(\S*\/)?(sleep|tail)\s|\bmongos\b|(-|--|\/)sentinel\b(?!\.sh)/;
/** What stands before the server's name, such as `docker-entrypoint.sh` or `sh -c`. */
const LAUNCHER = /^(\S*(entrypoint\S*|sh|tini|dumb-init)(\s+-(-|e?x?c)(?=\s))*(\s+|$))*/;

export const runsOtherProgram = (server: DatabaseContainer) =>
  STORES_NOTHING.test(commandLineOf(server).replace(LAUNCHER, ''));

/** False for a script, whose arguments to the server are unknown, and for any other program. */
export function startsServerDirectly(server: DatabaseContainer): boolean {
  const line = commandLineOf(server);
  const rest = line.replace(LAUNCHER, '');
  if (server.database.protocol?.command?.test(rest)) return !runsOtherProgram(server);
  const usesEntrypoint = !server.container.command || line.includes('entrypoint');
  return usesEntrypoint && /^(-|\S*\.conf\b|$)/.test(rest) && !runsOtherProgram(server);
}

const SETTINGS_VARIABLE = /PGDATA|DIR|PATH|HOME|ARGS|FLAGS|OPT|CONF/i;
const SETTINGS_MOUNT = /^\/etc\/my|\/conf(ig)?(\.d)?\/?$/;

/** Whether a setting may come from a place that the known objects do not show. */
export function hasHiddenSettings(server: DatabaseContainer): boolean {
  const { container, database } = server;
  const readsVariables =
    database.files?.variable !== undefined ||
    imageFamilyOf(container.image, database) !== 'official' ||
    commandLineOf(server).includes('$');
  const hidden = readsVariables ? hiddenVariablesOf(server) : [];
  return (
    hidden === undefined ||
    hidden.some((name) => SETTINGS_VARIABLE.test(name)) ||
    hasUnreadOption(server) ||
    hasGeneratedConfig(server)
  );
}

/** The variables whose values are not read. Undefined if even their names are unknown. */
export function hiddenVariablesOf(server: ContainerInVersion): string[] | undefined {
  const { container, workload, application } = server;
  const find = (kind: string, name: string | undefined) =>
    objectInNamespaceOf<Secret>(application, workload, [kind, name]);
  const names = (container.env ?? [])
    .filter(({ valueFrom: { secretKeyRef, configMapKeyRef } = {} }) =>
      configMapKeyRef ? !find('ConfigMap', configMapKeyRef.name) : secretKeyRef,
    )
    .map(({ name }) => name);
  for (const { prefix = '', secretRef, configMapRef } of container.envFrom ?? []) {
    const source = secretRef
      ? find('Secret', secretRef.name)
      : find('ConfigMap', configMapRef?.name);
    if (!source) return undefined;
    const keys = secretRef ? Object.keys({ ...source.data, ...source.stringData }) : [];
    names.push(...keys.map((key) => prefix + key));
  }
  return names;
}

/** The command names the data directory with a variable or with a relative path. */
function hasUnreadOption(server: DatabaseContainer): boolean {
  const { container, workload, application, database } = server;
  const option = database.files?.option;
  if (!option) return false;
  const isNamed = new RegExp(String.raw`(?<![\w.-])(?:--)?(?:${option.source})(?![\w-])`);
  const texts = commandAndConfigTextsOf(container, workload, application);
  return isNamed.test(commandLineOf(server)) && valueOfOption(option, texts) === undefined;
}

/** An init container may write the configuration into a volume. */
const hasGeneratedConfig = ({ container, workload }: DatabaseContainer) =>
  (container.volumeMounts ?? []).some(
    ({ name, mountPath }) =>
      SETTINGS_MOUNT.test(mountPath) &&
      !workload.pod.volumes?.find((volume) => volume.name === name)?.configMap,
  );
