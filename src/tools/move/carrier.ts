// The copies of the members that are on their way, and how far they have come.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../core/api/meta/quantity.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { portable } from '../backup/objects/stored-objects.ts';
import { steadyMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { copyOrderOf, type CopyRoute } from './copy-order.ts';
import type { Copy, PodOperations } from './pod-operations.ts';
import { claimFor, roomOf } from './plan/new-objects.ts';
import type { Passage, Progress, View } from './plan/view.ts';
import { isCopyOf } from './plan/obstacles.ts';
import { otherSide, type Side } from '../../core/api/ordinal/move-record.ts';
import type { Site } from './site.ts';
import { classesAt } from './survey.ts';

/** A pass that is no longer leaves little for the last one. */
const SHORT_PASS_MS = 500;
/** A member may write faster than can be copied. */
const EARLY_PASSES_MAX = 6;
const LAST_PASSES_MAX = 5;

export interface CarrierOptions {
  readonly operations: PodOperations;
  readonly clock: Clock;
  readonly storageClass?: string | undefined;
  readonly warn: (message: string) => void;
}

export interface Pass {
  readonly sentBytes: number;
  readonly totalBytes: number;
  readonly tookMs: number;
}

export class Carrier {
  state: Progress['copy'] = 'none';
  copiedClaims: string[] = [];
  isTriedOut = false;
  /** The side that it reads. */
  from: Side | undefined;
  readonly #options: CarrierOptions;
  #copies: Copy[] = [];
  #earlyMs: number[] = [];
  #lastPasses = 0;
  readonly #closing: Promise<void>[] = [];

  constructor(options: CarrierOptions) {
    this.#options = options;
  }

  async open(sites: Record<Side, Site>, view: View, { from, ordinals }: Passage): Promise<void> {
    // The helper pods of a copy that lacks a PVC still have the other volumes.
    if (this.#copies.length > 0) await this.close();
    const to = otherSide(from);
    this.from = from;
    for (const ordinal of ordinals) {
      const order = copyOrderOf(routeOf(sites, view, from), ordinal);
      if (order.claims.length === 0) continue;
      for (const claim of order.claims) {
        await this.#provide(claim, { site: sites[to], view, to, ordinal });
      }
      this.#copies.push(await this.#options.operations.open(order));
      this.copiedClaims.push(...order.claims.map(nameOf));
    }
    this.state = 'open';
  }

  /** No member is stopped before pods for its copy have been seen to run. */
  async tryOut(sites: Record<Side, Site>, view: View, { from, ordinals }: Passage): Promise<void> {
    const orders = ordinals.map((ordinal) => copyOrderOf(routeOf(sites, view, from), ordinal));
    for (const order of orders)
      if (order.claims.length > 0) await this.#options.operations.tryOut(order);
    this.isTriedOut = true;
  }

  /** A claim at the other side that may be written over, and has room. */
  async #provide(
    claim: PersistentVolumeClaim,
    { site, view, to, ordinal }: { site: Site; view: View; to: Side; ordinal: number },
  ): Promise<void> {
    const api = site.client.resource(persistentVolumeClaims);
    const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
    const there = view[to].claims.find((one) => nameOf(one) === name.name);
    const [room, original] = [roomOf(claim), view.home.set];
    if (!there) {
      const classes = { known: await classesAt(site), chosen: this.#options.storageClass };
      const wanted = { set: view[to].set, ordinal, room, original, classes };
      await api.create(claimFor(portable(claim) as PersistentVolumeClaim, wanted));
    } else if (isTerminating(there) || (to === 'away' && !isCopyOf(there, original))) {
      const why = isTerminating(there) ? 'is being deleted' : 'contains other data';
      throw new OrdinalError('ORD_MOVE_REFUSED', `the PVC ${name.name} in ${site.name} ${why}`, {
        action: 'run the command again when that PVC is gone',
      });
    } else if (compareQuantities(parseQuantity(roomOf(there)), parseQuantity(room)) < 0) {
      const body = { spec: { resources: { requests: { storage: room } } } };
      // The data may fit all the same.
      await api.patch(name, { type: 'merge', body }).catch((error: unknown) => {
        this.#options.warn(
          `the PVC ${name.name} in ${site.name} could not be expanded: ${errorMessage(error)}`,
        );
      });
    }
  }

  async pass(isLast: boolean): Promise<Pass> {
    const { clock } = this.#options;
    const startMs = steadyMs(clock);
    const results = await Promise.all(this.#copies.map((copy) => copy.pass(isLast)));
    const tookMs = steadyMs(clock) - startMs;
    if (!isLast) {
      const gains = tookMs < 0.7 * (this.#earlyMs.at(-1) ?? Infinity);
      const isWorthMore = this.#earlyMs.push(tookMs) < EARLY_PASSES_MAX && gains;
      this.state = tookMs > SHORT_PASS_MS && isWorthMore ? 'open' : 'close';
    } else if (results.every(({ isQuiet }) => isQuiet)) this.state = 'whole';
    else if (++this.#lastPasses >= LAST_PASSES_MAX) {
      throw new OrdinalError(
        'ORD_MOVE_REFUSED',
        'a volume keeps changing although its member has stopped',
        {
          action: 'stop whatever else has mounted it',
        },
      );
    }
    const sum = (field: 'sentBytes' | 'totalBytes') =>
      results.reduce((total, result) => total + result[field], 0);
    return { sentBytes: sum('sentBytes'), totalBytes: sum('totalBytes'), tookMs };
  }

  /** The members have run on for a while. */
  age(): void {
    if (this.state === 'close') this.state = 'open';
  }

  /** A member has run at the source, so a pass that was the last one no longer is. */
  doubt(): void {
    if (this.state === 'whole') this.state = 'close';
  }

  /** Returns at once. */
  drop(): void {
    this.#closing.push(...this.#copies.map((copy) => copy.close()));
    [this.#copies, this.#earlyMs, this.#lastPasses] = [[], [], 0];
    [this.state, this.copiedClaims, this.from] = ['none', [], undefined];
    this.isTriedOut = false;
  }

  /** Resolves when all its pods are gone. */
  async close(): Promise<void> {
    this.drop();
    await Promise.all(this.#closing);
  }
}

function routeOf(sites: Record<Side, Site>, view: View, from: Side): CopyRoute {
  const to = otherSide(from);
  const { record } = view;
  return {
    from: { ...view[from], site: sites[from] },
    to: { ...view[to], site: sites[to] },
    record,
  };
}
