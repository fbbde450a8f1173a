// `ordinal rollout`: finds the set, applies the timeout, and prints the result.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import type { ControllerRevision } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { statefulSets } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { textTable } from '../../core/base/pure/text-table.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { parseObjectArguments } from '../../core/client/object-words.ts';
import { printMessage } from '../../core/shell/terminal-message.ts';
import { templateAtRevision } from '../../core/workload/plan/revision-data.ts';
import { manifestText } from '../../operator/framework/manifest-text.ts';
import { verifiedRolloutState } from '../../statefulset/rollout/checked-state.ts';
import {
  failureOf,
  followRollout,
  kindAndNameOf,
  pause,
  readHistory,
  readSet,
  restart,
  resume,
  revisionNumbered,
  rolloutFailed,
  undo,
  type RolloutTarget,
} from '../../statefulset/rollout/rollout.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { chosenWriter, announceChange } from '../chosen-cluster.ts';
import { confirmRisks, type DataLossOptions } from '../objects/about-data.ts';
import { explainWaits } from './explain-wait.ts';

export interface RolloutOptions extends DataLossOptions {
  readonly timeout: number;
  readonly watch?: boolean;
  readonly wait?: boolean;
  readonly revision?: number;
  readonly toRevision?: number;
  readonly allowFailed?: boolean;
}

export type RolloutVerb = 'status' | 'history' | 'undo' | 'restart' | 'pause' | 'resume';

/** Exit code of `status --no-watch` while the rollout is running. */
const STILL_RUNNING = 2;
/** Node.js timers overflow above this. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/**
 * Resolves with the exit code. Throws OrdinalError `ORD_TIMEOUT`, and passes on the errors of the
 * rollout operation.
 */
export async function rollout(
  verb: RolloutVerb,
  words: readonly string[],
  options: RolloutOptions,
): Promise<number> {
  const target = targetOf(verb, words, options);
  let last = 'the API server has not answered';
  const report = (text: string) =>
    process.stdout.write(`${kindAndNameOf(target)}: ${chosenWriter().message((last = text))}\n`);
  try {
    if (verb === 'history') process.stdout.write(await historyText(target, options.revision));
    else if (verb !== 'status') {
      report(await { restart, undo, pause, resume }[verb](target, options.toRevision, options));
    } else if (!options.watch) {
      const { phase, message } = await verifiedRolloutState(target, await readSet(target));
      if (phase === 'Failed') throw rolloutFailed(target, message);
      report(message);
      return phase === 'Complete' ? 0 : STILL_RUNNING;
    }
    if (!options.watch && !options.wait) return 0;
    void explainWaits(target, stepWriter(options));
    await followRollout(target, report);
    return 0;
  } catch (error) {
    if (!target.signal.aborted) throw error;
    const label = kindAndNameOf(target);
    const message = `timed out after ${options.timeout / 1000}s waiting for ${label}: ${last}`;
    const place = [label, '-n', target.namespace];
    const signal = AbortSignal.timeout(LAST_READ_MS);
    const set = await readSet({ ...target, signal }).catch(() => undefined);
    const action = set?.spec?.paused
      ? `the set is paused, so continue its rollout with ${quotedCommand('ordinal', 'rollout', 'resume', ...place)}`
      : `see ${quotedCommand('ordinal', 'why', ...place)}, or raise --timeout`;
    throw new OrdinalError('ORD_TIMEOUT', message, { action });
  }
}

/** After a timeout, the advice must not wait long for a server that does not answer. */
const LAST_READ_MS = 2000;

function targetOf(
  verb: RolloutVerb,
  words: readonly string[],
  options: RolloutOptions,
): RolloutTarget {
  const [named, ...others] = parseObjectArguments(words, [statefulSets, ordinalSets]);
  if (!named || others.length > 0) {
    throw new OrdinalError('ORD_OBJECT', 'name exactly one set, such as sts/web or oset/db');
  }
  const cluster = openCluster(options);
  if (verb !== 'status' && verb !== 'history')
    announceChange(`changing the rollout of ${named.name}`, cluster);
  const { client, namespace } = cluster;
  return {
    client,
    namespace,
    clock: systemClock,
    resource: named.resource as ResourceDefinition<AnySet>,
    name: named.name,
    signal: AbortSignal.timeout(Math.min(Math.ceil(options.timeout), TIMEOUT_MS_MAX)),
    warn: (message) => printMessage(`warning: ${terminalLine(chosenWriter().message(message))}`),
    async review(live, wanted) {
      const { reviewChange } = await import('../../tools/apply/review-change.ts');
      const settings = { clock: systemClock, writeStep: stepWriter(options) };
      await confirmRisks(await reviewChange(cluster, { live, wanted }, settings), options);
    },
  };
}

async function historyText(target: RolloutTarget, number: number | undefined): Promise<string> {
  const set = await readSet(target);
  const history = await readHistory(target, set);
  if (number) return manifestText(templateAtRevision(set, revisionNumbered(history, number)));
  const rows = history.map((revision) => [
    String(revision.revision),
    stateOf(set, revision),
    templateAtRevision(set, revision)
      .spec?.containers.map(({ image }) => image)
      .join(',') ?? '',
    revision.metadata.annotations?.['kubernetes.io/change-cause'] ?? '<none>',
  ]);
  return textTable([['REVISION', 'STATE', 'IMAGES', 'CHANGE-CAUSE'], ...rows]);
}

function stateOf(set: AnySet, revision: ControllerRevision): string {
  const { status } = set;
  const name = nameOf(revision);
  if (failureOf(set, revision) !== undefined) return 'failed';
  if (name === status?.currentRevision) return 'current';
  return name === status?.updateRevision ? 'updating' : 'old';
}
