// Declares the arguments and options of `ordinal doctor`.
import { Command } from 'commander';

export function doctorCommand(): Command {
  return new Command('doctor')
    .description('check which features this machine supports')
    .option(
      '--apparmor',
      'print a script, to be run as root, that makes AppArmor allow sandboxed pods',
    )
    .action(async ({ apparmor }: { apparmor?: true }) => {
      if (apparmor) {
        const { appArmorScript } = await import('../../cluster/host/machine/apparmor-profile.ts');
        process.stdout.write(appArmorScript(), () => process.exit());
        return;
      }
      const { doctor } = await import('../doctor.ts');
      await doctor();
      process.exit();
    });
}
