// Reads from the settings of Redis and its relatives whether they write their data to files.
import type { PersistenceOption } from '../database.ts';
import { imageFamilyOf } from '../families.ts';
import { commandAndConfigTextsOf, variablesOf } from './data-paths.ts';
import { hasHiddenSettings } from './hidden-settings.ts';
import { mountedFilesOf } from './named-config.ts';
import { commandLineOf, startsServerDirectly } from './server-commands.ts';
import { hasKnownImage, type DatabaseContainer } from './servers.ts';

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
  if (values) return values.every((value) => way.off.test(value));
  return way.isOffByDefault === true && hasDefaults(server, own);
}

/** Whether the server's newest writes are only in its memory, until it saves them or stops. */
export function keepsWritesInMemory(server: DatabaseContainer): boolean {
  const way = server.database.persistence?.ways.find(({ isContinuous }) => isContinuous);
  return way !== undefined && isTurnedOff(way, server);
}

/** Whether the server may have data without any file, which it then saves when it stops. */
export function savesOnStop(server: DatabaseContainer): boolean {
  const { savesOnStop: maySave, persistence } = server.database;
  const storesNothing = persistence?.ways.every((way) => isTurnedOff(way, server));
  return maySave === true && !storesNothing;
}

/**
 * The defaults are not assumed if the server may get settings that we cannot read, such as a config
 * file from a Secret or from the image.
 */
function hasDefaults(server: DatabaseContainer, texts: readonly string[]): boolean {
  const { container, database } = server;
  if (!hasKnownImage(server) || imageFamilyOf(container.image, database) !== 'official')
    return false;
  if (!startsServerDirectly(server) || hasHiddenSettings(server)) return false;
  const file = /[^\s'"]*\.conf\b/.exec(commandLineOf(server))?.[0];
  if (file === undefined) return true;
  return mountedFilesOf(server).has(file) && valuesIn(texts, inFile('include')).length === 0;
}

const inFile = (option: string) => String.raw`^[ \t]*${option}(?=[ \t])`;

/** For each text that has the pattern, the start of what follows its last occurrence. */
function valuesIn(texts: readonly string[], pattern: string): string[] {
  const setting = new RegExp(String.raw`${pattern}[ \t]*(?=(.{0,20}))`, 'gm');
  return texts.flatMap((text) => [...text.matchAll(setting)].at(-1)?.[1] ?? []);
}
