// Checks a set's governing Service. A misspelled `serviceName` goes unnoticed until members look
// each other up.
import type { Service } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isDividedSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { asWarning } from '../../../../core/base/pure/concern.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import {
  applyCommand,
  kubectl,
  plainKubectl,
  safeNameArgument,
  patchCommand,
  rolloutCommand,
  type Command,
} from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason, type Step } from '../reason.ts';
import { updatePaceText } from '../sets/restarts.ts';

/**
 * Explains a missing governing Service. Many sets name a Service that they never use, so it is
 * reported only if another Service selects the pods, or if nothing else is wrong (`isQuiet`).
 */
export function explainSetService(
  set: AnySet,
  facts: ClusterFacts,
  isQuiet: boolean,
): Reason | undefined {
  const wanted = set.spec?.serviceName ?? '';
  const { services } = facts;
  if (wanted === '' || !services || services.some((service) => nameOf(service) === wanted)) {
    return undefined;
  }
  if (set.spec?.replicas === 0) return undefined;
  const own = services.find((service) => selects(service, set));
  if (!own && !isQuiet) return undefined;
  const missing = makeReason('ServiceMissing', {
    message:
      `the Service ${wanted} does not exist, so the pods have no DNS ` +
      `names${own ? `; perhaps serviceName should be ${nameOf(own)}, which selects them` : ''}`,
    opens: `${own ? 'or ' : ''}create the headless Service ${wanted}, which needs no restart:`,
    commands: creationOf(wanted, set),
  });
  return own
    ? { ...missing, opens: [correctionOf(set, nameOf(own), facts), ...missing.opens] }
    : missing;
}

/** Beside other reasons, the missing Service is only a note, because it may not be their cause. */
export function notesOnSetService(set: AnySet, facts: ClusterFacts, waits: readonly Reason[]) {
  if (isDividedSet(set) || waits.some(({ reason }) => reason === 'ServiceMissing')) return [];
  const missing = explainSetService(set, facts, true);
  const isAffected = memberPodsOf(set, facts.pods).some(
    ({ status }) => status?.phase === 'Running',
  );
  return missing && isAffected ? [asWarning('missing-service', missing.message)] : [];
}

function creationOf(service: string, set: AnySet): Command[] {
  const labels = set.spec?.selector.matchLabels ?? set.spec?.template.metadata?.labels ?? {};
  const selector = Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',');
  const name = safeNameArgument(service);
  const place = ['-n', namespaceOf(set)];
  const manifest = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: service, namespace: namespaceOf(set) },
    spec: { clusterIP: 'None', selector: labels },
  };
  return [
    plainKubectl('create', 'service', 'clusterip', name, '--clusterip=None', ...place),
    plainKubectl('set', 'selector', `service/${name}`, safeNameArgument(selector), ...place),
  ].map((command) => ({ ...command, manifest }));
}

/**
 * The step that corrects `serviceName`. It includes a restart, because a pod gets its DNS name only
 * when it is created.
 */
function correctionOf(set: AnySet, serviceName: string, { pods }: ClusterFacts): Step {
  const isFixed = set.kind === 'StatefulSet';
  const change = isFixed
    ? [kubectl('delete', set, '--cascade=orphan'), applyCommand(set)]
    : [patchCommand(set, { spec: { serviceName } })];
  // The unready pods are deleted by hand. A StatefulSet would wait for them to become ready, which
  // they may do only once they have their DNS names.
  const unready = isFixed ? memberPodsOf(set, pods).filter((pod) => !isUp(pod)) : [];
  const how = isFixed
    ? 'correct serviceName in the manifest. That field is immutable, so recreate the set without its pods'
    : 'correct serviceName';
  return {
    how: `${how}. The pods get their names only when they restart, ${updatePaceText(set)}:`,
    commands: [
      ...change,
      rolloutCommand('restart', set),
      ...unready.map((pod) => kubectl('delete', pod)),
    ],
  };
}

function selects({ spec }: Service, set: AnySet): boolean {
  const selector = Object.entries(spec?.selector ?? {});
  const labels = set.spec?.template.metadata?.labels ?? {};
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
}
