// Declares the arguments and options of `ordinal exec`.
import type { Command } from 'commander';
import { containerOption, exitAfterOutput, KubectlCommand } from '../kubectl-command.ts';
import type { ExecOptions } from '../objects/exec.ts';

export function execCommand(): Command {
  return new KubectlCommand('exec')
    .description('run a program in a pod, and exit with its exit code')
    .usage('[options] POD -- PROGRAM [ARGUMENT...]')
    .argument('<pod>', 'a pod, or a workload such as sts/web for one of its pods')
    .argument('<program...>', 'the program and its arguments')
    .addOption(containerOption())
    .option('-i, --stdin', 'pass standard input to the program')
    .option('-t, --tty', 'with -i, give the program a terminal')
    .action(async (pod: string, command: string[], options: ExecOptions, self: Command) => {
      const taken = optionOfProgram(process.argv, [pod, command[0] ?? '']);
      if (taken !== undefined) {
        self.error(
          `error: ${taken} may be meant for the program. Put -- before the program, and the options of exec before that`,
        );
      }
      const { exec } = await import('../objects/exec.ts');
      process.exitCode = await exec(pod, command, options);
      await exitAfterOutput();
    });
}

/** Finds -i, -t or -c behind the program's name, where no `--` protects it from being consumed. */
function optionOfProgram(argv: readonly string[], [pod, program]: readonly [string, string]) {
  const own = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  // The value of an option, such as `-c redis`, may equal the name of the program.
  const isValue = (at: number) =>
    /^(-[it]*[cn]|--container|--namespace|--context|--kubeconfig)$/.test(own[at - 1] ?? '');
  const find = (word: string, after: number) =>
    own.findIndex((candidate, at) => at > after && candidate === word && !isValue(at));
  const start = find(program, find(pod, find('exec', 1)));
  return start < 0 ? undefined : own.slice(start + 1).find((word) => /^-[itc]/.test(word));
}
