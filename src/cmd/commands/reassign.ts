// Declares the arguments and options of `ordinal reassign`.
import { Command } from 'commander';
import { addClusterOptions, durationOption, nonEmpty } from '../options.ts';
import type { ReassignFlags } from '../reassign.ts';

export function reassignCommand(): Command {
  const command = new Command('reassign')
    .description('give the volume of a PVC to a new PVC with another name, without copying it')
    .argument(
      '<pvc>',
      'the PVC that has the data, such as pvc/data, which is deleted; or a retained volume, as pv/NAME',
    )
    .requiredOption('--to <name>', 'name of the new PVC, in the same namespace', nonEmpty)
    .option('--release <name>', 'the Helm release that is to adopt the new PVC', nonEmpty)
    .option(
      '--retain',
      'leave the reclaim policy at Retain, so that the volume outlives the new PVC',
    )
    .option('--suspend', 'suspend Flux, Argo CD or an operator that would create the old PVC again')
    .addOption(durationOption('--timeout', 'how long to wait for the cluster', '5m'));
  return addClusterOptions(command).action(async (claim: string, flags: ReassignFlags) => {
    const { reassign } = await import('../reassign.ts');
    await reassign(claim, flags);
    process.exit();
  });
}
