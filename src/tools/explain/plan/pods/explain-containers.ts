// Why a pod that has a node is not ready: its containers, in the order in which they start.
import type { ContainerStatus, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { NEVER_READY_GATE } from '../../../../core/api/ordinal/restore-marks.ts';
import { latestSignOf } from '../../../catalog/plan/log-signs.ts';
import { kubectl, logsCommand, plainKubectl, safeNameArgument, type Command } from '../command.ts';
import { logKey, newestEvent, newestWarning, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';
import { attachedElsewhere } from './attached-elsewhere.ts';
import {
  explainCrash,
  CRASH_LOOP_THRESHOLDS,
  shortenErrorMessage,
  wasLostWithNode,
} from './explain-crash.ts';
import {
  containerOf,
  probePortMismatch,
  probeCause,
  probeFailure,
  probeTarget,
} from './failed-probe.ts';
import { isInFirstMinutes } from './first-minutes.ts';
import { isRateLimited, pullAdvice } from './pull-advice.ts';
import { platformAdvice, WRONG_PLATFORM } from './wrong-platform.ts';

/** One reason for each failing container, or the pod's own reason if none is failing. */
export function explainContainers(pod: Pod, facts: ClusterFacts): Reason[] {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const sidecars = sidecarsOf(pod);
  const first = initContainerStatuses.find((status) => !isInitDone(status, sidecars));
  if (first) return [suspectMachine(explainInit(pod, first, facts), pod, facts)];
  const staying = initContainerStatuses.filter(({ name }) => sidecars.has(name));
  const unready = [...staying, ...containerStatuses].filter(({ ready }) => !ready);
  const reasons = unready.map((status) =>
    suspectMachine(explainContainer(pod, status, facts), pod, facts),
  );
  return reasons.length > 0 ? reasons : [explainConditions(pod, facts)];
}

/** Native sidecars: later containers wait for them to start rather than to exit. */
function sidecarsOf({ spec }: Pod): ReadonlySet<string> {
  const staying = spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always');
  return new Set(staying?.map(({ name }) => name));
}

/** A sidecar is done once it has started. Any other init container must exit with code 0. */
function isInitDone(
  { name, state, started }: ContainerStatus,
  sidecars: ReadonlySet<string>,
): boolean {
  if (sidecars.has(name)) return state?.running !== undefined && started === true;
  return state?.terminated?.exitCode === 0;
}

function explainInit(pod: Pod, status: ContainerStatus, facts: ClusterFacts): Reason {
  if (!status.state?.running) return explainContainer(pod, status, facts);
  // An init container that fails slowly is running most of the time, even in a crash loop.
  const ended = status.lastState?.terminated;
  const hasFailed = ended !== undefined && ended.exitCode !== 0 && !wasLostWithNode(ended);
  if (hasFailed && status.restartCount >= CRASH_LOOP_THRESHOLDS.restartsMin)
    return explainCrash(pod, status, facts);
  if (isInFirstMinutes(pod, status, facts))
    return applicationStarts(status, `init container ${status.name} is running`);
  return makeReason('InitContainerRuns', {
    message: `init container ${status.name} has not finished; the other containers start after it`,
    since: status.state.running.startedAt,
    opens: 'wait for it to finish, or see its logs:',
    byItself: true,
    commands: [logsCommand(pod, status.name)],
  });
}

const applicationStarts = ({ state }: ContainerStatus, message: string) =>
  makeReason('ApplicationStarting', {
    message,
    since: state?.running?.startedAt,
    byItself: true,
  });

function explainContainer(pod: Pod, status: ContainerStatus, facts: ClusterFacts): Reason {
  const { waiting, terminated } = status.state ?? {};
  if (waiting) return explainWaiting(pod, status, facts);
  if (terminated) return explainCrash(pod, status, facts);
  return explainProbe(pod, status, facts);
}

const IMAGE_FAULTS = [
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
];

function explainWaiting(pod: Pod, status: ContainerStatus, facts: ClusterFacts): Reason {
  const { reason = '', message = '' } = status.state?.waiting ?? {};
  if (IMAGE_FAULTS.includes(reason)) return explainImage(pod, status, facts);
  if (status.lastState?.terminated) return explainCrash(pod, status, facts);
  if (reason === 'ContainerCreating' || reason === 'PodInitializing' || reason === '') {
    return explainPreparation(pod, status, facts);
  }
  const missing = missingObjectIn(message);
  if (missing) return missingConfigReason(pod, missing);
  const [, type, name] =
    /couldn't find key .* in (Secret|ConfigMap) [^/]+\/([a-z0-9][a-z0-9.-]*)/.exec(message) ?? [];
  const lookUp = plainKubectl(
    'get',
    `${type?.toLowerCase()}/${name}`,
    '-n',
    namespaceOf(pod),
    '-o',
    'yaml',
  );
  return makeReason('ContainerRefused', {
    message: `container ${status.name} cannot be created: ${message || reason}`,
    opens: 'fix the cause named in the message; the events have more details:',
    commands: [kubectl('describe', pod)],
    ...(type && {
      opens: `correct the key in the template, or add it to the ${type}; see its keys:`,
      commands: [lookUp],
    }),
    ofTemplate: true,
  });
}

function missingObjectIn(message = '') {
  const [, kind, name] = /(configmap|secret) "([a-z0-9.-]+)" not found/i.exec(message) ?? [];
  return kind && name ? { kind, name } : undefined;
}

/**
 * The reason for a pod whose ConfigMap or Secret is missing. The pod starts by itself once that
 * object exists.
 */
export function missingConfigReason(
  pod: Pod,
  { kind, name }: { kind: string; name: string },
): Reason {
  const type = kind.toLowerCase();
  const namespace = pod.metadata.namespace ?? '';
  const how = type === 'secret' ? ['secret', 'generic'] : [type];
  return makeReason('ConfigMissing', {
    message: `the ${type} ${name} does not exist`,
    lacks: `${type}/${name}`,
    opens: 'correct its name in the template, or create it; the pod then starts automatically:',
    ofTemplate: true,
    commands: [
      {
        ...plainKubectl(
          'create',
          ...how,
          safeNameArgument(name),
          '-n',
          namespace,
          '--from-literal=KEY=VALUE',
        ),
        manifest: {
          apiVersion: 'v1',
          kind: type === 'secret' ? 'Secret' : 'ConfigMap',
          metadata: { name, namespace },
          [type === 'secret' ? 'stringData' : 'data']: { KEY: 'VALUE' },
        },
      },
    ],
  });
}

function explainImage(
  pod: Pod,
  { name, image, state }: ContainerStatus,
  facts: ClusterFacts,
): Reason {
  const wanted = pod.spec?.containers.find((container) => container.name === name)?.image ?? image;
  const isTold = ({ message = '', reason }: { message?: string | undefined; reason?: unknown }) =>
    reason === 'Failed' && message.includes(wanted);
  // The back-off message is less informative than the preceding failure.
  const said = state?.waiting?.message ?? '';
  const told = /^Back-off pulling image "[^"]*"$/.test(said) || said === '';
  const cause = told ? newestEvent(facts, pod, isTold)?.message : said;
  const advice = WRONG_PLATFORM.test(cause ?? '')
    ? platformAdvice(pod)
    : pullAdvice(`${state?.waiting?.reason} ${cause}`);
  return makeReason('ImageNotPulled', {
    message: `image ${wanted} cannot be pulled${cause ? `: ${shortenErrorMessage(cause)}` : ''}`,
    opens:
      advice ??
      'check the image name, its registry and imagePullSecrets; see the events of the pod:',
    commands: advice ? [] : [kubectl('describe', pod)],
    ...(!isRateLimited(cause ?? '') && { ofTemplate: true }),
  });
}

/** Explains a container that waits for its volumes, network or image. */
function explainPreparation(pod: Pod, { name }: ContainerStatus, facts: ClusterFacts): Reason {
  const warning = newestWarning(facts, pod, PREPARATION_FAULTS);
  const missing = missingObjectIn(warning?.message);
  if (missing) return missingConfigReason(pod, missing);
  if (warning) {
    return makeReason('PreparationFails', {
      message: `container ${name} cannot start: ${shortenErrorMessage(warning.message ?? '')}`,
      since: warning.firstTimestamp,
      opens: 'the node keeps retrying; see the events of the pod:',
      commands: [kubectl('describe', pod)],
      ...(warning.message?.startsWith('Multi-Attach error') && attachedElsewhere(pod, facts)),
    });
  }
  const pulls = newestEvent(
    facts,
    pod,
    ({ reason }) => reason === 'Pulling' || reason === 'Pulled',
  );
  const isPulling = pulls?.reason === 'Pulling';
  // Only Ordinal's kubelet reports the progress.
  const [progress = ''] = /: \d[^"]*$/.exec(pulls?.message ?? '') ?? [];
  return makeReason(isPulling ? 'ImagePulling' : 'ContainerStarting', {
    message: isPulling
      ? `the image of container ${name} is being pulled${progress}`
      : `container ${name} is starting`,
    since: isPulling ? pulls.lastTimestamp : undefined,
    byItself: true,
  });
}

const PREPARATION_FAULTS = [
  'FailedMount',
  'FailedAttachVolume',
  'FailedMapVolume',
  'FailedCreatePodSandBox',
  'NetworkNotReady',
  'FailedCreatePodContainer',
];

function explainProbe(pod: Pod, status: ContainerStatus, facts: ClusterFacts): Reason {
  const { name, state, started } = status;
  const isStarting = started === false;
  const probe = isStarting ? 'startup' : 'readiness';
  const said = probeFailure(pod, probe, facts);
  const port = said === undefined ? undefined : probePortMismatch(pod, name, { probe, said });
  // A command that fails without output leaves no message, so name the command instead.
  const command = containerOf(pod, name)?.[`${probe}Probe`]?.exec?.command?.join(' ');
  const cause =
    probeCause(shortenErrorMessage(said ?? ''), port) ||
    (command ? `it runs ${shortenErrorMessage(command)}` : '');
  const answer = `${probeTarget(pod, name, probe)}${cause && `: ${cause}`}`;
  const log = facts.logs?.get(logKey(pod, name))?.split('\n') ?? [];
  // A server at its quota keeps running, and neither time nor another probe helps it.
  const quota = latestSignOf(['quota'], [...log, said ?? '']);
  if (!quota && isInFirstMinutes(pod, status, facts)) {
    const message = `container ${name} is starting`;
    if (said === undefined)
      return { ...applicationStarts(status, message), reason: 'ContainerStarting' };
    return applicationStarts(
      status,
      `${message}; its ${probe} probe has not succeeded yet${answer}`,
    );
  }
  return makeReason('ProbeFails', {
    message: `the ${probe} probe of container ${name} has not succeeded${answer}`,
    since: state?.running?.startedAt,
    opens:
      `${port ? `${port.remedy}, or ` : ''}check why the ` +
      'probe fails, and whether it is correct; see the logs:',
    // If the probe has not failed yet, the container may only need time.
    byItself: said === undefined,
    commands: [logsCommand(pod, name)],
    ...(quota ? { opens: `${quota.advice} See the logs:`, byItself: false } : { ofTemplate: true }),
  });
}

/** Explains an unready pod whose containers are all ready, or have no status yet. */
function explainConditions(pod: Pod, facts: ClusterFacts): Reason {
  const conditions = pod.status?.conditions;
  const gate = pod.spec?.readinessGates?.find(
    ({ conditionType }) => findCondition(conditions, conditionType)?.status !== 'True',
  );
  if (gate?.conditionType === NEVER_READY_GATE.conditionType) {
    return makeReason('ReadinessGate', {
      message: 'it is a helper pod of Ordinal, which is never ready, so that no Service selects it',
      opens: 'wait for it to finish',
      byItself: true,
    });
  }
  if (gate) {
    return makeReason('ReadinessGate', {
      message: `its readiness gate ${gate.conditionType} is not True`,
      opens: `wait for the controller that sets the pod condition ${gate.conditionType}`,
    });
  }
  const warning = newestWarning(facts, pod);
  const node = pod.spec?.nodeName ?? '';
  const said = warning?.message ? `: ${shortenErrorMessage(warning.message)}` : '';
  return makeReason(warning ? 'NodeRefuses' : 'PodStarting', {
    message: `node ${node} has not started the pod${said}`,
    opens: 'wait for the node',
    byItself: warning === undefined,
    commands: warning ? [kubectl('describe', pod)] : [],
  });
}

const doctor: Command = { program: 'ordinal', args: ['doctor'] };

const CAUSED_BY_MACHINE = ['ContainerCrashes', 'ContainerRefused', 'ImageNotPulled'];

/**
 * If the pod's node runs pods without a sandbox, suggests that as a possible cause, because the pod
 * may work on another machine.
 */
function suspectMachine(wait: Reason, pod: Pod, { nodes }: ClusterFacts): Reason {
  const node = nodes?.find((candidate) => nameOf(candidate) === pod.spec?.nodeName);
  const sandbox = findCondition(node?.status?.conditions, 'ordinal.dev/SandboxAvailable');
  if (!node || sandbox?.status !== 'False' || !CAUSED_BY_MACHINE.includes(wait.reason)) return wait;
  const how =
    `the machine may be the cause: ${nameOf(node)} runs pods as plain ` +
    'processes, without images and mounts. They share its ports, so let each server listen only ' +
    'on status.podIP. To find out how to enable containers, run this on that machine:';
  return { ...wait, opens: [...wait.opens, { how, commands: [doctor] }] };
}
