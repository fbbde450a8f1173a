// Reads from the settings of Redis and its relatives whether they write their data to files.
import type { ConfigMap } from '../../../../core/api/generated/types.ts';
import type { PersistenceOption } from '../database.ts';
import { imageFamilyOf } from '../families.ts';
import type { DatabaseContainer } from './data-directories.ts';
import { commandAndConfigTextsOf, variablesOf } from './data-paths.ts';
import { commandLineOf, hasHiddenSettings, startsServerDirectly } from './hidden-settings.ts';
import { objectInNamespaceOf } from './workload.ts';

/** False if the option is on, and also if the manifests cannot tell. */
export function isTurnedOff(way: PersistenceOption, server: DatabaseContainer): boolean {
  const { container, workload, application } = server;
  const own = commandAndConfigTextsOf(container, workload, application);
  const variables = variablesOf(container, workload, application);
  const texts = [...own, ...variables.values()];
  // An argument overrides a variable, and that the config files. We cannot tell which of several
  // files is used, so all of them must turn the option off.
  const ofArguments = valuesIn(texts, String.raw`(?<![\w-])--${way.option}["']?(?!\S)`);
  const ofVariables = [...variables].flatMap(([name, value]) =>
    way.variable?.test(name) ? value : [],
  );
  const ofFiles = valuesIn(own, inFile(way.option));
  const values = [ofArguments, ofVariables, ofFiles].find((found) => found.length > 0);
  if (values) return values.every((one) => way.off.test(one));
  return way.isOffByDefault === true && hasDefaults(server, own);
}

/** Whether the server's newest writes are only in its memory, until it saves them or stops. */
export function keepsWritesInMemory(server: DatabaseContainer): boolean {
  const way = server.database.persistence?.ways.find(({ isContinuous }) => isContinuous);
  return way !== undefined && isTurnedOff(way, server);
}

/**
 * The defaults are not assumed if the server may get settings that we cannot read, such as a config
 * file from a Secret or from the image.
 */
function hasDefaults(server: DatabaseContainer, texts: readonly string[]): boolean {
  const { container, database } = server;
  if (imageFamilyOf(container.image, database) !== 'official') return false;
  if (!startsServerDirectly(server) || hasHiddenSettings(server)) return false;
  const file = /[^\s'"]*\.conf\b/.exec(commandLineOf(server))?.[0];
  if (file === undefined) return true;
  return mountedFiles(server).includes(file) && valuesIn(texts, inFile('include')).length === 0;
}

/** The paths at which the container sees the files of its known ConfigMaps. */
function mountedFiles({ container, workload, application }: DatabaseContainer): string[] {
  return (container.volumeMounts ?? []).flatMap(({ name, mountPath, subPath }) => {
    const source = workload.pod.volumes?.find((volume) => volume.name === name)?.configMap;
    const known =
      source && objectInNamespaceOf<ConfigMap>(application, workload, ['ConfigMap', source.name]);
    if (!known) return [];
    if (subPath) return mountPath;
    const files = source.items?.map(({ path }) => path) ?? Object.keys(known.data ?? {});
    return files.map((file) => `${mountPath.replace(/\/$/, '')}/${file}`);
  });
}

const inFile = (option: string) => String.raw`^[ \t]*${option}(?=[ \t])`;

/** For each text that has the pattern, the start of what follows its last occurrence. */
function valuesIn(texts: readonly string[], pattern: string): string[] {
  const setting = new RegExp(String.raw`${pattern}[ \t]*(?=(.{0,20}))`, 'gm');
  return texts.flatMap((text) => [...text.matchAll(setting)].at(-1)?.[1] ?? []);
}
