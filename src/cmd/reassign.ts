// `ordinal reassign`: gives the volume of a PVC to a new PVC, and prints each step.
import { systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { ClusterOptions } from '../client/open-cluster.ts';
import { openCluster } from '../host/cluster/open-cluster.ts';
import { reassignVolume } from '../reassign/reassign-volume.ts';
import { printFirstLine } from './first-line.ts';
import { warn } from './until-interrupted.ts';

export interface ReassignFlags extends ClusterOptions {
  readonly to: string;
  readonly release?: string;
  readonly retain?: boolean;
  readonly suspend?: boolean;
  readonly timeout: number;
}

export async function reassign(claim: string, flags: ReassignFlags): Promise<void> {
  const [from, to] = [claimName(claim), claimName(flags.to)];
  const { client, namespace } = openCluster(flags);
  printFirstLine(`reassigning the volume of PVC ${from} to PVC ${to}`);
  const texts: Readonly<Record<string, string>> = {
    retain: 'The volume is retained while it has no PVC.\n',
    delete: `PVC ${from} is deleted.\n`,
    create: `PVC ${to} is created.\n`,
  };
  const volume = await reassignVolume(
    { namespace, from, to, release: flags.release, retain: flags.retain },
    {
      client,
      suspend: flags.suspend,
      warn,
      clock: systemClock,
      timeoutMs: flags.timeout,
      onStep: (step) => process.stdout.write(texts[step] ?? ''),
    },
  );
  process.stdout.write(`PVC ${to} has PersistentVolume ${volume}, with the data of ${from}.\n`);
}

function claimName(text: string): string {
  const name = text.replace(/^(pvc|persistentvolumeclaims?)\//i, '');
  if (/^[a-z0-9][a-z0-9.-]*$/.test(name)) return name;
  const action = 'specify it as pvc/NAME';
  throw new OrdinalError('ORD_REASSIGN', `"${text}" is not the name of a PVC`, { action });
}
