// The programs that are built into one bundle because they share most of their code. run-program.ts
// runs them.
import type { ProgramHost } from '../cluster/host/run-program.ts';

export const programs = {
  ordinal,
  'inner-server': async (host: ProgramHost) =>
    (await import('../cluster/host/lifecycle/inner-server.ts')).main(host),
  'envtest-api-server': async (host: ProgramHost) =>
    (await import('../cluster/envtest/api-server-program.ts')).main(host),
  'image-program': () => import('../cluster/host/image/image-program.ts'),
};

/**
 * Runs the CLI. The commands whose startup time matters most are loaded alone, without the options
 * of all others.
 */
async function ordinal(host: ProgramHost): Promise<void> {
  const { runCommandLine } = await import('./command-line.ts');
  switch (process.argv[2]) {
    case 'up':
      return await runCommandLine([(await import('./commands/up.ts')).upCommand()]);
    case 'lint':
      return await runCommandLine([(await import('./commands/lint.ts')).lintCommand(host)]);
    case 'backup':
      return await runCommandLine([
        (await import('./commands/backup.ts')).backupCommand(process.argv.slice(3)),
      ]);
    case 'ui':
      return await runCommandLine([(await import('./commands/ui.ts')).uiCommand()]);
    default:
      return await (await import('./main.ts')).main(host);
  }
}
