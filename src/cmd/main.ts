// The entry point of the command line. Each command is declared in a file in commands/, and its
// implementation is loaded only when the command runs.
import type { Command } from 'commander';
import type { ProgramHost } from '../cluster/host/run-program.ts';
import { runCommandLine } from './command-line.ts';
import { adoptCommand } from './commands/adopt.ts';
import { applyCommand } from './commands/apply.ts';
import { auditCommand } from './commands/audit.ts';
import { backupCommand } from './commands/backup.ts';
import { breakCommand } from './commands/break.ts';
import { checkCommand } from './commands/check.ts';
import { completionCommand } from './commands/completion.ts';
import { containerCommand } from './commands/container.ts';
import { controllerCommand } from './commands/controller.ts';
import { deleteCommand } from './commands/delete.ts';
import { dfCommand } from './commands/df.ts';
import { doctorCommand } from './commands/doctor.ts';
import { downCommand } from './commands/down.ts';
import { drainCommand } from './commands/drain.ts';
import { envtestCommand } from './commands/envtest.ts';
import { exampleCommand } from './commands/example.ts';
import { execCommand } from './commands/exec.ts';
import { expandCommand } from './commands/expand.ts';
import { getCommand } from './commands/get.ts';
import { guardCommand } from './commands/guard.ts';
import { healCommand } from './commands/heal.ts';
import { imageCommand } from './commands/image.ts';
import { installCommand } from './commands/install.ts';
import { integrationCommand } from './commands/integration.ts';
import { kubeconfigCommand } from './commands/kubeconfig.ts';
import { learnCommand } from './commands/learn.ts';
import { linkCommand } from './commands/link.ts';
import { lintCommand } from './commands/lint.ts';
import { logsCommand } from './commands/logs.ts';
import { lsCommand } from './commands/ls.ts';
import { moveCommand } from './commands/move.ts';
import { operatorCommand } from './commands/operator.ts';
import { planCommand } from './commands/plan.ts';
import { postRenderCommand } from './commands/post-render.ts';
import { reassignCommand } from './commands/reassign.ts';
import { resetCommand } from './commands/reset.ts';
import { restoreCommand } from './commands/restore.ts';
import { rolloutCommand } from './commands/rollout.ts';
import { runCommand } from './commands/run.ts';
import { saveCommand } from './commands/save.ts';
import { scaleCommand } from './commands/scale.ts';
import { seeRootClusterCommand } from './commands/see-root-cluster.ts';
import { statusCommand } from './commands/status.ts';
import { uiCommand } from './commands/ui.ts';
import { uninstallCommand } from './commands/uninstall.ts';
import { upCommand } from './commands/up.ts';
import { watchCommand } from './commands/watch.ts';
import { whyCommand } from './commands/why.ts';

/** The commands, in the order and the groups of `ordinal --help`. */
export function visibleCommands(host?: ProgramHost): Command[] {
  const groups = {
    'Everyday commands:': [
      upCommand,
      applyCommand,
      getCommand,
      logsCommand,
      execCommand,
      scaleCommand,
      deleteCommand,
      whyCommand,
      uiCommand,
      downCommand,
    ],
    'Preview and follow changes:': [
      () => planCommand(host),
      rolloutCommand,
      watchCommand,
      dfCommand,
    ],
    'Manage the embedded cluster:': [
      statusCommand,
      lsCommand,
      saveCommand,
      resetCommand,
      kubeconfigCommand,
      runCommand,
      imageCommand,
      containerCommand,
      doctorCommand,
    ],
    'Use OrdinalSets and operators:': [
      installCommand,
      uninstallCommand,
      adoptCommand,
      integrationCommand,
      postRenderCommand,
      controllerCommand,
      operatorCommand,
    ],
    'Keep data safe:': [
      backupCommand,
      restoreCommand,
      expandCommand,
      reassignCommand,
      () => auditCommand(host),
      () => lintCommand(host),
      checkCommand,
    ],
    'Use several clusters:': [moveCommand, linkCommand],
    'Learn, develop and test:': [
      exampleCommand,
      learnCommand,
      () => envtestCommand(host),
      breakCommand,
      healCommand,
    ],
    'Other commands:': [completionCommand],
  };
  return Object.entries(groups).flatMap(([heading, commands]) =>
    commands.map((create) => create().helpGroup(heading)),
  );
}

export function main(host: ProgramHost): Promise<void> {
  const hidden = [drainCommand(), guardCommand(), seeRootClusterCommand()];
  return runCommandLine(visibleCommands(host), hidden);
}
