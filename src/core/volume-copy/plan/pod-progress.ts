// How far the helper's own container has come. Injected sidecars are ignored, because they may
// never become ready and never exit.
import type { ContainerStatus, Pod } from '../../api/generated/types.ts';

export type HelperProgress =
  | { readonly state: 'running' }
  /** `message` is the container's termination message. */
  | { readonly state: 'succeeded'; readonly message: string }
  | { readonly state: 'starting' }
  /** `refused`: the kubelet cannot start the container, for example without its image. */
  | { readonly state: 'unschedulable' | 'refused' | 'failed'; readonly reason: string };

const REFUSALS = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'ImageInspectError',
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
]);

/**
 * Matches the scheduler messages that also appear, harmlessly, while a volume is being provisioned.
 */
const WAITS_FOR_VOLUME =
  /unbound immediate|persistentvolumeclaim ".*" (not found|is being deleted)/i;

export function progressOf({ status }: Pod, container: string): HelperProgress {
  const own = status?.containerStatuses?.find(({ name }) => name === container);
  const { running, terminated } = own?.state ?? {};
  if (running) return { state: 'running' };
  if (terminated?.exitCode === 0 || status?.phase === 'Succeeded') {
    return { state: 'succeeded', message: terminated?.message ?? '' };
  }
  const crash = terminated ?? own?.lastState?.terminated;
  if (status?.phase === 'Failed' && status.message) {
    return { state: 'failed', reason: status.message };
  }
  if (crash) {
    const reason = crash.message?.trim() || `${crash.reason}, exit code ${crash.exitCode}`;
    return { state: 'failed', reason };
  }
  const refusal = [...(status?.initContainerStatuses ?? []), own].map(refusalOf).find(Boolean);
  if (refusal) return { state: 'refused', reason: refusal };
  if (status?.phase === 'Failed') return { state: 'failed', reason: status.reason ?? 'unknown' };
  const { reason, message = '' } =
    status?.conditions?.find(({ type }) => type === 'PodScheduled') ?? {};
  if (reason !== 'Unschedulable' || WAITS_FOR_VOLUME.test(message)) return { state: 'starting' };
  return { state: 'unschedulable', reason: message };
}

function refusalOf(status: ContainerStatus | undefined): string | undefined {
  const { reason = '', message = '' } = status?.state?.waiting ?? {};
  return REFUSALS.has(reason) ? `${reason}: ${message}` : undefined;
}
