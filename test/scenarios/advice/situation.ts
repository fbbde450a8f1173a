// A row of the table of advice: a problem or a change, and what must be true after the advice.
import type { Scenario, Stage } from '../scenario.ts';
import type { SetOptions } from '../test-set.ts';

interface Row extends Omit<Scenario, 'run' | 'onlyInFullRun'> {
  /** It also runs in `npm run test:all`. */
  readonly isQuick?: true;
  /** Checks the result, besides that the set has settled and its members have their data. */
  readonly solved?: (stage: Stage) => Promise<unknown> | void;
}

/** A problem that `ordinal why` explains. */
export interface Problem extends Row {
  /** The reasons that `why` must report. */
  readonly reasons: readonly string[];
  /** What `why` is asked about. Default: the set. */
  readonly about?: string | ((stage: Stage) => string);
  /** What its text must contain. */
  readonly says?: readonly RegExp[];
  readonly cause: (stage: Stage) => Promise<unknown>;
  /** Otherwise the headless Service of the set is created first. */
  readonly ownsServices?: true;
  /** The user's file MANIFEST has these changes. */
  readonly manifest?: SetOptions;
  /** What the user types in `kubectl edit`, as a script of sed. */
  readonly edit?: string;
  /** What the text asks for without a command. It is done before the commands. */
  readonly byHand?: (stage: Stage) => Promise<unknown>;
  /** Where the text offers a choice: the steps or commands that the user does not take. */
  readonly declines?: RegExp;
  /** The user asks again after each command, until nothing is pending. */
  readonly repeats?: true;
  /** The problem depends on the storage driver, and some clusters solve it unasked. */
  readonly mayNotArise?: true;
  /** What the user does after the commands, such as trying the drain again. */
  readonly next?: (stage: Stage) => Promise<unknown>;
  /** The advice deletes the object that was asked about, and the set is asked about afterwards. */
  readonly isDeleted?: true;
  /** The advice only limits the damage, so `why` still reports the reason. */
  readonly isKept?: true;
  /** The members that must have their data at the end. Default: all that had some. */
  readonly keeps?: readonly number[];
}

/** A change of a manifest that `ordinal plan` forecasts. */
export interface Change extends Row {
  /** Starts the set, and returns what then changes in its manifest. */
  readonly change: (stage: Stage) => Promise<SetOptions>;
  readonly says?: readonly RegExp[];
  /** Runs before the commands for the pods that the rollout does not reach. */
  readonly whileHeld?: (stage: Stage) => Promise<unknown>;
  /** The text leaves some restarts to the user, who asks `why` for them. */
  readonly mayNeedWhy?: true;
  /** The members at the end. Default: all that had data. */
  readonly keeps?: readonly number[];
}

export const STS = { kind: 'StatefulSet' } as const;
export const IN_ORDER = { podManagementPolicy: 'OrderedReady' };

export const probing = (script: string) => ({
  readinessProbe: { exec: { command: ['sh', '-c', script] }, periodSeconds: 2, timeoutSeconds: 10 },
});

/** Applies version 2, and waits until the member has a pod of it that is not ready. */
export async function breakUpdate({ db, namespace }: Stage, ordinal: number): Promise<void> {
  await db.apply({ version: '2', container: probing('false') });
  await namespace.until('the broken template runs', () => {
    const pod = db.pod(ordinal);
    return pod?.spec?.containers[0]?.readinessProbe && pod.status?.phase === 'Running';
  });
}

/** With `OnDelete`, Kubernetes 1.36 keeps the old `currentRevision` after this. */
export async function updateOnDelete({ db, namespace }: Stage): Promise<void> {
  await db.start(2, { ...STS, spec: { updateStrategy: { type: 'OnDelete' } } });
  await db.apply({ version: '2' });
  await namespace.kubectl('wait', db.word, '--for=jsonpath={.status.observedGeneration}=2');
  await restart({ db, namespace }, 0);
  await restart({ db, namespace }, 1);
}

export const PARTITION = {
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 1 } },
};

export async function restart({ db, namespace }: Pick<Stage, 'db' | 'namespace'>, ordinal: number) {
  const uid = db.pod(ordinal)?.metadata.uid;
  await namespace.deletePod(db.podName(ordinal));
  await namespace.until(
    'the pod is recreated',
    () => (db.pod(ordinal)?.metadata.uid ?? uid) !== uid,
  );
  await db.running(db.written);
}
