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
    .action(async (pod: string, command: string[], options: ExecOptions) => {
      const { exec } = await import('../objects/exec.ts');
      process.exitCode = await exec(pod, command, options);
      await exitAfterOutput();
    });
}
