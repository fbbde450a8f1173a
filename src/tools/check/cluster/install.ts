// Watches over an installation: provides its StorageClasses, stops it if an image is missing or a
// hook cannot start, and keeps the logs of hooks that fail, because helm may delete their pods.
import type { Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { events } from '../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import type { CheckOptions } from '../check-options.ts';
import type { CheckedCluster } from '../checked-cluster.ts';
import type { Application } from '../observe/application.ts';
import { logOf } from '../observe/diagnose.ts';
import { imagePullWatchdog } from '../observe/until-ready.ts';
import { waitReporter } from '../observe/wait-reporter.ts';
import { watchPods } from '../observe/watch-pods.ts';
import { restartsOf } from '../plan/application-state.ts';
import {
  blockedHook,
  hookName,
  installationWaits,
  isHook,
  isPendingHook,
  pendingHookWarnings,
} from '../plan/hooks.ts';
import type { ClusterSetupStep } from './installers.ts';

const POLL_MS = 200;
/**
 * The interval between checks for blocked hooks. A hook must be blocked twice in a row, because a
 * rollout may still free its volume.
 */
const HOOK_POLL_MS = 10_000;

/** Runs `work` while the StorageClasses that it asks for are provided. */
export async function withStorageClasses<T>(
  cluster: CheckedCluster,
  work: () => Promise<T>,
  onPoll = () => {},
): Promise<T> {
  const done = new AbortController();
  const providing = async () => {
    while (!done.signal.aborted) {
      await sleep(systemClock, POLL_MS, done.signal);
      onPoll();
      // The error is ignored, because the PVC that stays pending shows the cause better.
      await cluster.provideStorage?.().catch(() => {});
    }
  };
  const provided = providing();
  try {
    return await work();
  } finally {
    done.abort();
    await provided;
  }
}

class HookBlocked extends Error {}

/** Aborts `ended` when a hook is blocked. */
async function guardHooks(application: Application, pods: () => Pod[], ended: AbortController) {
  let earlier: string | undefined;
  while (!ended.signal.aborted) {
    const found = pods().some(isPendingHook)
      ? blockedHook(pods(), await application.list(events).catch(() => []))
      : undefined;
    if (found !== undefined && found === earlier) ended.abort(new HookBlocked(found));
    earlier = found;
    await sleep(systemClock, HOOK_POLL_MS, ended.signal);
  }
}

/** Returns the message if the application is rejected. Throws if an image is missing. */
export async function install(
  application: Application,
  preparation: ClusterSetupStep,
  options: CheckOptions,
): Promise<string | undefined> {
  const pods = new Map<string, Pod>();
  /** By Job, so that only its last attempt is shown. */
  const logs = new Map<string, Promise<string[]>>();
  const keepLog = (pod: Pod) => {
    const name = hookName(pod);
    const earlier = logs.get(name);
    const read = async () => {
      const lines = await logOf(application, pod);
      return lines.length > 0
        ? lines.map((line) => `log of ${name}: ${line}`)
        : ((await earlier) ?? []);
    };
    logs.set(name, read());
  };
  const watch = await watchPods(application, (pod, isGone) => {
    if (isGone) return void pods.delete(uidOf(pod));
    pods.set(uidOf(pod), pod);
    const hasFailed = pod.status?.containerStatuses?.some(
      ({ state }) => state?.terminated?.exitCode,
    );
    if (isHook(pod) && (hasFailed || restartsOf(pod) > 0)) keepLog(pod);
  });
  const ended = new AbortController();
  const guardImages = imagePullWatchdog();
  const tools = { ...options, signal: AbortSignal.any([options.signal, ended.signal]) };
  const report = waitReporter(options);
  const guard = () => {
    report(() => installationWaits([...pods.values()]));
    try {
      guardImages([...pods.values()]);
    } catch (error) {
      ended.abort(error);
    }
  };
  const guarded = guardHooks(application, () => [...pods.values()], ended);
  try {
    const prepare = () => preparation(application.cluster, tools);
    const refusal = await withStorageClasses(application.cluster, prepare, guard).catch(
      (error: unknown) => {
        if (error instanceof HookBlocked) return error.message;
        throw error;
      },
    );
    if (refusal === undefined) return undefined;
    for (const pod of pods.values())
      if (isHook(pod) && pod.status?.phase !== 'Succeeded') keepLog(pod);
    const warnings = pendingHookWarnings([...pods.values()], await application.list(events));
    return [refusal, ...warnings, ...(await Promise.all(logs.values())).flat()].join('\n');
  } finally {
    ended.abort();
    await Promise.all([guarded, watch.stop()]);
  }
}
