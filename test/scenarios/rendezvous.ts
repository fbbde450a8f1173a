// Lets concurrent runs of a scenario meet, so that they can share one disruption of a node.

interface Step {
  arrived: number;
  readonly done: Promise<unknown>;
  readonly start: () => void;
}

export class Rendezvous {
  #participants: number;
  readonly #steps = new Map<string, Step>();
  #cleanUp: (() => Promise<unknown>) | undefined;

  constructor(participants: number) {
    this.#participants = participants;
  }

  async meet(name: string, action: () => Promise<unknown>): Promise<void> {
    let start = () => {};
    const step = this.#steps.get(name) ?? {
      arrived: 0,
      done: new Promise<void>((resolve) => (start = resolve)).then(action),
      start,
    };
    this.#steps.set(name, step);
    step.arrived++;
    this.#release();
    await step.done;
  }

  afterAllRuns(cleanUp: () => Promise<unknown>): void {
    this.#cleanUp = cleanUp;
  }

  /** A run that has finished or failed is no longer waited for. */
  async leave(): Promise<void> {
    this.#participants--;
    this.#release();
    if (this.#participants > 0) return;
    this.#steps.clear();
    await this.#cleanUp?.();
  }

  #release(): void {
    for (const step of this.#steps.values()) if (step.arrived >= this.#participants) step.start();
  }
}
