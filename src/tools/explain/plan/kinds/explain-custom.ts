// Explains a custom resource from the conditions that its operator reports.
import type { Condition } from '../../../../core/api/generated/types.ts';
import { isControlledBy, uidOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainCutOff } from '../network/cut-off-members.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';
import { explainDeletion } from './explain-controller.ts';

interface Status {
  readonly observedGeneration?: number;
  readonly conditions?: readonly Partial<Condition>[];
}

/** Conditions that are good when they are false. */
const BAD_NEWS = /Degraded|Stalled|Reconciling|Progressing|Fail|Error/;

export function explainCustom(object: KubernetesObject, facts: ClusterFacts): DerivedExplanation {
  const { status } = object as { status?: Status };
  const conditions = Array.isArray(status?.conditions) ? status.conditions : [];
  const main = ['Ready', 'Available'].flatMap((name) =>
    conditions.filter(({ type }) => type === name),
  )[0];
  const seen = main?.observedGeneration ?? status?.observedGeneration;
  const isUnseen = seen !== undefined && seen !== object.metadata.generation;
  const sets = facts.sets?.filter((set) => isControlledBy(set, object)) ?? [];
  const isReady = main?.status === 'True';
  return buildExplanation(object, {
    summary: !main
      ? 'its status has no Ready condition'
      : isReady
        ? main.message || 'ready'
        : 'not ready',
    waits: [
      ...explainDeletion(object),
      ...(isUnseen || (!status && sets.length === 0) ? [unseen(object)] : []),
      ...(main && !isReady ? [notReady(object, main, facts)] : []),
      // A set with an unready member names such a policy itself.
      ...(main && !isReady
        ? sets.filter(isWhole).flatMap((set) => explainCutOff(set, facts) ?? [])
        : []),
    ],
    works: isReady || sets.some((set) => (set.status?.readyReplicas ?? 0) > 0),
    notes: conditions
      .filter(
        (condition) =>
          condition !== main &&
          condition.status === 'False' &&
          !BAD_NEWS.test(condition.type ?? ''),
      )
      .map(({ type, reason, message }) => `not ${type}: ${message || reason}`),
  });
}

const isWhole = ({ status }: AnySet) => (status?.readyReplicas ?? 0) >= (status?.replicas ?? 0);

function unseen(object: KubernetesObject): Reason {
  return makeReason('NotObserved', {
    message: 'no operator has observed the latest spec',
    opens: 'check that its operator is running; see the events:',
    commands: [kubectl('describe', object)],
  });
}

/**
 * Turns a condition that reports a problem into a reason. If the operator has also emitted a
 * warning event for it, the reason needs the user's attention.
 */
function notReady(
  object: KubernetesObject,
  condition: Partial<Condition>,
  facts: ClusterFacts,
): Reason {
  const { reason = 'NotReady', message, lastTransitionTime: since } = condition;
  const isWarnedOf = facts.events?.some(
    (event) =>
      event.involvedObject.uid === uidOf(object) &&
      event.type === 'Warning' &&
      event.reason === reason,
  );
  const { conditions = [] } = (object as { status?: Status }).status ?? {};
  const isStalled = conditions.some(({ type, status }) => type === 'Stalled' && status === 'True');
  const byItself = !isStalled && !isWarnedOf && !/Invalid|Fail|Error/.test(reason);
  // An edit is suggested only for an invalid object. Otherwise the operator's message has its own
  // remedy, which is rarely an edit of this object.
  const isInvalid = reason.includes('Invalid');
  return makeReason(reason, {
    message: message || reason,
    since,
    byItself,
    opens: byItself
      ? 'wait for its operator, which continues automatically'
      : `resolve what the operator reports; ${isInvalid ? 'edit the spec' : 'the status and events have more details'}:`,
    commands: byItself ? [] : [kubectl(isInvalid ? 'edit' : 'describe', object)],
  });
}
