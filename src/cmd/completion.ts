// Generates shell completion scripts from the command definitions.
import type { Command, Option } from 'commander';

interface CompletedOption {
  /** `--port`, `-f`. */
  readonly words: readonly string[];
  readonly description: string;
  readonly takesValue: boolean;
  /** If empty, any value is allowed and file names are offered. */
  readonly choices: readonly string[];
}

interface CompletedCommand {
  readonly name: string;
  readonly description: string;
  readonly options: readonly CompletedOption[];
  /** The values of the command's argument, or its subcommands. */
  readonly choices: readonly string[];
}

export function completionScript(shell: 'bash' | 'zsh' | 'fish', program: Command): string {
  const commands = program
    .createHelp()
    .visibleCommands(program)
    .map((command) => describe(command, program.createHelp().visibleOptions(command)));
  return { bash, zsh, fish }[shell](commands);
}

function describe(command: Command, options: readonly Option[]): CompletedCommand {
  return {
    name: command.name(),
    description: command.description(),
    options: options.map(({ long, short, description, required, argChoices }) => ({
      words: [long, short].filter((word) => word !== undefined && word !== null),
      description,
      takesValue: required,
      choices: argChoices ?? [],
    })),
    choices: [
      ...command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
      ...command.commands.map((subcommand) => subcommand.name()),
    ],
  };
}

const wordsOf = (commands: readonly CompletedCommand[]) =>
  commands.map(({ name }) => name).join(' ');

function bash(commands: readonly CompletedCommand[]): string {
  const cases = commands.map(({ name, options, choices }) => {
    const values = options
      .filter(({ takesValue }) => takesValue)
      .map(({ words, choices: of }) => {
        const reply = of.length > 0 ? `-W '${of.join(' ')}'` : '-f';
        return `        ${words.join('|')}) _ordinal_offer ${reply}; return ;;`;
      });
    const words = [...choices, ...options.flatMap((option) => option.words)].join(' ');
    const cases = values.length > 0 ? ['      case $previous in', ...values, '      esac'] : [];
    return [`    ${name})`, ...cases, `      words='${words}' ;;`].join('\n');
  });
  return `# bash completion of ordinal: source <(ordinal completion bash)
_ordinal_offer() { mapfile -t COMPREPLY < <(compgen "$@" -- "\${COMP_WORDS[COMP_CWORD]}"); }
_ordinal() {
  local previous=\${COMP_WORDS[COMP_CWORD-1]} words
  COMPREPLY=()
  if [ "$COMP_CWORD" -eq 1 ]; then
    _ordinal_offer -W '${wordsOf(commands)} --help --version'
    return
  fi
  case \${COMP_WORDS[1]} in
${cases.join('\n')}
  esac
  _ordinal_offer -W "$words"
}
complete -o filenames -F _ordinal ordinal
`;
}

/** Makes text safe inside single quotes. */
const zshText = (text: string) => text.replaceAll("'", '’');
/** Escapes text for zsh's _arguments, in which colons and brackets are special characters. */
const zshSpec = (text: string) => zshText(text).replace(/[[\]:\\]/g, (sign) => `\\${sign}`);

function zsh(commands: readonly CompletedCommand[]): string {
  const names = commands.map(({ name, description }) => `    '${name}:${zshText(description)}'`);
  const cases = commands.map(({ name, options, choices }) => {
    const specs = options.flatMap(({ words, description, takesValue, choices: of }) => {
      const values = of.length > 0 ? `(${of.join(' ')})` : '_files';
      return words.map(
        (word) => `'${word}[${zshSpec(description)}]${takesValue ? `:value:${values}` : ''}'`,
      );
    });
    const argument = choices.length > 0 ? [`'1:value:(${choices.join(' ')})'`] : [];
    return `    ${name}) _arguments ${[...specs, ...argument].join(' \\\n      ')} ;;`;
  });
  return `#compdef ordinal
# zsh completion of ordinal: source <(ordinal completion zsh)
_ordinal() {
  local -a commands
  commands=(
${names.join('\n')}
  )
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  local command=$words[2]
  shift words
  (( CURRENT-- ))
  case $command in
${cases.join('\n')}
  esac
}
if [ "$funcstack[1]" = _ordinal ]; then _ordinal; else compdef _ordinal ordinal; fi
`;
}

const fishText = (text: string) => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;

function fish(commands: readonly CompletedCommand[]): string {
  const lines = commands.flatMap(({ name, description, options, choices }) => {
    const within = `complete -c ordinal -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c ordinal -n __fish_use_subcommand -a ${name} -d ${fishText(description)}`,
      ...options.map(({ words, description: text, takesValue, choices: of }) => {
        const flags = words.map((word) =>
          word.startsWith('--') ? `-l ${word.slice(2)}` : `-s ${word.slice(1)}`,
        );
        const values = of.length > 0 ? `-x -a '${of.join(' ')}'` : takesValue ? '-r -F' : '-f';
        return `${within} ${flags.join(' ')} ${values} -d ${fishText(text)}`;
      }),
      ...(choices.length > 0 ? [`${within} -a '${choices.join(' ')}'`] : []),
    ];
  });
  return `# fish completion of ordinal: ordinal completion fish | source
complete -c ordinal -f
${lines.join('\n')}
`;
}
