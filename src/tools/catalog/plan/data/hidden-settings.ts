// Tells how far the manifests show the settings with which a database runs. A conclusion from
// settings that may be incomplete is only a guess.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { imageFamilyOf } from '../families.ts';
import { directoryTextsOf, valueOfOption, type ContainerInVersion } from './data-paths.ts';
import { commandLineOf } from './server-commands.ts';
import type { DatabaseContainer } from './servers.ts';
import { objectInNamespaceOf } from './workload.ts';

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
  const option = server.database.files?.option;
  if (!option) return false;
  const isNamed = new RegExp(String.raw`(?<![\w.-])(?:--)?(?:${option.source})(?![\w-])`);
  const texts = directoryTextsOf(server);
  return isNamed.test(commandLineOf(server)) && valueOfOption(option, texts) === undefined;
}

/** An init container may write the configuration into a volume. */
const hasGeneratedConfig = ({ container, workload }: DatabaseContainer) =>
  (container.volumeMounts ?? []).some(
    ({ name, mountPath }) =>
      SETTINGS_MOUNT.test(mountPath) &&
      !workload.pod.volumes?.find((volume) => volume.name === name)?.configMap,
  );
