// One run of one scenario: the steps that scenarios share, and the record of what happened.
import type { Pod } from '../api/generated/types.ts';
import { humanDuration } from '../api/meta/duration.ts';
import { controllerOf, keyOf, nameOf, namespaceOf, uidOf } from '../api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../api/meta/status-error.ts';
import type { Breakage } from '../api/ordinal/breakage.ts';
import { pods } from '../api/resources.ts';
import { sleep, systemClock, steadyMs } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { silentLogger } from '../base/logger.ts';
import { systemRandom } from '../base/random.ts';
import type { Runnable } from '../base/runnable.ts';
import type { Client } from '../client/client.ts';
import { SharedInformer } from '../client/shared-informer.ts';
import { readLog } from '../explain/read-logs.ts';
import { breakTargets, type Target } from '../faults/inject-faults.ts';
import { type Application, pauseAfter } from './application.ts';
import type { CheckOptions } from './check-options.ts';
import type { Clients } from './clients.ts';
import { isServing, mainContainerOf } from './plan/application-state.ts';
import { logEvidence } from './plan/log-evidence.ts';
import type { Failure, Finding, MemberState, ScenarioName, Timeline } from './plan/report.ts';
import { usualFix } from './plan/usual-fixes.ts';

/** Ends a scenario that has recorded a failure after which it cannot continue. */
export class Stopped extends Error {}
/** Ends a scenario that cannot run on this machine or with this application. */
export class Skipped extends Error {}

const STEP_SETTLE_MS = 400;
const SEARCHED_LOG_LINES = 200;

export interface TrialSetting {
  readonly name: ScenarioName;
  readonly application: Application;
  readonly clients: Clients | undefined;
  readonly options: CheckOptions;
  /** The limit of each recovery. */
  readonly timeoutMs: number;
  /** The sets of which no container reacts to SIGTERM. Later scenarios do not wait for them. */
  readonly deafSets: Set<string>;
}

export const setKeyOf = (pod: Pod): string => `${namespaceOf(pod)}/${controllerOf(pod)?.name}`;
export const objectName = (object: Pick<Pod, 'metadata'>) => ({
  namespace: namespaceOf(object),
  name: nameOf(object),
});

export class Trial {
  readonly setting: TrialSetting;
  readonly application: Application;
  readonly client: Client;
  readonly startMs = systemClock.now();
  readonly failures: Failure[] = [];
  readonly notes: string[] = [];
  readonly steps: Timeline['steps'][number][] = [];
  readonly memberStates: Timeline['members'][number][] = [];
  /** The last version of each member's pod by UID, also after its deletion. */
  readonly lastSeen = new Map<string, Pod>();
  readonly #states = new Map<string, MemberState>();

  constructor(setting: TrialSetting) {
    this.setting = setting;
    this.application = setting.application;
    this.client = setting.application.client;
  }

  /** Records the states of the members until the result is stopped. */
  async watchMembers(): Promise<Runnable> {
    const informer = new SharedInformer({
      client: this.client,
      resource: pods,
      selection: {},
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
    });
    informer.addEventHandler({
      add: (pod) => this.#see(pod, stateOf(pod)),
      update: (_previous, pod) => this.#see(pod, stateOf(pod)),
      delete: (pod) => this.#see(pod, 'absent'),
    });
    await informer.start();
    const isSynced = await this.until(async () => informer.hasSynced).catch(() => false);
    if (isSynced) return informer;
    await informer.stop();
    throw new Error('the pods could not be watched');
  }

  #see(pod: Pod, state: MemberState): void {
    if (!/^(Stateful|Ordinal)Set$/.test(controllerOf(pod)?.kind ?? '')) return;
    this.lastSeen.set(uidOf(pod), pod);
    if (this.#states.get(keyOf(pod)) === state) return;
    this.#states.set(keyOf(pod), state);
    this.memberStates.push({ atMs: systemClock.now() - this.startMs, name: nameOf(pod), state });
    if (state === 'terminating' && this.setting.deafSets.has(setKeyOf(pod))) {
      // If this fails, the scenario only takes longer.
      this.deletePod(pod, 1).catch(() => {});
    }
  }

  step(text: string): void {
    this.steps.push({ atMs: systemClock.now() - this.startMs, text });
    this.setting.options.onProgress?.(`${this.setting.name}: ${text}`);
  }

  async fail(finding: Finding): Promise<void> {
    const why = await this.application.explain().catch(errorMessage);
    this.failures.push({ ...finding, why, fix: usualFix(this.setting.name, finding.reason, why) });
  }

  /** Records the failure, and ends the scenario. */
  async stop(finding: Finding): Promise<never> {
    await this.fail(finding);
    throw new Stopped();
  }

  /** Ends the scenario unless the application becomes ready. `after` is a clause. */
  async untilReady(after: string, settleMs = STEP_SETTLE_MS): Promise<void> {
    const { timeoutMs } = this.setting;
    const waits = await this.application.untilReady({ timeoutMs, settleMs });
    if (waits.length === 0) return;
    const message = `The application was not ready ${humanDuration(timeoutMs)} after ${after}.`;
    await this.stop({ reason: 'not-ready', message, evidence: [...waits, ...(await this.#log())] });
  }

  /** Lines from the log of the first member that is not ready. */
  async #log(): Promise<string[]> {
    const pod = (await this.application.members()).find((member) => !isServing(member));
    const container = pod && mainContainerOf(pod)?.name;
    if (!pod || !container) return [];
    // A container in a crash loop may have only just started again.
    const isRunningAgain = pod.status?.containerStatuses?.some(
      ({ name, state, restartCount }) => name === container && state?.running && restartCount > 0,
    );
    const read = (previous: boolean) =>
      readLog(this.client, { pod, container, previous }, SEARCHED_LOG_LINES);
    const log = `${isRunningAgain ? await read(true) : ''}\n${await read(false)}`;
    return logEvidence(log).map((line) => `log of ${nameOf(pod)}: ${line.slice(0, 300)}`);
  }

  /** Returns whether the condition became true in time. */
  async until(look: () => Promise<boolean>, timeoutMs = this.setting.timeoutMs): Promise<boolean> {
    const startMs = steadyMs(systemClock);
    while (!(await look())) {
      const waitedMs = steadyMs(systemClock) - startMs;
      if (waitedMs > timeoutMs) return false;
      await this.pause(pauseAfter(waitedMs));
    }
    return true;
  }

  async pause(ms: number): Promise<void> {
    const { signal } = this.setting.options;
    await sleep(systemClock, ms, signal);
    signal.throwIfAborted();
  }

  /** The current version of this very pod, or undefined if it is gone. */
  async reread(pod: Pod): Promise<Pod | undefined> {
    const found = await this.client.resource(pods).get(objectName(pod)).catch(ignoring(isNotFound));
    return found && uidOf(found) === uidOf(pod) ? found : undefined;
  }

  async deletePod(pod: Pod, gracePeriodSeconds?: number): Promise<void> {
    await this.client
      .resource(pods)
      .delete(objectName(pod), { preconditions: { uid: uidOf(pod) }, gracePeriodSeconds })
      .catch(ignoring((error) => isNotFound(error) || isConflict(error)));
  }

  /** Skips the scenario if the cluster cannot inject the fault. */
  async inject(target: Target, fault: Breakage): Promise<void> {
    await breakTargets(this.client, [target], [fault]).catch((error: unknown) => {
      const isRefused = error instanceof OrdinalError && error.message.startsWith('cannot inject');
      // Its advice is for users of `ordinal break`.
      throw isRefused ? new Skipped(error.message.replace(/; use --.*/, '')) : error;
    });
  }
}

function stateOf(pod: Pod): MemberState {
  if (pod.metadata.deletionTimestamp) return 'terminating';
  return isServing(pod) ? 'ready' : 'not-ready';
}
