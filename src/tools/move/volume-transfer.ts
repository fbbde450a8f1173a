// Manages the volume copies of the members in transit, and tracks their progress.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespacedName, uidOf } from '../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../core/api/meta/quantity.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { firstUidOf } from '../../core/api/ordinal/first-uid.ts';
import {
  otherSide,
  type MoveSide,
  COPY_OF_ANNOTATION,
  annotationOf,
} from '../../core/api/ordinal/move-record.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { commandOf, quotedCommand, type Command } from '../../core/base/pure/command.ts';
import { type Warn } from '../../core/base/pure/warning.ts';
import { notEmptyText, reserveCommand } from '../../core/volume-guard/plan/judge-emptiness.ts';
import {
  isProvisioned,
  UNEXAMINED,
  isUnexamined,
  type LossReason,
} from '../../core/volume-guard/plan/reason.ts';
import { finishVolumeReturns, returnVolume } from '../../core/volume-guard/return-volume.ts';
import { withoutClusterFields } from '../backup/objects/stored-objects.ts';
import { copyRequestsOf, type CopyRoute } from './copy-order.ts';
import { needsAnotherEarlyPass } from './plan/early-passes.ts';
import {
  claimFor,
  effectiveSizeOf,
  COPIED_FROM_ANNOTATION,
  reasonToOverwrite,
} from './plan/new-objects.ts';
import { isCopyOf } from './plan/obstacles.ts';
import type { Transfer, CopyProgress, MoveView } from './plan/view.ts';
import type { VolumeCopySession, PodOperations } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';
import { readStorageClassNames } from './survey.ts';

const LAST_PASSES_MAX = 5;

export interface VolumeTransferOptions {
  readonly operations: PodOperations;
  readonly clock: Clock;
  readonly storageClass?: string | undefined;
  readonly warn: Warn;
}

export interface CopyPassProgress {
  readonly sentBytes: number;
  readonly totalBytes: number;
  readonly tookMs: number;
}

export class VolumeTransfer {
  state: CopyProgress['copy'] = 'none';
  copiedClaims: string[] = [];
  isTriedOut = false;
  /** The side that the copies read from. */
  from: MoveSide | undefined;
  readonly #options: VolumeTransferOptions;
  #copies: VolumeCopySession[] = [];
  #earlyMs: number[] = [];
  #lastPasses = 0;
  readonly #closing: Promise<void>[] = [];

  constructor(options: VolumeTransferOptions) {
    this.#options = options;
  }

  async open(
    sites: Record<MoveSide, MoveCluster>,
    view: MoveView,
    { from, ordinals }: Transfer,
  ): Promise<void> {
    // An earlier copy that lacked a PVC is closed first, because its helper pods still have the
    // other volumes mounted.
    if (this.#copies.length > 0) await this.close();
    const to = otherSide(from);
    this.from = from;
    const route = routeOf(sites, view, from);
    const orders = ordinals.flatMap((ordinal) =>
      copyRequestsOf(route, [ordinal]).map((order) => ({ order, ordinal })),
    );
    for (const { order, ordinal } of orders) {
      if (order.claims.length === 0) continue;
      for (const claim of order.claims) {
        await this.#provide(claim, { site: sites[to], view, to, ordinal });
      }
      const copy = await this.#options.operations.open(order);
      this.#copies.push(copy);
      const reasons: LossReason[] = [];
      for (const source of order.claims)
        reasons.push(
          await this.#admit(source, { site: sites[to], copy, original: view.home.set, to }),
        );
      copy.allow(reasons);
      this.copiedClaims.push(...order.claims.map(nameOf));
    }
    this.state = 'open';
  }

  /** Throws OrdinalError unless the volume that the helper pod has mounted may be overwritten. */
  async #admit(
    source: PersistentVolumeClaim,
    {
      site,
      copy,
      original,
      to,
    }: { site: MoveCluster; copy: VolumeCopySession; original: AnySet; to: MoveSide },
  ): Promise<LossReason> {
    const api = site.client.resource(persistentVolumeClaims);
    const name = namespacedName(source);
    const target = await api.get(name);
    const isStranger = to === 'away' && !isCopyOf(target, original);
    const reason =
      (!isStranger && reasonToOverwrite(target, { source, original })) || (await copy.look(target));
    if (reason.is === 'data') {
      await this.close();
      if (isUnexamined(target))
        this.#options.warn(
          `in ${site.name}, ${await returnVolume(site.client, target, this.#options.clock)}`,
        );
      const there = ({ program, args }: Command) =>
        quotedCommand(program, ...args, ...(site.commandOptions ?? []));
      const keep = commandOf(
        'ordinal',
        'reassign',
        `pvc/${name.name}`,
        '--to',
        `${name.name}-other`,
        '-n',
        name.namespace,
      );
      const action = isUnexamined(target)
        ? `remove those files if nobody needs them, or reserve an empty PersistentVolume there with ${there(reserveCommand(target))}; then run the command again`
        : `keep those files with ${there(keep)}, and run the command again`;
      throw new OrdinalError(
        'ORD_VOLUME_NOT_EMPTY',
        `in ${site.name}, ${notEmptyText(target, reason)}`,
        { action },
      );
    }
    const isRecorded =
      to === 'home' || annotationOf(target, COPIED_FROM_ANNOTATION) === uidOf(source);
    if (reason.is !== 'empty' && isRecorded) return reason;
    // These annotations allow a move to overwrite the data. The patch has preconditions, so that a
    // delayed request cannot mark a PVC that has changed since.
    const { uid, resourceVersion } = target.metadata;
    const annotations = {
      [UNEXAMINED]: null,
      [COPY_OF_ANNOTATION]: firstUidOf(original),
      [COPIED_FROM_ANNOTATION]: uidOf(source),
    };
    await api.patch(name, {
      type: 'merge',
      body: { metadata: { uid, resourceVersion, annotations } },
    });
    return reason;
  }

  /**
   * Starts trial helper pods, so that no member is stopped before it is known that the pods for its
   * copy can run.
   */
  async tryOut(
    sites: Record<MoveSide, MoveCluster>,
    view: MoveView,
    { from, ordinals }: Transfer,
  ): Promise<void> {
    const orders = copyRequestsOf(routeOf(sites, view, from), ordinals);
    for (const order of orders)
      if (order.claims.length > 0) await this.#options.operations.tryOut(order);
    this.isTriedOut = true;
  }

  /** Provides a PVC of sufficient size on the destination side. */
  async #provide(
    claim: PersistentVolumeClaim,
    {
      site,
      view,
      to,
      ordinal,
    }: { site: MoveCluster; view: MoveView; to: MoveSide; ordinal: number },
  ): Promise<void> {
    const api = site.client.resource(persistentVolumeClaims);
    const name = namespacedName(claim);
    const there = view[to].claims.find((pvc) => nameOf(pvc) === nameOf(claim));
    const room = effectiveSizeOf(claim);
    const original = view.home.set;
    if (!there) {
      await finishVolumeReturns(site.client, this.#options.clock);
      const classes = {
        known: await readStorageClassNames(site),
        chosen: this.#options.storageClass,
      };
      const wasProvisioned = isProvisioned(claim);
      const wanted = { set: view[to].set, ordinal, room, original, classes, wasProvisioned };
      await api.create(claimFor(withoutClusterFields(claim) as PersistentVolumeClaim, wanted));
    } else if (isTerminating(there) || (to === 'away' && !isCopyOf(there, original))) {
      const why = isTerminating(there) ? 'is being deleted' : 'contains other data';
      throw new OrdinalError(
        'ORD_MOVE_REFUSED',
        `the PVC ${nameOf(claim)} in ${site.name} ${why}`,
        {
          action: 'run the command again when that PVC is gone',
        },
      );
    } else if (compareQuantities(parseQuantity(effectiveSizeOf(there)), parseQuantity(room)) < 0) {
      const body = { spec: { resources: { requests: { storage: room } } } };
      // A failed expansion is only a warning, because the data may still fit.
      await api.patch(name, { type: 'merge', body }).catch((error: unknown) => {
        this.#options.warn(
          `the PVC ${nameOf(claim)} in ${site.name} could not be expanded: ${errorMessage(error)}`,
        );
      });
    }
  }

  async pass(isLast: boolean): Promise<CopyPassProgress> {
    const { clock } = this.#options;
    const startMs = monotonicMs(clock);
    const results = await Promise.all(this.#copies.map((copy) => copy.pass(isLast)));
    const tookMs = monotonicMs(clock) - startMs;
    const sum = (field: 'sentBytes' | 'totalBytes') =>
      results.reduce((total, result) => total + result[field], 0);
    const progress = { sentBytes: sum('sentBytes'), totalBytes: sum('totalBytes'), tookMs };
    if (!isLast) {
      this.state = needsAnotherEarlyPass(progress, this.#earlyMs) ? 'open' : 'close';
      this.#earlyMs.push(tookMs);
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
    return progress;
  }

  /** Requires another early pass, because the members have kept writing for a while. */
  age(): void {
    if (this.state === 'close') this.state = 'open';
  }

  /** Invalidates the final pass, because a member has run at the source since. */
  doubt(): void {
    if (this.state === 'whole') this.state = 'close';
  }

  /** A pod may run on that side, and change files that the copies rely on. */
  disturb(side: MoveSide): void {
    if (side === this.from) this.doubt();
    else this.drop();
  }

  /** Discards the copies without waiting for their helper pods. */
  drop(): void {
    this.#closing.push(...this.#copies.map((copy) => copy.close()));
    this.#copies = [];
    this.#earlyMs = [];
    this.#lastPasses = 0;
    this.state = 'none';
    this.copiedClaims = [];
    this.from = undefined;
    this.isTriedOut = false;
  }

  /** Resolves when all helper pods are gone. */
  async close(): Promise<void> {
    this.drop();
    await Promise.all(this.#closing);
  }
}

function routeOf(sites: Record<MoveSide, MoveCluster>, view: MoveView, from: MoveSide): CopyRoute {
  const to = otherSide(from);
  const { record } = view;
  return {
    from: { ...view[from], site: sites[from] },
    to: { ...view[to], site: sites[to] },
    record,
  };
}
