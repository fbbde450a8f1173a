// The command-line reference, generated from the commands and their help.
import { Help, type Command, type Option } from 'commander';
import { test } from 'vitest';
import { defaultDataDirectory } from '../../src/cluster/host/directory/data-directory.ts';
import { EXAMPLES } from '../../src/cmd/examples-in-help.ts';
import { visibleCommands } from '../../src/cmd/main.ts';
import { INTRODUCTION, NOTES } from './cli-notes.ts';
import { code, escaped, expectPage, table } from './markdown.ts';

const help = new Help();

function sentence(text: string): string {
  const portable = text.replace(defaultDataDirectory(process.env), '~/.local/share/ordinal');
  const capital = portable.replace(/^(?!kubeconfig|sts)./, (first) => first.toUpperCase());
  return `${escaped(capital)}.`;
}

function optionRow(option: Option): string[] {
  const { flags, description, argChoices, envVar, mandatory } = option;
  const value: unknown = option.defaultValueDescription ?? option.defaultValue;
  const hasDefault = typeof value === 'string' || typeof value === 'number';
  const details = [
    sentence(description),
    argChoices && `One of ${argChoices.map(code).join(', ')}.`,
    hasDefault ? `Default: ${escaped(String(value))}.` : mandatory && 'Required.',
  ];
  return [code(flags), details.filter(Boolean).join(' '), envVar ? code(envVar) : ''];
}

function tableOf(rows: readonly string[][]): string {
  const width = rows.some(([, , variable]) => variable) ? 3 : 2;
  const cut = (cells: string[]) => cells.slice(0, width);
  return table(cut(['Argument or option', 'Description', 'Variable']), rows.map(cut));
}

const optionsOf = (command: Command) => command.options.filter(({ hidden }) => !hidden);
const rowText = (option: Option) => optionRow(option).join('|');
const withSubcommands = (
  command: Command,
  path = command.name(),
): { command: Command; path: string }[] => [
  { command, path },
  ...help
    .visibleCommands(command)
    .flatMap((each) => withSubcommands(each, `${path} ${each.name()}`)),
];

const commands = visibleCommands();
const groups = [...new Set(commands.map((command) => command.helpGroup()))];
const commandsOf = (group: string) => commands.filter((each) => each.helpGroup() === group);

/** Each option of each command, in the order of the page. */
const uses = groups
  .flatMap(commandsOf)
  .flatMap((command) => withSubcommands(command))
  .flatMap(({ command, path }) =>
    optionsOf(command).map((option) => ({ command, path, option, row: rowText(option) })),
  );

/** An option goes to the top of the page if this many commands describe it in the same words. */
const SHARED_FROM = 10;
const SHARED = '[Shared options](#shared-options)';

/** Points to where an option is described, unless that is under this command. */
function pointerTo(option: Option, command: Command): string | undefined {
  const text = rowText(option);
  const alike = uses.filter(({ row }) => row === text);
  if (alike.length >= SHARED_FROM) return SHARED;
  const [first] = alike;
  if (!first || first.command === command) return undefined;
  return `As for [\`${first.path}\`](#ordinal-${first.path.replaceAll(' ', '-')})`;
}

function sharedSection(): string[] {
  const shared = uses.filter(({ option, command }) => pointerTo(option, command) === SHARED);
  const rows = new Map(shared.map(({ option, row }) => [row, optionRow(option)]));
  const lead = 'Each command names those that it takes.';
  return ['## Shared options', lead, tableOf([...rows.values()])];
}

function parametersOf(command: Command): string[] {
  const described = command.registeredArguments.filter(({ description }) => description);
  const rows = described.map((each) => [code(each.name()), sentence(each.description), '']);
  const elsewhere = new Map<string, string[]>();
  for (const option of optionsOf(command)) {
    const pointer = pointerTo(option, command);
    if (pointer === undefined) rows.push(optionRow(option));
    else
      elsewhere.set(pointer, [
        ...(elsewhere.get(pointer) ?? []),
        code(option.long ?? option.flags),
      ]);
  }
  const pointers = Array.from(elsewhere, ([pointer, flags]) => `${pointer}: ${flags.join(', ')}.`);
  return [...(rows.length > 0 ? [tableOf(rows)] : []), ...pointers];
}

function sectionOf(command: Command, path = command.name()): string[] {
  const subcommands = help.visibleCommands(command).filter((each) => each.name() !== 'help');
  const heading = `${path.includes(' ') ? '####' : '###'} \`ordinal ${path}\``;
  const summary = [sentence(command.description()), NOTES[path]].filter(Boolean).join(' ');
  const below = subcommands.flatMap((each) => sectionOf(each, `${path} ${each.name()}`));
  if (below.length > 0 && command.registeredArguments.length === 0)
    return [heading, summary, ...below];
  const examples = ['```console', ...(EXAMPLES[path] ?? []), '```'].join('\n');
  return [heading, summary, examples, ...parametersOf(command), ...below];
}

test('the command-line reference is current (else: npm run docs)', () => {
  const sections = groups.flatMap((group) => [
    `## ${group.replace(/:$/, '')}`,
    ...commandsOf(group).flatMap((each) => sectionOf(each)),
  ]);
  const blocks = ['# Command line', INTRODUCTION, ...sharedSection(), ...sections];
  return expectPage('docs/reference/cli.md', blocks);
});
