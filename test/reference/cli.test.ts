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

function parametersOf(command: Command): string[] {
  const described = command.registeredArguments.filter(({ description }) => description);
  const rows = [
    ...described.map((argument) => [code(argument.name()), sentence(argument.description), '']),
    ...command.options.filter(({ hidden }) => !hidden).map(optionRow),
  ];
  const width = rows.some(([, , variable]) => variable) ? 3 : 2;
  const cut = (cells: string[]) => cells.slice(0, width);
  const header = cut(['Argument or option', 'Description', 'Variable']);
  return rows.length > 0 ? [table(header, rows.map(cut))] : [];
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
  const commands = visibleCommands();
  const groups = [...new Set(commands.map((command) => command.helpGroup()))];
  const sections = groups.flatMap((group) => [
    `## ${group.replace(/:$/, '')}`,
    ...commands.filter((each) => each.helpGroup() === group).flatMap((each) => sectionOf(each)),
  ]);
  return expectPage('docs/reference/cli.md', ['# Command line', INTRODUCTION, ...sections]);
});
