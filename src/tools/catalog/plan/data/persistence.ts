// Reads from the settings of a server whether and when it writes its data to files.
import type { PersistenceOption } from '../database.ts';
import { imageFamilyOf } from '../families.ts';
import { settingsOf, withSecrets } from './container-settings.ts';
import { locateContainerPath } from './data-directories.ts';
import {
  commandAndConfigTextsOf,
  directoryTextsOf,
  settingsText,
  valueOfOption,
  variablesOf,
} from './data-paths.ts';
import { hasHiddenSettings } from './hidden-settings.ts';
import { namedConfigOf } from './named-config.ts';
import { commandLineOf, startsServerDirectly } from './server-commands.ts';
import { hasKnownImage, type DatabaseContainer } from './servers.ts';

/** False if the option is on, and also if the manifests cannot tell. */
export function isTurnedOff(way: PersistenceOption, given: DatabaseContainer): boolean {
  const server = withSecrets(given);
  const own = commandAndConfigTextsOf(server.container, server.workload, server.application);
  // We cannot tell which of several files is used, so all of them must turn the option off.
  const values = valuesOf(way, server, own);
  if (values) return values.every((value) => way.off.test(value));
  return way.isOffByDefault === true && hasDefaults(server, own);
}

/** An argument overrides a variable, and that the configuration files among `own`. */
function valuesOf(way: PersistenceOption, server: DatabaseContainer, own: readonly string[]) {
  const variables = variablesOf(server.container, server.workload, server.application);
  const texts = [...own, ...variables.values()];
  const ofArguments = valuesIn(texts, String.raw`(?<![\w-])--${way.option}["']?(?!\S)`);
  const ofVariables = [...variables].flatMap(([name, value]) =>
    way.variable?.test(name) ? value : [],
  );
  const ofFiles = valuesIn(own, inFile(way.option));
  return [ofArguments, ofVariables, ofFiles].find((found) => found.length > 0);
}

/**
 * Whether a running server has files even if it has no data, so that an empty PVC lacks them. If a
 * script starts it, that is only probable.
 */
export function mustHaveFiles(given: DatabaseContainer): 'certainly' | 'probably' | undefined {
  const server = withSecrets(given);
  const { alwaysWrites, noneIf } = server.database.files ?? {};
  if (alwaysWrites) {
    if (!hasKnownImage(server) || noneIf?.test(settingsText(server))) return undefined;
    return startsServerDirectly(server) ? 'certainly' : 'probably';
  }
  const way = server.database.persistence?.ways.find(({ isContinuous }) => isContinuous);
  if (!way) return undefined;
  const { texts, isComplete } = namedConfigOf(server);
  // Only Bitnami's start script is known to read the variable.
  const isBitnami = imageFamilyOf(server.container.image, server.database) === 'Bitnami';
  const values = valuesOf(isBitnami ? way : { option: way.option, off: way.off }, server, texts);
  if (!values?.every((value) => /^["']?yes\b/.test(value))) return undefined;
  // A script may give each member other options, and so may a setting that is not known.
  const isOneCommand = !/[;&|\n]/.test(commandLineOf(server).trim());
  const isPlain = isOneCommand && isComplete && !hasHiddenSettings(server);
  return isPlain && startsServerDirectly(server) ? 'certainly' : 'probably';
}

/** Whether the server's newest writes are only in its memory, until it saves them or stops. */
export function keepsWritesInMemory(server: DatabaseContainer): boolean {
  const way = server.database.persistence?.ways.find(({ isContinuous }) => isContinuous);
  return way !== undefined && isTurnedOff(way, server);
}

/** Whether the server may have data without any file, which it then saves when it stops. */
export function savesOnStop(server: DatabaseContainer): boolean {
  return server.database.savesOnStop === true && !storesNothing(server);
}

/** Whether the manifests turn off each way in which the server would write its data to files. */
export const storesNothing = (server: DatabaseContainer) =>
  server.database.persistence?.ways.every((way) => isTurnedOff(way, server)) === true;

/** Whether the manifests turn off the snapshots that the server would save now and then. */
export const neverSaves = (server: DatabaseContainer) =>
  server.database.persistence?.ways.some((way) => !way.isContinuous && isTurnedOff(way, server)) ===
  true;

/**
 * Whether a server that saves when it stops can be expected to save on a PVC. An image of unknown
 * origin has no known directory, so a PVC has to be at the `dir` that is given, or at `/data`.
 */
export function savesOnPvc(given: DatabaseContainer): boolean {
  const server = withSecrets(given);
  const { container, database } = server;
  if (hasKnownImage(server) && imageFamilyOf(container.image, database)) return true;
  const path = valueOfOption(/dir/, directoryTextsOf(server));
  const paths = path === undefined ? ['/data', container.workingDir ?? '/data'] : [path];
  return paths.every((own) => locateContainerPath(own, server).storage === 'pvc');
}

/**
 * The defaults are not assumed if the server may get settings that we cannot read, such as a config
 * file from the image.
 */
function hasDefaults(server: DatabaseContainer, texts: readonly string[]): boolean {
  const { container, database } = server;
  if (!hasKnownImage(server) || imageFamilyOf(container.image, database) !== 'official')
    return false;
  if (!startsServerDirectly(server) || hasHiddenSettings(server)) return false;
  const file = /[^\s'"]*\.conf\b/.exec(commandLineOf(server))?.[0];
  if (file === undefined) return true;
  const isKnown = settingsOf(server).files.some(({ path }) => path === file);
  return isKnown && valuesIn(texts, inFile('include')).length === 0;
}

const inFile = (option: string) => String.raw`^[ \t]*${option}(?=[ \t])`;

/** For each text that has the pattern, the start of what follows its last occurrence. */
function valuesIn(texts: readonly string[], pattern: string): string[] {
  const setting = new RegExp(String.raw`${pattern}[ \t]*(?=(.{0,20}))`, 'gm');
  return texts.flatMap((text) => [...text.matchAll(setting)].at(-1)?.[1] ?? []);
}
