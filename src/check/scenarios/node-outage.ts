// The scenarios `node-loss` and `partition` take each node away for a while.
import { isConditionTrue } from '../../api/meta/conditions.ts';
import { nodes } from '../../api/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { mendTarget } from '../../faults/inject-faults.ts';
import { isServing, replicasOf } from '../plan/application-state.ts';
import type { Trial } from '../trial.ts';
import { nodesWithMembers } from './drain.ts';

/** How long a node stays away if the other members do not take over its writes. */
const FAILOVER_MS_MAX = 20_000;
/** A write that was in flight when the node went away says nothing about a failover. */
const IN_FLIGHT_MS = 1000;

export async function nodeLoss(trial: Trial): Promise<void> {
  const names = await nodesWithMembers(trial);
  // A single failure may happen to come just after a periodic flush.
  const repeated = trial.setting.clients && names.length === 1 ? [...names, ...names] : names;
  for (const name of repeated) {
    await moveClientFrom(trial, name);
    await trial.inject({ resource: nodes, name }, 'power-loss');
    trial.step(`${name} loses power`);
    await outage(trial, name);
    await trial.untilReady(`node ${name} returned from a power failure`);
  }
}

export async function partition(trial: Trial): Promise<void> {
  for (const name of await nodesWithMembers(trial)) {
    await moveClientFrom(trial, name);
    const stopClient = await trial.setting.clients?.startOnCutNode(name);
    await trial.inject({ resource: nodes, name }, 'cut');
    trial.step(`${name} is cut off`);
    await outage(trial, name);
    await stopClient?.();
    await trial.untilReady(`node ${name} returned from a partition`);
  }
}

/** Also lets the application recover from the previous outage, so that two never overlap. */
async function moveClientFrom(trial: Trial, node: string): Promise<void> {
  const { clients, timeoutMs } = trial.setting;
  if (clients?.node === node) await clients.restart(timeoutMs, node);
  else await clients?.untilWritten(systemClock.now(), timeoutMs);
}

/** Waits until the cluster and the application have reacted, and brings the node back. */
async function outage(trial: Trial, name: string): Promise<void> {
  const { clients, options } = trial.setting;
  const startMs = systemClock.now();
  const isNodeReady = async () =>
    isConditionTrue((await trial.client.resource(nodes).get({ name })).status?.conditions, 'Ready');
  await trial.until(async () => {
    const members = await trial.application.members();
    return !members.some((pod) => pod.spec?.nodeName === name && isServing(pod));
  });
  const leftOf = (totalMs: number) => Math.max(startMs + totalMs - systemClock.now(), 0);
  const { sets } = await trial.application.read();
  if (options.outageMs !== undefined) await trial.pause(leftOf(options.outageMs));
  else if (clients && sets.some((set) => replicasOf(set) > 1)) {
    // An outage that is shorter than the allowed downtime could not show that it is exceeded.
    const limitMs = Math.max(FAILOVER_MS_MAX, (options.maxDowntimeMs ?? 0) + IN_FLIGHT_MS);
    if (!(await clients.untilWritten(startMs + IN_FLIGHT_MS, leftOf(limitMs)))) {
      trial.notes.push(
        `No write succeeded while ${name} was away for ${Math.round(limitMs / 1000)}s. If a failover takes longer, test it with --outage.`,
      );
    }
  }
  trial.step(`${name} returns`);
  await mendTarget(trial.client, { resource: nodes, name });
  await trial.until(isNodeReady);
}
