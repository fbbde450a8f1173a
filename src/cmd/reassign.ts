// `ordinal reassign`: gives the volume of a PVC to a new PVC, and prints each step.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { parseOneObject } from '../core/api/meta/object-arguments.ts';
import { persistentVolumes } from '../core/api/resources.ts';
import { systemClock } from '../core/base/clock.ts';
import { OrdinalError } from '../core/base/errors.ts';
import { namesResource } from '../core/client/object-words.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { claimNameOf, reassignVolume } from '../tools/reassign/reassign-volume.ts';
import { announceChange } from './chosen-cluster.ts';
import { warn } from './until-interrupted.ts';

export interface ReassignFlags extends ClusterOptions {
  readonly to: string;
  readonly release?: string;
  readonly retain?: boolean;
  readonly suspend?: boolean;
  readonly timeout: number;
}

export async function reassign(source: string, flags: ReassignFlags): Promise<void> {
  const one = parseOneObject(source);
  const named = one && namesResource(persistentVolumes, one.type) ? one.name : undefined;
  const given = named ?? claimName(source);
  const to = claimName(flags.to);
  const cluster = openCluster(flags);
  const { client, namespace } = cluster;
  announceChange(
    `reassigning ${named ? 'PersistentVolume' : 'the volume of PVC'} ${given} to PVC ${to}`,
    cluster,
  );
  const from = named ? await claimNameOf(client, named, namespace) : given;
  const texts: Readonly<Record<string, string>> = {
    retain: 'The volume is retained while it has no PVC.\n',
    'make-way': `PVC ${to} was never bound to a volume, and is replaced.\n`,
    delete: `PVC ${from} is deleted.\n`,
    create: `PVC ${to} is created.\n`,
  };
  const volume = await reassignVolume(
    { namespace, from, to, volume: named, release: flags.release, retain: flags.retain },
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
