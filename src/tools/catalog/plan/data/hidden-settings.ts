// Tells how far the manifests show the settings with which a database runs. A conclusion from
// settings that may be incomplete is only a guess.
import type { VolumeMount } from '../../../../core/api/generated/types.ts';
import { imageFamilyOf } from '../families.ts';
import {
  settingsOf,
  sourcesOfVolume,
  withSecrets,
  type ContainerInVersion,
} from './container-settings.ts';
import { directoryTextsOf, valueOfOption } from './data-paths.ts';
import { commandLineOf } from './server-commands.ts';
import type { DatabaseContainer } from './servers.ts';
import { objectInNamespaceOf } from './workload.ts';

const SETTINGS_VARIABLE = /PGDATA|DIR|PATH|HOME|ARGS|FLAGS|OPT|CONF/i;
const SETTINGS_MOUNT = /^\/etc\/my|\/conf(ig)?(\.d)?\/?$/;

/** Whether a setting may come from a place that the known objects do not show. */
export function hasHiddenSettings(given: DatabaseContainer): boolean {
  const server = withSecrets(given);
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
  const { variables, hasAllVariables } = settingsOf(server);
  const isOfPod = (name: string) =>
    server.container.env?.some(
      ({ name: own, valueFrom }) =>
        own === name && (valueFrom?.fieldRef ?? valueFrom?.resourceFieldRef),
    );
  const hidden = variables.filter(({ name, value }) => value === undefined && !isOfPod(name));
  return hasAllVariables ? hidden.map(({ name }) => name) : undefined;
}

/** The command names the data directory with a variable or with a relative path. */
function hasUnreadOption(server: DatabaseContainer): boolean {
  const option = server.database.files?.option;
  if (!option) return false;
  const isNamed = new RegExp(String.raw`(?<![\w.-])(?:--)?(?:${option.source})(?![\w-])`);
  const texts = directoryTextsOf(server);
  return isNamed.test(commandLineOf(server)) && valueOfOption(option, texts) === undefined;
}

/** An init container may write the configuration into a volume, or its Secret may be unknown. */
function hasGeneratedConfig(server: DatabaseContainer): boolean {
  return (server.container.volumeMounts ?? []).some(
    (mount) => SETTINGS_MOUNT.test(mount.mountPath) && !hasKnownFiles(mount, server),
  );
}

/** Whether a mount has the keys of ConfigMaps and Secrets that are all known. */
export function hasKnownFiles({ name }: VolumeMount, running: ContainerInVersion): boolean {
  const { workload, application } = running;
  const volume = workload.pod.volumes?.find((candidate) => candidate.name === name);
  const sources = volume ? sourcesOfVolume(volume) : [];
  const isKnown = ({ kind, name: own }: (typeof sources)[number]) =>
    (kind === 'ConfigMap' || application.showsSecrets) &&
    objectInNamespaceOf(application, workload, [kind, own]);
  return sources.length > 0 && sources.every(isKnown);
}
