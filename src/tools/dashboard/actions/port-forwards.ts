// Ports of pods and Services on this machine, each a long-running `kubectl port-forward`.
import type { PortForward } from '../action-protocol.ts';
import type { Ref } from '../protocol.ts';
import type { Invocation, ProgramRunner, RunOptions } from './job.ts';

interface Entry {
  view: PortForward;
  readonly stopping: AbortController;
  readonly pods: Set<string>;
}

/** Only the end of kubectl's errors is kept, because each connection may add one. */
const PROBLEM_LENGTH_MAX = 1000;

/** A forwarding that has failed stays listed with its reason, until the user stops it. */
export class PortForwards {
  readonly #open = new Set<Entry>();
  readonly #programs: ProgramRunner;
  readonly #signal: AbortSignal;
  readonly #onChange: () => void;

  constructor(programs: ProgramRunner, options: { signal: AbortSignal; onChange: () => void }) {
    this.#programs = programs;
    this.#signal = options.signal;
    this.#onChange = options.onChange;
  }

  list(): PortForward[] {
    return [...this.#open].map(({ view }) => view);
  }

  /** Resolves when the port is open, and throws kubectl's error otherwise. */
  open(
    target: Ref & { readonly port: number },
    command: Invocation,
    podUids: readonly string[],
  ): Promise<PortForward> {
    const stopping = new AbortController();
    const signal = AbortSignal.any([stopping.signal, this.#signal]);
    return new Promise((resolve, reject) => {
      let entry: Entry | undefined;
      let said = '';
      const onOutput: RunOptions['onOutput'] = (text, stream) => {
        if (entry) {
          const problem = `${entry.view.problem ?? ''}${text}`.slice(-PROBLEM_LENGTH_MAX);
          return stream === 'stderr' ? this.#update(entry, { problem }) : undefined;
        }
        said += text;
        const address = /Forwarding from (127\.0\.0\.1:\d+) /.exec(said)?.[1];
        if (address === undefined) return;
        entry = {
          view: { ...target, url: `http://${address}/` },
          stopping,
          pods: new Set(podUids),
        };
        this.#open.add(entry);
        this.#onChange();
        resolve(entry.view);
      };
      const onEnd = () => {
        if (!entry) return reject(new Error(said.trim() || 'kubectl has exited'));
        this.#update(entry, {
          hasEnded: true,
          problem: entry.view.problem ?? 'kubectl has exited.',
        });
      };
      this.#programs.run(command, { onOutput, signal }).then(onEnd, onEnd);
    });
  }

  stop(url: string): void {
    for (const entry of this.#open) {
      if (entry.view.url === url && this.#open.delete(entry)) entry.stopping.abort();
    }
    this.#onChange();
  }

  /**
   * Stops the port-forwards whose last pod was this deleted pod. kubectl itself would notice only
   * when the next connection fails.
   */
  forgetPod(uid: string): void {
    for (const entry of this.#open) {
      if (!entry.pods.delete(uid) || entry.pods.size > 0 || entry.view.hasEnded) continue;
      this.#update(entry, { problem: 'Its pod was deleted.' });
      entry.stopping.abort();
    }
  }

  #update(entry: Entry, change: Partial<PortForward>): void {
    entry.view = { ...entry.view, ...change };
    this.#onChange();
  }
}
