import { Command } from 'commander';
import { expect, test } from 'vitest';
import { EXAMPLES } from './examples-in-help.ts';
import { visibleCommands } from './main.ts';

function commandsBelow(parent: Command, prefix = ''): [string, Command][] {
  const visible = parent.createHelp().visibleCommands(parent);
  return visible
    .filter((command) => command.name() !== 'help')
    .flatMap((command) => {
      const path = `${prefix}${command.name()}`;
      return [[path, command], ...commandsBelow(command, `${path} `)];
    });
}

/** The whole command line, with actions that do nothing and errors that are thrown. */
function program(): Command {
  const root = new Command('ordinal');
  for (const command of visibleCommands()) root.addCommand(command);
  for (const [, command] of commandsBelow(root)) command.action(() => {}).exitOverride();
  return root.exitOverride();
}

test('every command has examples, and every example has a command', () => {
  const paths = commandsBelow(program()).map(([path]) => path);
  expect(Object.keys(EXAMPLES).toSorted()).toEqual(paths.toSorted());
});

test('the command line accepts every example', () => {
  for (const [path, examples] of Object.entries(EXAMPLES)) {
    for (const example of examples) {
      const call = example
        .split(/ \| | >|\$\(|\)/)
        .find((part) => part.startsWith(`ordinal ${path}`));
      const [, ...words] =
        call?.match(/'[^']*'|\S+/g)?.map((word) => word.replaceAll("'", '')) ?? [];
      expect(words, example).not.toEqual([]);
      expect(() => program().parse(words, { from: 'user' }), example).not.toThrow();
    }
  }
});
