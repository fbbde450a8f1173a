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
import { loadSchemaCompilers } from '../../../src/cluster/apiserver/custom-resources/load-schema-compilers.ts';
import { fnv32 } from '../../../src/core/api/meta/fnv.ts';
import { nameOf } from '../../../src/core/api/meta/object.ts';
import { errorMessage } from '../../../src/core/base/errors.ts';
import { seededRandom, type Random, systemRandom } from '../../../src/core/base/random.ts';
import { backedUpFiles } from '../../support/ledger/backed-up-files.ts';
import {
  filesIn,
  isSafe,
  DataLedger,
  type CountedFiles,
} from '../../support/ledger/data-ledger.ts';
import { makeFolderIn } from '../../support/run-folder/folder-in.ts';
import type { Violation } from '../world.ts';
import { Command, type CommandOptions } from './command.ts';
import { drawOutage, OF_OUTAGE, type Outage } from './network.ts';
import { Site } from './site.ts';
import { VirtualTime } from './virtual-time.ts';

export interface BackupRun {
  readonly violation: Violation | undefined;
  readonly trace: readonly string[];
  /** Commands that were killed or interrupted. */
  readonly interruptions: number;
}

/** By then the cluster has deleted what a killed command left. */
export const LEASE_OVER_MS = 75_000;

/** A generator, with the usual ways to draw from it. */
export class Dice {
  readonly random: Random;

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  oneIn = (count: number) => this.random.integer(count) === 0;
  pick = <T>(values: readonly T[]) => values[this.random.integer(values.length)]!;
}

export class Violated extends Error {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(message);
    this.invariant = invariant;
  }
}

/** Its own generator draws only the story. What depends on timing gets another one. */
export class Stage extends Dice {
  readonly time = new VirtualTime();
  // Restores flush their volumes, which costs nothing in memory.
  readonly directory = existsSync('/dev/shm')
    ? makeFolderIn('/dev/shm')
    : mkdtempSync(join(tmpdir(), 'ordinal-sim-'));
  readonly trace: string[] = [];
  readonly killed = new Map<Command, Promise<unknown>>();
  /** Whether the last command has met an outage. */
  hadOutage = false;
  /** It counts the volumes of all sites, by their directories. */
  readonly ledger = new DataLedger({
    volumes: () => this.#volumes(),
    backedUp: () => backedUpFiles(join(this.directory, 'backups')),
  });
  readonly #seed: number;
  readonly #isScripted: boolean;
  readonly #sites: Site[] = [];
  #commands = 0;
  #interruptions = 0;

  /**
   * A scripted test has only the outages that it names, and fails if a fault of it never occurs.
   */
  constructor(seed: number, { isScripted = false } = {}) {
    super(seed);
    this.#seed = seed;
    this.#isScripted = isScripted;
  }

  /** For the next command. It does not depend on how much the earlier ones have drawn. */
  diceFor(purpose: string): Dice {
    return new Dice(fnv32(`${this.#seed} ${this.#commands} ${purpose}`));
  }

  async #volumes(): Promise<Map<string, CountedFiles>> {
    const found = new Map<string, CountedFiles>();
    for (const site of this.#sites) {
      for (const volume of (await site.list('v1', 'PersistentVolume')).filter(isSafe)) {
        const directory = site.directoryOfVolume(nameOf(volume));
        found.set(directory, filesIn(directory));
      }
    }
    return found;
  }

  async checkLedger(): Promise<void> {
    const missing = await this.ledger.missing();
    if (missing.length > 0) throw new Violated('noFileIsLost', missing.join(', '));
  }

  async startSite(name: string, salt: number): Promise<Site> {
    await loadSchemaCompilers();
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
    // The names of Jobs decide the order of lists.
    const realRandom = { ...systemRandom };
    Object.assign(systemRandom, this.diceFor('names').random);
    let violation: Violation | undefined;
    try {
      await story();
      await this.checkLedger();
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
        Object.assign(systemRandom, realRandom);
      }
      rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
    }
    return { violation, trace: this.trace, interruptions: this.#interruptions };
  }

  /** Returns the command's warnings, or undefined if it was struck. Throws what it throws. */
  async command(
    title: string,
    options: Omit<CommandOptions, 'time' | 'outage'> & { readonly outage?: Outage | undefined },
    call: (command: Command) => Promise<unknown>,
  ): Promise<string[] | undefined> {
    const { time } = this;
    const dice = this.diceFor('faults');
    this.#commands++;
    const outage = this.#isScripted ? options.outage : drawOutage(dice.random);
    const command = new Command({ ...options, time, outage });
    const faults = [options.interruption, outage].flatMap((one) =>
      one ? `(${Object.values(one).join(' ')})` : [],
    );
    this.trace.push([title, ...faults].join(' '));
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
      this.hadOutage = command.hadOutage;
      this.trace.push(...command.warnings.map((warning) => `  ${warning}`));
    }
    const isMissed =
      (options.interruption?.step instanceof RegExp && !command.wasStruck) ||
      (options.outage && !command.hadOutage);
    if (isMissed) throw new Violated('followsScript', `a fault of ${title} has not occurred`);
    if (!command.wasStruck) checkOutlasted(command);
    if (!command.wasStruck) return command.warnings;
    this.#interruptions++;
    await time.pass(dice.oneIn(3) ? LEASE_OVER_MS : 10);
    return undefined;
  }
}

function checkOutlasted({ warnings }: Command, error = ''): void {
  const losses = warnings.filter((line) => /^(left out|not restored):/.test(line));
  const blamed = [error, ...losses].find((line) => OF_OUTAGE.test(line));
  if (blamed) throw new Violated('outlastsOutages', blamed);
}
