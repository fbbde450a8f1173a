// Reads the settings of a Redis where the server got them: from its arguments, its variables, the
// scripts that started it, and its configuration files. The values are never printed. Pure.
import { withoutComments } from '../../catalog/plan/data/named-config.ts';

export interface SettingSources {
  /** The container's command in the manifest, and those of its processes. */
  readonly commands: readonly (readonly string[])[];
  readonly variables: ReadonlyMap<string, string>;
  /** The files that have been read in the container, by their paths. */
  readonly files: ReadonlyMap<string, string>;
}

const SUBSTITUTION = String.raw`\$\([^)]{0,500}\)|\x60[^\x60]{0,500}\x60`;
const QUOTED = String.raw`'[^']*'|"(?:${SUBSTITUTION}|\\.|\$(?!\()|[^"\\$\x60])*"`;
const SHELL_WORD = String.raw`(?:${QUOTED}|${SUBSTITUTION}|\\.|\$(?!\()|[^\s'"\x60;|&<>()\\$])+`;
const CONFIG_WORD = String.raw`"(?:\\.|[^"\\])*"|'(?:\\'|[^'])*'|\S+`;
const EXPANSION = String.raw`\\.|${SUBSTITUTION}|\$\{\w+(?::?-[^}]*)?\}|\$\w+`;
/** How deep the variables of a script may refer to each other. */
const DEPTH_MAX = 3;

/** What images and charts name the variables with a password, or with the path of its file. */
const PASSWORD_VARIABLE = /^(REDIS|VALKEY|KEYDB).*(PASS|AUTH)/;
const USER_VARIABLE = /^(REDIS|VALKEY|KEYDB)_USER(NAME)?$/;
const FILE_VARIABLE = /_FILE$/;
/** The images of Redis Stack, FalkorDB and Bitnami pass these variables on as arguments. */
const ARGUMENTS_VARIABLE = /^(REDIS|VALKEY|KEYDB)_(ARGS|EXTRA_FLAGS)$/;

const isScript = (path: string, text: string) => /\.(sh|env)$/.test(path) || text.startsWith('#!');

function scriptsOf({ commands, variables, files }: SettingSources): string[] {
  return [
    ...commands.flat().filter((word) => /\s/.test(word)),
    ...[...variables].flatMap(([name, value]) => (ARGUMENTS_VARIABLE.test(name) ? value : [])),
    ...[...files].flatMap(([path, text]) => (isScript(path, text) ? withoutComments(text) : [])),
  ];
}

const configsOf = ({ files }: SettingSources) =>
  [...files].flatMap(([path, text]) => (isScript(path, text) ? [] : withoutComments(text)));

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

/** Reads a string as Redis does in a configuration file, and as `redis-cli --csv` prints it. */
export function unquoted(word: string): string {
  if (/^'.*'$/s.test(word)) return word.slice(1, -1).replaceAll("\\'", "'");
  if (!/^".*"$/s.test(word)) return word;
  const bytes = Buffer.from(word.slice(1, -1))
    .toString('latin1')
    .replaceAll(/\\(?:x([\da-f]{2})|(.))/gis, (_, hex: string | undefined, other: string) =>
      hex ? String.fromCharCode(Number.parseInt(hex, 16)) : (ESCAPES[other] ?? other),
    );
  return Buffer.from(bytes, 'latin1').toString();
}

/** The value of a shell word. It knows variables and `$(cat FILE)`, and runs nothing. */
function evaluated(word: string, sources: SettingSources, depth = 0): string {
  const expand = (text: string): string => {
    if (text.startsWith('\\')) return text.slice(1);
    const [, name, fallback = ''] = /^\$\{?(\w+)(?::?-([^}]*))?/.exec(text) ?? [];
    if (depth > DEPTH_MAX) return '';
    if (name) return variableOf(name, sources, depth) || evaluated(fallback, sources, depth + 1);
    const path = new RegExp(String.raw`(?:\bcat\s|<)\s*(${SHELL_WORD})`).exec(text)?.[1] ?? '';
    return fileText(evaluated(path, sources, depth + 1), sources);
  };
  return word.replaceAll(new RegExp(`${QUOTED}|${EXPANSION}`, 'gs'), (piece) => {
    if (piece.startsWith("'")) return piece.slice(1, -1);
    if (!piece.startsWith('"')) return expand(piece);
    return piece.slice(1, -1).replaceAll(new RegExp(EXPANSION, 'gs'), expand);
  });
}

const fileText = (path: string, { files }: SettingSources) =>
  (files.get(path) ?? '').replace(/\n+$/, '');

function variableOf(name: string, sources: SettingSources, depth: number): string {
  const given = sources.variables.get(name);
  if (given) return given;
  const [assigned = ''] = wordsAfter(String.raw`\b${name}=`, scriptsOf(sources), SHELL_WORD);
  return evaluated(assigned, sources, depth + 1);
}

const wordsAfter = (start: string, texts: readonly string[], word: string) =>
  texts.flatMap((text) =>
    [...text.matchAll(new RegExp(`${start}(${word})`, 'gim'))].map((match) => match[1]!),
  );

function valuesInFiles(option: string, sources: SettingSources): string[] {
  const start = String.raw`^[ \t]*${option}[ \t]+`;
  return wordsAfter(start, configsOf(sources), CONFIG_WORD).map(unquoted).toReversed();
}

function valuesInCommands(option: string, sources: SettingSources): string[] {
  const ofArguments = sources.commands.flatMap((words) =>
    words.flatMap((word, at) => (word === `--${option}` ? (words[at + 1] ?? '') : [])),
  );
  const start = String.raw`(?:--${option}["']?|(?:^|["']|\\n)[ \t]*${option})(?:[ \t]|\\\n)+`;
  const ofScripts = wordsAfter(start, scriptsOf(sources), SHELL_WORD);
  return [...ofArguments, ...ofScripts.map((word) => evaluated(word, sources))];
}

/** The values that an option may have, the likeliest first. */
export const valuesOf = (option: string, sources: SettingSources) =>
  [...new Set([...valuesInCommands(option, sources), ...valuesInFiles(option, sources)])].filter(
    (value) => value !== '',
  );

const SAVE_RULE = /^([+-](@(all|admin|dangerous|slow)|bgsave)|(all|no)commands)$/i;

/** The arguments of `AUTH` that may work, the likeliest first. */
export function loginsOf(sources: SettingSources): string[][] {
  const rules = wordsAfter(String.raw`(?:^[ \t]*|--)user[ \t]+`, allTextsOf(sources), '.+');
  const ofUsers = rules.flatMap((rule) => {
    const [user = '', ...flags] = (rule.match(new RegExp(CONFIG_WORD, 'g')) ?? []).map(unquoted);
    const password = flags.find((flag) => flag.startsWith('>'))?.slice(1);
    // Of the rules that concern BGSAVE, the last one counts.
    const last = flags.findLast((flag) => SAVE_RULE.test(flag));
    const maySave = last !== undefined && /^(\+|all)/i.test(last);
    return password && maySave && !flags.includes('off') ? [[user, password]] : [];
  });
  const ofVariables = [...sources.variables].flatMap(([name, value]) => {
    if (!PASSWORD_VARIABLE.test(name)) return [];
    return (FILE_VARIABLE.test(name) ? fileText(value, sources) : value) || [];
  });
  const required = valuesOf('requirepass', sources);
  const passwords = [...new Set(ofVariables)];
  const users = [...sources.variables].flatMap(([name, user]) =>
    USER_VARIABLE.test(name) && user !== '' ? user : [],
  );
  return [
    ...required.map((one) => [one]),
    ...ofUsers,
    ...passwords.filter((one) => !required.includes(one)).map((one) => [one]),
    ...users.flatMap((user) => passwords.map((one) => [user, one])),
  ];
}

const allTextsOf = (sources: SettingSources) => [
  ...sources.commands.map((words) => words.join(' ')),
  ...[...sources.files.values()].map(withoutComments),
];

/** The paths of the scripts, configuration files and password files that the sources name. */
export function namedPathsOf(sources: SettingSources): string[] {
  const scripts = scriptsOf(sources);
  const evaluate = (word: string) => evaluated(word, sources);
  const words = [
    ...sources.commands.flat(),
    ...scripts.flatMap((text) => text.match(/[\w./*${}-]+\.\w+/g) ?? []).map(evaluate),
    ...sources.variables.values(),
  ];
  const reading = String.raw`(?:\bcat[ \t]|\$\(<|-server[ \t]|\bsource[ \t])[ \t]*`;
  const paths = [
    ...words.filter((word) => /\.(conf|sh|acl|env)$/.test(word)),
    ...sources.commands.flatMap(([program = '', first = '']) =>
      /(-server|sh)$/.test(program) ? first : [],
    ),
    ...wordsAfter(reading, scripts, SHELL_WORD).map(evaluate),
    ...['include', 'aclfile'].flatMap((option) => valuesOf(option, sources)),
    ...[...sources.variables].flatMap(([name, value]) =>
      PASSWORD_VARIABLE.test(name) && FILE_VARIABLE.test(name) ? value : [],
    ),
  ];
  // Such a path needs no quotes, so the shell expands the wildcard of an `include`.
  return [...new Set(paths)].filter((path) => /^[\w./][\w./*-]*$/.test(path));
}

/**
 * For a server that refuses `CONFIG GET save`. An argument overrides a file, in which the last line
 * counts. Undefined if the settings have no `save`, and null if they contradict each other.
 */
export function hasSavePointsIn(sources: SettingSources): boolean | null | undefined {
  const isOn = (value: string) => /^\d/.test(value);
  const ofCommands = new Set(valuesInCommands('save', sources).map(isOn));
  if (ofCommands.size > 0) return ofCommands.size === 1 ? ofCommands.has(true) : null;
  const [last] = valuesInFiles('save', sources);
  return last === undefined ? undefined : isOn(last);
}

/** Whether the command that starts the server is among the sources, with its arguments. */
export const showsServerCommand = (sources: SettingSources) =>
  [sources.commands[0]?.join(' ') ?? '', ...scriptsOf(sources)].some((text) =>
    /-server\b/.test(text),
  );
