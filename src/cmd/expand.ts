// `ordinal expand`: gives volumes a larger size, and prints the progress and what remains to do.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { parseQuantity, quantitySign, QuantityError } from '../core/api/meta/quantity.ts';
import { ordinalSets } from '../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, statefulSets } from '../core/api/resources.ts';
import { systemClock } from '../core/base/clock.ts';
import { OrdinalError } from '../core/base/errors.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { columnsOf, wrapText } from '../core/base/wrap-text.ts';
import { parseObjectArguments } from '../core/client/object-words.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { expand as expandVolumes } from '../tools/expand/expand.ts';
import type { ExpandRequest } from '../tools/expand/plan/expansion.ts';
import type { ExpandResult } from '../tools/expand/plan/outcome.ts';
import { announceChange, chosenWriter } from './chosen-cluster.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface ExpandFlags extends ClusterOptions {
  readonly volume?: string;
  readonly assumeSuspended?: boolean;
  readonly dryRun?: boolean;
  readonly timeout: number;
  readonly output: 'text' | 'json';
}

export async function expand(object: string, size: string, flags: ExpandFlags): Promise<void> {
  const kinds = [statefulSets, ordinalSets, persistentVolumeClaims];
  const { resource, name } = parseObjectArguments([object], kinds)[0]!;
  const kind = resource.kind as ExpandRequest['kind'];
  const { volume, assumeSuspended, dryRun, output } = flags;
  assertSize(size);
  if (volume !== undefined && resource === persistentVolumeClaims) {
    const action = 'leave it out, or name the set';
    throw new OrdinalError('ORD_EXPAND_REFUSED', 'a PVC has no --volume to choose', { action });
  }
  const cluster = openCluster(flags);
  const { client, namespace } = cluster;
  announceChange(`${dryRun ? 'checking the expansion of' : 'expanding'} ${object}`, cluster);
  const progress = output === 'json' ? process.stderr : process.stdout;
  const result = await expandVolumes(
    { kind, namespace, name, size, volume, assumeSuspended },
    {
      client,
      clock: systemClock,
      timeoutMs: flags.timeout,
      isDryRun: dryRun,
      signal: untilInterrupted(),
      report: (text) => progress.write(`${terminalLine(text)}\n`),
      warn,
    },
  );
  const text = output === 'json' ? resultJson(result) : resultText(result);
  await new Promise((resolve) => process.stdout.write(text, resolve));
  const last = result.problems.at(-1);
  if (!last) return;
  for (const { message, action } of result.problems.slice(0, -1)) warn(message, action);
  throw new OrdinalError('ORD_EXPAND_UNFINISHED', last.message, { action: last.action });
}

function assertSize(size: string): void {
  try {
    if (quantitySign(parseQuantity(size)) > 0) return;
  } catch (error) {
    if (!(error instanceof QuantityError)) throw error;
  }
  const action = 'specify it as Kubernetes does, such as 500Mi or 20Gi';
  throw new OrdinalError('ORD_EXPAND_REFUSED', `"${size}" is not a size`, { action });
}

function resultJson(result: ExpandResult): string {
  const write = chosenWriter();
  const notes = result.notes.map((note) => write.message(note));
  const problems = result.problems.map(({ message, action }) => ({
    message: write.message(message),
    action: write.remedy(action),
  }));
  return `${JSON.stringify({ ...result, notes, problems }, null, 2)}\n`;
}

function resultText({ object, size, volume, dryRun, claims, template, notes }: ExpandResult) {
  const set = object.replace('/', ' ');
  const planned = claims.map(({ name, requested, state }) =>
    state === 'to-expand'
      ? `PVC ${name} would be expanded from ${requested} to ${size}.`
      : `PVC ${name} ${state === 'unbound' ? 'is not bound, and would keep' : 'already requests'} ${requested}.`,
  );
  const how = object.startsWith('StatefulSet/') ? 'be recreated with' : 'get';
  const ofTemplate = dryRun
    ? `${set} would ${how} ${size} in its claim template. Its pods would keep running.`
    : `${set} has ${size} in its claim template ${volume}.`;
  const lines = [
    ...(dryRun ? planned : []),
    ...(template === 'changed' ? [ofTemplate] : []),
    ...notes.map((note) => chosenWriter().message(note)),
  ];
  const text = lines.map((line) => `${line}\n`).join('');
  const columns = columnsOf(process.stdout);
  return columns ? wrapText(text, columns) : text;
}
