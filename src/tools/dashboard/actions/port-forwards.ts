// Ports of pods and Services on this machine, each a long-running `kubectl port-forward`.
import type { PortForward, Ref } from '../protocol.ts';
import type { Invocation, ProgramRunner } from './job.ts';

export class PortForwards {
  readonly #open = new Map<PortForward, { stopping: AbortController; pods: Set<string> }>();
  readonly #programs: ProgramRunner;
  readonly #signal: AbortSignal;
  readonly #onChange: () => void;

  constructor(programs: ProgramRunner, options: { signal: AbortSignal; onChange: () => void }) {
    this.#programs = programs;
    this.#signal = options.signal;
    this.#onChange = options.onChange;
  }

  list(): PortForward[] {
    return [...this.#open.keys()];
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
      let forward: PortForward | undefined;
      let said = '';
      const onOutput = (text: string) => {
        if (forward) return;
        said += text;
        const address = /Forwarding from (127\.0\.0\.1:\d+) /.exec(said)?.[1];
        if (address === undefined) return;
        forward = { ...target, url: `http://${address}/` };
        this.#open.set(forward, { stopping, pods: new Set(podUids) });
        this.#onChange();
        resolve(forward);
      };
      const onEnd = () => {
        if (forward) this.#open.delete(forward);
        this.#onChange();
        reject(new Error(said.trim() || 'kubectl has exited'));
      };
      this.#programs.run(command, { onOutput, signal }).then(onEnd, onEnd);
    });
  }

  stop(url: string): void {
    for (const [forward, { stopping }] of this.#open) if (forward.url === url) stopping.abort();
  }

  /**
   * Stops the port-forwards whose last pod was this deleted pod. kubectl itself would notice only
   * when the next connection fails.
   */
  forgetPod(uid: string): void {
    for (const { stopping, pods } of this.#open.values())
      if (pods.delete(uid) && pods.size === 0) stopping.abort();
  }
}
