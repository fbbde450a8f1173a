// `ordinal break` and `ordinal heal`: print the faults that were injected or removed.
import {
  asksForVolumeDamage,
  damageVolume,
  type VolumeDamageFlags,
} from '../cluster/faults/damage-volume.ts';
import {
  injectFaults,
  findObjectsWithFaults,
  healTarget,
  parseFaultTargets,
  formatTarget,
  type BrokenObject,
  type FaultTarget,
} from '../cluster/faults/inject-faults.ts';
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { humanDuration } from '../core/api/meta/duration.ts';
import {
  FAULT_DESCRIPTIONS,
  selectedBreakages,
  type BreakageFlags,
} from '../core/api/ordinal/breakage.ts';
import { systemClock } from '../core/base/clock.ts';
import { commandOf } from '../core/base/pure/command.ts';
import { textTable } from '../core/base/pure/text-table.ts';
import { parseTime } from '../core/base/pure/time.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { commandWriter } from '../core/shell/command-writer.ts';
import { announceChange } from './chosen-cluster.ts';
import { forecastNodeLoss } from './node-loss.ts';

export interface BreakOptions extends ClusterOptions, BreakageFlags, VolumeDamageFlags {
  readonly output: 'text' | 'json';
}

/** Throws StatusError for a missing object, and OrdinalError if the fault cannot be injected. */
export async function breakObjects(words: readonly string[], options: BreakOptions): Promise<void> {
  const cluster = openCluster(options);
  const { client, namespace } = cluster;
  const wanted = selectedBreakages(options);
  if (words.length > 0) announceChange('injecting faults', cluster);
  if (asksForVolumeDamage(options)) {
    const targets = parseFaultTargets(words, namespace);
    return (
      await damageVolume(client, targets, { ...options, hasOtherFaults: wanted.length > 0 })
    ).forEach(say);
  }
  if (words.length === 0 && wanted.length === 0) {
    return printBroken(await findObjectsWithFaults(client), options);
  }
  const targets = parseFaultTargets(words, namespace);
  await injectFaults(client, targets, wanted);
  const what = wanted.map((breakage) => FAULT_DESCRIPTIONS[breakage]).join(' and ');
  const lasts = wanted.some((breakage) => breakage !== 'kill');
  for (const target of targets) {
    const cure = lasts ? `; to heal it, run: ${healCommandOf(target, options)}` : '';
    say(`${formatTarget(target)} ${what}${cure}`);
    const isNode = target.resource.kind === 'Node';
    if (isNode) (await forecastNodeLoss(client, target.name)).forEach(say);
  }
}

/** Without arguments, heals all faults in all namespaces. */
export async function healObjects(
  words: readonly string[],
  options: ClusterOptions,
): Promise<void> {
  const cluster = openCluster(options);
  announceChange('healing faults', cluster);
  const { client, namespace } = cluster;
  const targets =
    words.length === 0
      ? (await findObjectsWithFaults(client)).map(({ target }) => target)
      : parseFaultTargets(words, namespace);
  if (targets.length === 0) say('no faults are injected');
  for (const target of targets) {
    const wasBroken = await healTarget(client, target);
    say(`${formatTarget(target)} ${wasBroken ? 'is healed' : 'had no injected fault'}`);
  }
}

function printBroken(found: readonly BrokenObject[], { output }: BreakOptions): void {
  const all = found.flatMap(({ target, states }) =>
    states.map(({ breakage, since }) => ({
      object: formatTarget(target),
      ...(target.namespace === undefined ? {} : { namespace: target.namespace }),
      breakage,
      ...(since === undefined ? {} : { since }),
    })),
  );
  if (output === 'json') return say(JSON.stringify(all, null, 2));
  if (all.length === 0) return say('no faults are injected');
  const age = (since?: string) =>
    since === undefined
      ? 'now'
      : humanDuration(Math.max(systemClock.now() - (parseTime(since) ?? 0), 0));
  const rows = all.map(({ object, namespace = '', breakage, since }) => [
    namespace,
    object,
    breakage,
    age(since),
  ]);
  process.stdout.write(textTable([['NAMESPACE', 'OBJECT', 'BROKEN', 'SINCE'], ...rows]));
}

function healCommandOf(target: FaultTarget, options: ClusterOptions): string {
  const place = target.namespace === undefined ? [] : ['-n', target.namespace];
  return commandWriter(options).command(
    commandOf('ordinal', 'heal', formatTarget(target), ...place),
  );
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
