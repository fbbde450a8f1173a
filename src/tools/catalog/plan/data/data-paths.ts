// Finds the settings that tell a container where its data is, and the volume that has such a path.
import type { Container } from '../../../../core/api/generated/types.ts';
import { databaseOf } from '../catalog.ts';
import type { Database } from '../database.ts';
import { defaultDataDirectoryOf, imageFamilyOf } from '../families.ts';
import { settingsOf, withVariables, type ContainerInVersion } from './container-settings.ts';
import { namedConfigOf, withoutComments } from './named-config.ts';
import type { KnownObjects, Workload } from './workload.ts';

export interface VolumePath {
  readonly volume: string;
  /** The path relative to the root of the volume, such as `/pgdata`. */
  readonly path: string;
}

const ABOUT_DATA = /data|storage|store|db/i;
const ABOUT_FILES = /dir|path|home|root|folder/i;
const ABOUT_OTHER_FILES =
  /log(?!in)|te?mp|cache|conf|cert|tls|ssl|plugin|sock|pid|backup|script|provision|init|_file$|passw|secret|token|_key$|^path$/i;
/** In `chown "$PGDATA" /run` and `chown /var/data /run`, the word before the path sets nothing. */
const SETTING_START = String.raw`(?<![\w.$-])(?!(?<=/)[\w.-]+["']?[ \t]+["']?/)`;
/** `--dir=/data`, `--dir /data`, `dir: "/data"` and `dir = /data`. */
const SETTING = new RegExp(
  String.raw`${SETTING_START}-{0,2}([a-z][\w.-]{0,80})["']?[ \t]*[=: \t][ \t]*["']?(/[\w./-]+)`,
  'gi',
);

export const isDataSetting = (setting: string) => ABOUT_DATA.test(setting) || setting === 'dir';

const segmentsOf = (path: string) => path.split('/').filter((part) => part !== '' && part !== '.');

/** A folder counts as below itself. */
export const isBelow = (path: string, folder: string) =>
  `${path}/`.startsWith(`${folder.replace(/\/$/, '')}/`);

/** Undefined for a path in the container's own file system. */
export function volumePathOf(
  { volumeMounts = [] }: Container,
  path: string,
): VolumePath | undefined {
  const wanted = segmentsOf(path);
  const [innermost] = volumeMounts
    .map((mount) => ({ mount, at: segmentsOf(mount.mountPath) }))
    .filter(({ at }) => at.every((segment, index) => wanted[index] === segment))
    .toSorted((left, right) => right.at.length - left.at.length);
  if (!innermost) return undefined;
  const { name, subPath, subPathExpr } = innermost.mount;
  const inner = [...segmentsOf(subPath || subPathExpr || ''), ...wanted.slice(innermost.at.length)];
  return { volume: name, path: `/${inner.join('/')}` };
}

/**
 * Returns the data paths that a container is configured with, by the name of the variable, flag or
 * configuration key.
 */
export function dataPathsOf(container: Container, workload: Workload, application: KnownObjects) {
  const database = databaseOf(container);
  const settingsIn = (texts: readonly string[]) =>
    texts.flatMap((text) =>
      Array.from(text.matchAll(SETTING), ([, name = '', path = '']) => [name, path] as const),
    );
  let inTexts = settingsIn(commandAndConfigTextsOf(container, workload, application));
  if (database?.savesOnStop) {
    const named = settingsIn(namedConfigOf({ container, workload, application }).texts);
    inTexts = [
      ...inTexts.filter(([name]) => name !== 'dir'),
      ...named.filter(([name]) => name === 'dir'),
    ];
  }
  const paths = new Map(
    [...inTexts, ...variablesOf(container, workload, application)].filter(
      ([name, path]) =>
        path.startsWith('/') &&
        (ABOUT_DATA.test(name) || ABOUT_FILES.test(name)) &&
        !/^(mk|rm)dir$/.test(name) &&
        !ABOUT_OTHER_FILES.test(name),
    ),
  );
  // The charts of other families move the directory with variables of their own.
  const isOfficial = database && imageFamilyOf(container.image, database) === 'official';
  const directory = isOfficial && usualDirectoryOf({ container, workload, application, database });
  const variable = database?.files?.variable;
  const isMoved = variable ? paths.has(variable) : [...paths.keys()].some(isDataSetting);
  if (directory && !isMoved) paths.set(variable ?? DATA_DIRECTORY, directory);
  return paths;
}

/** Where the files are, in the role of this server, unless a setting names their directory. */
export function usualDirectoryOf(server: ContainerInVersion & { readonly database: Database }) {
  const { container, database } = server;
  const usual = defaultDataDirectoryOf(container.image, database);
  const role = database.files?.inOtherRole;
  if (!usual || !role || imageFamilyOf(container.image, database) === 'Bitnami') return usual;
  return role.when.test(settingsText(server)) ? role.directory : usual;
}

export const DATA_DIRECTORY = 'the data directory';

/**
 * Like `dataPathsOf`, but a database's data directory always gets the same key, whether it comes
 * from an option, a variable or the image's default. This makes two versions comparable.
 */
export function comparablePathsOf(
  container: Container,
  workload: Workload,
  application: KnownObjects,
) {
  const paths = dataPathsOf(container, workload, application);
  const database = databaseOf(container);
  const { option, variable } = database?.files ?? {};
  if (!option) return paths;
  const texts = directoryTextsOf({ container, workload, application, database });
  const ofOption = valueOfOption(option, texts);
  const directory = ofOption ?? (variable && paths.get(variable));
  if (ofOption && variable) paths.delete(variable);
  if (directory) paths.set(DATA_DIRECTORY, directory);
  return paths;
}

/**
 * Returns the option's value from the command line (the last of `texts`), or else from the
 * configuration files. Undefined if the values conflict.
 */
export function valueOfOption(option: RegExp, texts: readonly string[]): string | undefined {
  const pattern = new RegExp(
    String.raw`${SETTING_START}(?:--)?(?:${option.source})["']?[ \t]*[=: \t][ \t]*["']?(/[\w./-]*)(?![\w./$-])`,
    'g',
  );
  const valuesIn = (text: string) => Array.from(text.matchAll(pattern), ([, path]) => path);
  const ofCommand = valuesIn(texts.at(-1) ?? '');
  const [value, ...others] = new Set(ofCommand.length > 0 ? ofCommand : texts.flatMap(valuesIn));
  return others.length === 0 ? value : undefined;
}

/** Fills in the variables of each `subPathExpr`, as far as the manifests give their values. */
export function withSubPaths(container: Container, workload: Workload, application: KnownObjects) {
  const variables = variablesOf(container, workload, application);
  const volumeMounts = (container.volumeMounts ?? []).map((mount) => {
    const subPathExpr =
      mount.subPathExpr &&
      withVariables(mount.subPathExpr, (name) => variables.get(name) || undefined);
    return subPathExpr === undefined ? mount : { ...mount, subPathExpr };
  });
  return { ...container, volumeMounts };
}

/** The files that the container mounts, and last its command line, without comments. */
export function commandAndConfigTextsOf(
  container: Container,
  workload: Workload,
  application: KnownObjects,
) {
  const { command = [], args = [] } = container;
  const mounted = settingsOf({ container, workload, application }).files;
  const files = mounted.flatMap(({ value }) => value ?? []);
  return [...files, [...command, ...args].join(' ')].map(withoutComments);
}

/** The texts that may have the option for the data directory. The command line is the last. */
export function directoryTextsOf(
  server: ContainerInVersion & { readonly database: Database | undefined },
): readonly string[] {
  const { container, workload, application, database } = server;
  return database?.savesOnStop
    ? namedConfigOf(server).texts
    : commandAndConfigTextsOf(container, workload, application);
}

/** The container's command line, its configuration files, and its variables as `NAME=VALUE`. */
export function settingsText({ container, workload, application }: ContainerInVersion): string {
  const variables = [...variablesOf(container, workload, application)];
  return [
    ...commandAndConfigTextsOf(container, workload, application),
    ...variables.map(([name, value]) => `${name}=${value}`),
  ].join('\n');
}

/** An unknown value is empty. */
export function variablesOf(container: Container, workload: Workload, application: KnownObjects) {
  const { variables } = settingsOf({ container, workload, application });
  return new Map(variables.map(({ name, value = '' }) => [name, value]));
}
