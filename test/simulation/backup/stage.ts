// What every run of the backup simulation needs: clusters under a virtual clock, a directory for
// their volumes, and the cleanup of both.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
// The cluster loads these on first use, in real time, which the virtual clock would not wait for.
import '../../../src/core/api/meta/parse-yaml.ts';
import '../../../src/cluster/controllers/deployment/deployment-controller.ts';
import '../../../src/cluster/controllers/job/job-controller.ts';
import '../../../src/cluster/controllers/replicaset/replicaset-controller.ts';
import '../../../src/cluster/controllers/ttlafterfinished/ttlafterfinished-controller.ts';
import '../../../src/cluster/controllers/volumesnapshot/volumegroupsnapshot-controller.ts';
import { loadEngines } from '../../../src/cluster/apiserver/custom-resources/load-engines.ts';
import { errorMessage } from '../../../src/core/base/errors.ts';
import { seededRandom, type Random } from '../../../src/core/base/random.ts';
import type { Violation } from '../world.ts';
import { Command, type CommandOptions } from './command.ts';
import { drawOutage, OF_OUTAGE } from './network.ts';
import { Site } from './site.ts';
import { VirtualTime } from './virtual-time.ts';

export interface BackupRun {
  readonly violation: Violation | undefined;
  readonly trace: readonly string[];
  /** Commands that were killed or interrupted. */
  readonly blows: number;
}

/** By then the cluster has deleted what a killed command left. */
export const LEASE_OVER_MS = 75_000;

/** The seeds below this one have no outages, because tests rely on their exact course. */
const FIRST_SEED_WITH_OUTAGES = 20;

export class Violated extends Error {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(message);
    this.invariant = invariant;
  }
}

export class Stage {
  readonly time = new VirtualTime();
  readonly random: Random;
  // Restores flush their volumes, which costs nothing in memory.
  readonly directory = mkdtempSync(
    join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'ordinal-sim-'),
  );
  readonly trace: string[] = [];
  readonly killed = new Map<Command, Promise<unknown>>();
  /** Whether an outage was drawn for the last command. */
  hadOutage = false;
  readonly #seed: number;
  readonly #sites: Site[] = [];
  readonly #outages: Random;
  #blows = 0;

  constructor(seed: number) {
    [this.#seed, this.random] = [seed, seededRandom(seed)];
    this.#outages = seededRandom(seed ^ 0x3c3c3c);
  }

  oneIn = (count: number) => this.random.integer(count) === 0;
  pick = <T>(values: readonly T[]) => values[this.random.integer(values.length)]!;

  async startSite(name: string, salt: number): Promise<Site> {
    await loadEngines();
    const { time, directory } = this;
    const site = await Site.start({
      name,
      time,
      directory,
      random: seededRandom(this.#seed ^ salt),
    });
    this.#sites.push(site);
    return site;
  }

  /** Call it when the sites have started. */
  async play(story: () => Promise<void>): Promise<BackupRun> {
    const { time } = this;
    time.start();
    let violation: Violation | undefined;
    try {
      await story();
    } catch (error) {
      const invariant = error instanceof Violated ? error.invariant : 'noInternalErrors';
      const message = error instanceof Violated ? error.message : String((error as Error).stack);
      violation = { invariant, message };
    } finally {
      try {
        for (const command of this.killed.keys()) command.bury();
        await time.complete(Promise.allSettled(this.killed.values()));
        // A controller that is in the middle of a sync may need the clock to finish it.
        await time.complete(Promise.all(this.#sites.map((site) => site.stop())));
      } finally {
        time.stop();
      }
      rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
    }
    return { violation, trace: this.trace, blows: this.#blows };
  }

  /** Returns the command's warnings, or undefined if it was struck. Throws what it throws. */
  async command(
    title: string,
    options: Omit<CommandOptions, 'time' | 'outage'>,
    call: (command: Command) => Promise<unknown>,
  ): Promise<string[] | undefined> {
    const { time } = this;
    const outage = this.#seed < FIRST_SEED_WITH_OUTAGES ? undefined : drawOutage(this.#outages);
    this.hadOutage = outage !== undefined;
    const command = new Command({ ...options, time, outage });
    this.trace.push(
      `${title} ${JSON.stringify(options.blow ?? '')} ${JSON.stringify(outage ?? '')}`,
    );
    const running = call(command);
    try {
      const outcome = await time.complete(Promise.race([running, command.killed]));
      if (outcome === 'killed')
        this.killed.set(
          command,
          running.catch(() => {}),
        );
    } catch (error) {
      this.trace.push(`  failed: ${errorMessage(error)}`);
      if (!command.wasStruck) checkOutlasted(command, errorMessage(error));
      if (!command.wasStruck) throw Object.assign(error as Error, { warnings: command.warnings });
    } finally {
      this.trace.push(...command.warnings.map((warning) => `  ${warning}`));
    }
    if (!command.wasStruck) checkOutlasted(command);
    if (!command.wasStruck) return command.warnings;
    this.#blows++;
    await time.pass(this.oneIn(3) ? LEASE_OVER_MS : 10);
    return undefined;
  }
}

function checkOutlasted({ warnings }: Command, error = ''): void {
  const losses = warnings.filter((line) => /^(left out|not restored):/.test(line));
  const blamed = [error, ...losses].find((line) => OF_OUTAGE.test(line));
  if (blamed) throw new Violated('outlastsOutages', blamed);
}
