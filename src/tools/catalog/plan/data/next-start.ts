// What a manifest shows about the stop and the next start of a database's container.
import { defaultPullPolicy } from '../../../../core/api/core/pod/image-reference.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { imageFamilyOf } from '../families.ts';
import { parseImage } from '../image.ts';
import { floatingTagOf } from '../versions.ts';
import { settingsOf } from './container-settings.ts';
import { hasPvc } from './data-directories.ts';
import { settingsText } from './data-paths.ts';
import { hasHiddenSettings } from './hidden-settings.ts';
import { namedConfigOf } from './named-config.ts';
import { keepsWritesInMemory, neverSaves } from './persistence.ts';
import { commandLineOf } from './server-commands.ts';
import { hasKnownImage, serversIn, type DatabaseContainer } from './servers.ts';
import { podWorkloadOf } from './workload.ts';

/** Whether each start may pull another major version, which need not open the files on the PVC. */
export function followsReleases(server: DatabaseContainer): boolean {
  const { image = '', imagePullPolicy = defaultPullPolicy(image) } = server.container;
  const { versions } = server.database;
  return (
    versions !== undefined &&
    versions.opens !== 'any' &&
    hasKnownImage(server) &&
    hasPvc(server) &&
    imagePullPolicy === 'Always' &&
    !parseImage(image).hasDigest &&
    floatingTagOf(image, versions) !== undefined
  );
}

/** Whether the server depends on the save with which it stops, and visibly never gets SIGTERM. */
export const losesKeysOnStop = (server: DatabaseContainer) =>
  hasPvc(server) && savesOnlySnapshots(server) && missesSignal(server);

/** What has to precede the advice to delete these running pods. Empty if nothing has to. */
export function saveFirstText(pods: readonly Pod[]): string {
  const names = pods
    .filter((pod) => serversIn(podWorkloadOf(pod), { objects: new Map() }).some(losesKeysOnStop))
    .map(nameOf);
  if (names.length === 0) return '';
  return `first stop the clients of ${names.join(', ')} and run SAVE there, because its server gets no SIGTERM and would lose its newest keys; then `;
}

function savesOnlySnapshots(server: DatabaseContainer): boolean {
  const way = server.database.persistence?.ways.find(({ isContinuous }) => isContinuous);
  if (!way || neverSaves(server)) return false;
  if (keepsWritesInMemory(server)) return true;
  // Behind a script, the default holds if all settings are known and none names the option.
  const family = imageFamilyOf(server.container.image, server.database);
  const isKnown = namedConfigOf(server).isComplete && !hasHiddenSettings(server);
  return family !== 'Bitnami' && isKnown && !settingsText(server).includes(way.option);
}

const SHELL = /^(\S*\/)?(ba|da|a)?sh$/;

/** A shell does not pass SIGTERM on to a command that it has started without `exec`. */
export function missesSignal(server: DatabaseContainer): boolean {
  const { container, database } = server;
  const { command = [], args = [], image, lifecycle } = container;
  const [program = '', ...rest] = [...command, ...args];
  // A preStop hook may stop the server itself.
  if (lifecycle?.preStop?.exec) return false;
  if (program === '') return database.startsWithoutExec?.test(parseImage(image).name) === true;
  const file = settingsOf(server).files.find(({ path }) => [program, ...rest].includes(path));
  const isScript = file?.path === program || (SHELL.test(program) && file !== undefined);
  const flag = SHELL.test(program) ? rest.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word)) : -1;
  const script = isScript ? file.value : flag >= 0 ? rest[flag + 1] : undefined;
  const name = database.protocol?.command;
  if (!script || !name || /\btrap\b/.test(script + commandLineOf(server))) return false;
  const commands = script
    .replaceAll(/\\\n|^[ \t]*#.*|\d?>&\d/gm, ' ')
    .split(/\n|;|&&?|\|\|?/)
    .map((one) => one.trim().replace(/^((then|else|do)\s+|\w+=\S*\s+)*/, ''))
    .filter((one) => !/^(fi|done|esac|)$/.test(one));
  const starts = commands.filter((one) => name.test(one.split(/\s/, 1)[0]!));
  if (starts.length === 0 || commands.some((one) => one.startsWith('exec ') && name.test(one)))
    return false;
  // Bash and BusyBox replace themselves with the last command of `-c`, but Debian's `sh` does not.
  const isDash =
    /(^|\/)(da)?sh$/.test(program) &&
    imageFamilyOf(image, database) === 'official' &&
    !parseImage(image).tag.includes('alpine');
  return isScript || isDash || starts.at(-1) !== commands.at(-1);
}
