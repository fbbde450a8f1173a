// What `ordinal check --dry-run` would check, from the manifests alone.
import { hookEventsOf } from '../../core/api/helm-hooks.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { StoreSummary } from '../../tools/check/plan/report.ts';
import { plannedStores } from '../../tools/check/plan/stores.ts';
import { checkedApplicationOf } from '../../tools/check/plan/subject.ts';
import {
  customResourceStores,
  httpProblemOf,
  type WorkloadChoice,
} from '../../tools/check/plan/workloads/find-databases.ts';
import { warn } from '../until-interrupted.ts';
import type { CheckFlags } from './check-flags.ts';

/**
 * Summarizes the data stores that a real run would check. If an entry of `http` names no group of
 * pods, throws the same OrdinalError as the real run.
 */
export function dryRunStores(
  objects: readonly KubernetesObject[],
  choice: WorkloadChoice,
  { setup, context }: Pick<CheckFlags, 'setup' | 'context'>,
): StoreSummary[] {
  const lasting = objects.filter((object) =>
    hookEventsOf(object).every((on) => on.endsWith('install') || on.endsWith('upgrade')),
  );
  const subject = checkedApplicationOf(lasting);
  const problem = choice.commands ? undefined : httpProblemOf(subject, choice);
  if (problem !== undefined) {
    const hasCustomResources = lasting.some(({ apiVersion }) => isCustomGroup(apiVersion));
    const mayHaveOperator =
      customResourceStores(lasting).length > 0 ||
      (hasCustomResources && (setup ?? context) !== undefined);
    if (!mayHaveOperator) throw new OrdinalError('ORD_CHECK_WORKLOAD', problem);
    warn(terminalLine(`${problem}; the check will fail unless an operator creates it`));
  }
  return plannedStores(subject, choice);
}

const isCustomGroup = (apiVersion: string) => /\..*(?<!\.k8s\.io)\//.test(apiVersion);
