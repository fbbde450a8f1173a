// Explains why connections to a Service reach no pod.
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type {
  Pod,
  PodTemplateSpec,
  Service,
  ServicePort,
} from '../../../../core/api/generated/types.ts';
import { matches, selectorFromMap } from '../../../../core/api/meta/labels.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { POD_INDEX_LABEL, POD_NAME_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { kubectl, plainKubectl, patchCommand, whyCommand } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPolicies } from '../network/explain-policies.ts';
import { declaresTarget, warningsOfMixedBackends } from '../network/mixed-backends.ts';
import { portText } from '../pods/failed-probe.ts';
import { explainPods } from '../pods/owned-pods.ts';
import {
  buildExplanation,
  truncatedListText,
  makeReason,
  type DerivedExplanation,
  type Reason,
} from '../reason.ts';
import { explainMove } from '../sets/explain-move.ts';
import { explainDeletion } from './explain-controller.ts';
import { explainWorkloadMove } from './explain-moved-workload.ts';

type Labels = Readonly<Record<string, string>>;

export function explainService(service: Service, facts: ClusterFacts): DerivedExplanation {
  const { selector = {}, type, externalName, ports = [] } = service.spec ?? {};
  const own = [...explainDeletion(service), ...explainAddress(service)];
  if (type === 'ExternalName' || Object.keys(selector).length === 0) {
    const summary = externalName
      ? `an alias for ${externalName}`
      : 'no selector, so its endpoints are managed externally';
    return buildExplanation(service, { summary, waits: own, works: true });
  }
  const wanted = selectorFromMap(selector);
  const pods = facts.pods.filter((pod) => !isTerminal(pod) && matches(wanted, pod.metadata.labels));
  if (pods.length === 0) {
    const waits = [explainNoPod(service, facts), ...own];
    return buildExplanation(service, { summary: 'it selects no pods', waits, works: false });
  }
  const ready = pods.filter((pod) => isRunningReady(pod) && !isTerminating(pod));
  const isServed = ready.length > 0 || service.spec?.publishNotReadyAddresses === true;
  const deadPorts = ports.flatMap((port) => explainPort(service, port, pods));
  const policies = explainPolicies(service, pods, facts);
  // A headless Service resolves to its pods regardless of its ports.
  const hasPort = deadPorts.length < ports.length || service.spec?.clusterIP === 'None';
  return buildExplanation(service, {
    summary: `${ready.length} of ${countWithNoun(pods.length, 'pod')} ready`,
    waits: [
      ...deadPorts,
      ...policies.waits,
      ...(isServed ? [] : explainUnready(pods, facts)),
      ...own,
    ],
    works: isServed && hasPort && !policies.stopsAll,
    notes: [
      ...warningsOfMixedBackends(service, pods),
      ...policies.notes,
      ...(isServed ? unreadyNote(pods, ready) : []),
    ],
  });
}

function unreadyNote(pods: readonly Pod[], ready: readonly Pod[]): string[] {
  const serving = new Set(ready);
  const others = pods.filter((pod) => !serving.has(pod)).map(nameOf);
  return others.length === 0 ? [] : [`not ready: ${truncatedListText(others)}`];
}

function explainUnready(pods: readonly Pod[], facts: ClusterFacts): Reason[] {
  const causes = explainPods(pods, facts);
  const reason = makeReason('NoPodReady', {
    message: `none of its pods is ready, so it has no endpoints: ${truncatedListText(pods.map(nameOf))}`,
    opens: 'wait for one of them to become ready',
    byItself: causes.every(({ byItself }) => byItself),
    ...(causes[0]?.about === undefined ? {} : { waitsFor: causes[0].about }),
  });
  return [reason, ...causes];
}

const labelText = (labels: Labels) =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',');

interface Workload extends KubernetesObject {
  readonly spec?:
    | { readonly replicas?: number | undefined; readonly template: PodTemplateSpec }
    | undefined;
}

function explainNoPod(service: Service, facts: ClusterFacts): Reason {
  const selector = service.spec?.selector ?? {};
  const { sets = [], deployments = [], daemonSets = [] } = facts;
  const workloads: readonly Workload[] = [...sets, ...deployments, ...daemonSets];
  const maker = workloads.find(({ spec }) =>
    matches(selectorFromMap(selector), spec?.template.metadata?.labels),
  );
  const nothing = `its selector ${labelText(selector)} matches no pod`;
  if (maker) {
    const name = `${maker.kind.toLowerCase()}/${nameOf(maker)}`;
    // A move scales a workload to 0, and its pods must not start here again.
    const move = isSet(maker) ? explainMove(maker) : explainWorkloadMove(maker);
    if (move) return { ...move, message: `${nothing}: for ${name}, ${move.message}` };
    const isAtRest = maker.spec?.replicas === 0;
    return makeReason('NoPodYet', {
      message: `${nothing}: ${name}, whose pods it would match, ${isAtRest ? 'is scaled to 0' : 'has none'}`,
      opens: isAtRest ? 'scale it up:' : 'find out why:',
      commands: [isAtRest ? kubectl('scale', maker, '--replicas=1') : whyCommand(maker)],
    });
  }
  const leaderless = sets.find(({ spec }) => {
    const ofLeader = { ...spec?.template.metadata?.labels, ...spec?.leader?.selector?.matchLabels };
    return matches(selectorFromMap(selector), ofLeader);
  });
  if (leaderless) {
    const message = `${nothing}: ordinalset/${nameOf(leaderless)} has no leader`;
    const commands = [whyCommand(leaderless)];
    return makeReason('NoPodYet', { message, opens: 'find out why:', commands });
  }
  return (
    explainNoMember(service, facts, nothing) ??
    explainNoRole(service, facts, nothing) ??
    explainSelector(service, facts, nothing)
  );
}

/**
 * Explains a Service that selects one specific member, which is missing. Changing the selector is
 * not suggested, because that would point the Service at another member.
 */
function explainNoMember(
  service: Service,
  facts: ClusterFacts,
  nothing: string,
): Reason | undefined {
  const selector = service.spec?.selector ?? {};
  const { [POD_NAME_LABEL]: podName, [POD_INDEX_LABEL]: index, ...shared } = selector;
  const ordinal = index ?? /-(\d+)$/.exec(podName ?? '')?.[1];
  if (ordinal === undefined) return undefined;
  const set = facts.sets?.find(
    (candidate) =>
      (podName === undefined || podName === `${nameOf(candidate)}-${ordinal}`) &&
      matches(selectorFromMap(shared), candidate.spec?.template.metadata?.labels),
  );
  if (!set) return undefined;
  return makeReason('NoPodYet', {
    message: `${nothing}: the member ${nameOf(set)}-${ordinal} does not exist`,
    opens: 'find out why:',
    commands: [whyCommand(set)],
  });
}

/** Matches role labels, which the members or their operator set at run time. */
const ROLE = /(?<![a-z])(role|leader|master|primary|active|standby)(?![a-z])/i;
const STANDARD_LABEL = /^(app|name|component|release|app\.kubernetes\.io\/.*)$/;

/**
 * Explains a Service whose role label no pod has. Removing the label from the selector is not
 * suggested, because the leader's traffic would then go to the other members.
 */
function explainNoRole(
  service: Service,
  { pods }: ClusterFacts,
  nothing: string,
): Reason | undefined {
  const labels = Object.entries(service.spec?.selector ?? {});
  const roles = labels.filter(
    ([key, value]) => !STANDARD_LABEL.test(key) && ROLE.test(`${key}=${value}`),
  );
  const others = Object.fromEntries(labels.filter((label) => !roles.includes(label)));
  if (roles.length === 0 || roles.length === labels.length) return undefined;
  const members = pods.filter(
    (pod) => !isTerminal(pod) && matches(selectorFromMap(others), pod.metadata.labels),
  );
  const first = members.find((pod) => !isRunningReady(pod)) ?? members[0];
  if (!first) return undefined;
  const role = labelText(Object.fromEntries(roles));
  return makeReason('NoPodYet', {
    message: `${nothing}: no member has the label ${role}, which the application or its operator usually sets`,
    opens: 'find out why no member has that role:',
    commands: [isRunningReady(first) ? kubectl('logs', first) : whyCommand(first)],
  });
}

function explainSelector(service: Service, facts: ClusterFacts, nothing: string): Reason {
  const selector = service.spec?.selector ?? {};
  const near = nearestPod(service, facts.pods);
  const labels = near?.metadata.labels ?? {};
  const differing = Object.keys(selector).filter((key) => labels[key] !== selector[key]);
  const has = differing.map((key) => (key in labels ? `${key}=${labels[key]}` : `no label ${key}`));
  const corrected = Object.fromEntries(differing.map((key) => [key, labels[key] ?? null]));
  return makeReason('SelectorMatchesNothing', {
    message: near
      ? `${nothing}; the closest match is ${nameOf(near)}, which has ${has.join(', ')}`
      : nothing,
    opens: near
      ? 'if you meant that pod, correct the selector:'
      : 'set the selector to the labels of its pods; list them:',
    commands: [
      near
        ? patchCommand(service, { spec: { selector: corrected } })
        : plainKubectl('get', 'pods', '--show-labels', '-n', namespaceOf(service)),
    ],
  });
}

/** The pod whose labels are most like the selector; none where nothing is alike. */
function nearestPod(service: Service, pods: readonly Pod[]): Pod | undefined {
  const selector = Object.entries(service.spec?.selector ?? {});
  let best: { pod?: Pod; score: number } = { score: ALIKE };
  for (const pod of pods.filter((candidate) => !isTerminal(candidate))) {
    const labels = pod.metadata.labels ?? {};
    if (!selector.some(([key]) => key in labels)) continue;
    const sum = selector.reduce((all, [key, value]) => all + likeness(value, labels[key]), 0);
    const score =
      sum / selector.length + (nameOf(pod).startsWith(`${nameOf(service)}-`) ? ALIKE : 0);
    if (score > best.score || (score === best.score && !best.pod)) best = { pod, score };
  }
  return best.pod;
}

const ALIKE = 0.5;

/** The share of the longer text, from 0 to 1, that the common prefix and suffix cover. */
function likeness(one: string, other: string | undefined): number {
  if (other === undefined) return 0;
  if (one === other) return 1;
  const shorter = Math.min(one.length, other.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && one[head] === other[head]) head++;
  while (head + tail < shorter && one.at(-1 - tail) === other.at(-1 - tail)) tail++;
  return (head + tail) / Math.max(one.length, other.length);
}

/**
 * Returns a reason if the Service port's target matches no pod. A container may listen on
 * undeclared ports, so pods that declare none are assumed to match.
 */
function explainPort(service: Service, port: ServicePort, pods: readonly Pod[]): Reason[] {
  const target = port.targetPort ?? port.port;
  const isNumber = typeof target === 'number';
  const protocol = port.protocol ?? 'TCP';
  const leadsThere = (pod: Pod) =>
    declaresTarget(port, pod) || (isNumber && containerAndSidecarPorts(pod).length === 0);
  if (pods.some(leadsThere)) return [];
  const named = pods.flatMap((pod) => containerAndSidecarPorts(pod));
  const texts = [...new Set(named.map(portText))];
  const only =
    texts.length === 1 && (named[0]?.protocol ?? 'TCP') === protocol ? named[0] : undefined;
  const path = `/spec/ports/${service.spec?.ports?.indexOf(port)}/targetPort`;
  const change = JSON.stringify([{ op: 'replace', path, value: only?.containerPort }]);
  const unless = isNumber ? `unless the application does listen on ${target}, ` : '';
  return [
    makeReason('NoSuchPort', {
      message:
        `its port ${port.port} targets port ` +
        `${target}${protocol === 'TCP' ? '' : `/${protocol}`}, but no pod ` +
        'declares that port: they declare ' +
        `${texts.length > 0 ? truncatedListText(texts) : 'none'}`,
      opens: `${unless}correct its targetPort:`,
      commands: [
        only ? kubectl('patch', service, '--type=json', '-p', change) : kubectl('edit', service),
      ],
    }),
  ];
}

function explainAddress(service: Service): Reason[] {
  const { spec, status, metadata } = service;
  if (spec?.type !== 'LoadBalancer' || (status?.loadBalancer?.ingress ?? []).length > 0) return [];
  return [
    makeReason('NoLoadBalancer', {
      message:
        'no load balancer has assigned an address; it is reachable ' +
        'inside the cluster and on its node ports',
      since: metadata.creationTimestamp,
      opens: 'check that a load balancer controller is running; see the events:',
      commands: [kubectl('describe', service)],
    }),
  ];
}
