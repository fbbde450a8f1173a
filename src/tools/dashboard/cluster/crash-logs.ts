// The logs of crashed containers, which explanations quote. Each is read once for each crash.
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { Client } from '../../../core/client/client.ts';
import { readCrashLogs } from '../../explain/read-logs.ts';

/** Limits concurrent log requests, because a thousand pods may crash at once. */
const READS_AT_ONCE_MAX = 4;

export class CrashLogs {
  /** The log texts, by `logKey`. */
  readonly logs = new Map<string, string>();
  readonly #read = new Map<string, { readonly crash: string; keys: readonly string[] }>();
  readonly #client: Client;
  readonly #onRead: (pod: Pod) => void;
  #reading = 0;

  constructor(client: Client, onRead: (pod: Pod) => void) {
    this.#client = client;
    this.#onRead = onRead;
  }

  /** Reads the pod's crash logs in the background, unless they are cached. */
  want(pod: Pod): void {
    const crash = crashOf(pod);
    const known = this.#read.get(keyOf(pod));
    if (crash === undefined || known?.crash === crash) return;
    if (this.#reading >= READS_AT_ONCE_MAX) return;
    const entry = { crash, keys: known?.keys ?? [] };
    this.#read.set(keyOf(pod), entry);
    this.#reading++;
    void readCrashLogs(this.#client, [pod]).then((logs) => {
      this.#reading--;
      if (this.#read.get(keyOf(pod)) !== entry) return;
      entry.keys = [...new Set([...entry.keys, ...logs.keys()])];
      for (const [key, text] of logs) this.logs.set(key, text);
      this.#onRead(pod);
    });
  }

  forget(pod: Pod): void {
    for (const key of this.#read.get(keyOf(pod))?.keys ?? []) this.logs.delete(key);
    this.#read.delete(keyOf(pod));
  }
}

/** A key that identifies the pod's latest crash. Undefined if no container has terminated. */
function crashOf(pod: Pod): string | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const ends = [...initContainerStatuses, ...containerStatuses]
    .filter(({ state, lastState }) => state?.terminated?.exitCode || lastState?.terminated)
    .map(({ restartCount, state }) => `${restartCount} ${Object.keys(state ?? {}).join()}`);
  return ends.length === 0 ? undefined : `${uidOf(pod)} ${ends.join()}`;
}
