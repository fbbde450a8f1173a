// Watches over an installation: provides its StorageClasses, stops it if an image is missing, and
// keeps the logs of hooks that fail, because helm may delete their pods.
import type { Pod } from '../../api/generated/types.ts';
import { hookEventsOf } from '../../api/helm-hooks.ts';
import { controllerOf, nameOf, uidOf } from '../../api/meta/object.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import type { CheckOptions } from '../check-options.ts';
import type { CheckedCluster } from '../checked-cluster.ts';
import type { Application } from '../observe/application.ts';
import { logOf } from '../observe/diagnose.ts';
import { imageGuard } from '../observe/until-ready.ts';
import { watchPods } from '../observe/watch-pods.ts';
import { restartsOf } from '../plan/application-state.ts';
import type { Preparation } from './installers.ts';

const POLL_MS = 200;

/** Runs `work` while the StorageClasses that it asks for are provided. */
export async function withStorage<T>(
  cluster: CheckedCluster,
  work: () => Promise<T>,
  onPoll = () => {},
): Promise<T> {
  const done = new AbortController();
  const providing = async () => {
    while (!done.signal.aborted) {
      await sleep(systemClock, POLL_MS, done.signal);
      onPoll();
      // A PVC that stays pending shows the cause better than this error would.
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

const isHook = (pod: Pod) => controllerOf(pod)?.kind === 'Job' || hookEventsOf(pod).length > 0;

/** Returns the message if the application is rejected. Throws if an image is missing. */
export async function install(
  application: Application,
  preparation: Preparation,
  options: CheckOptions,
): Promise<string | undefined> {
  const pods = new Map<string, Pod>();
  /** By Job, so that only its last attempt is shown. */
  const logs = new Map<string, Promise<string[]>>();
  const keepLog = (pod: Pod) => {
    const name = controllerOf(pod)?.name ?? nameOf(pod);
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
  const [failed, guardImages] = [new AbortController(), imageGuard()];
  const tools = { ...options, signal: AbortSignal.any([options.signal, failed.signal]) };
  const guard = () => {
    try {
      guardImages([...pods.values()]);
    } catch (error) {
      failed.abort(error);
    }
  };
  try {
    const refusal = await withStorage(
      application.cluster,
      () => preparation(application.cluster, tools),
      guard,
    );
    if (refusal === undefined) return undefined;
    for (const pod of pods.values())
      if (isHook(pod) && pod.status?.phase !== 'Succeeded') keepLog(pod);
    return [refusal, ...(await Promise.all(logs.values())).flat()].join('\n');
  } finally {
    await watch.stop();
  }
}
