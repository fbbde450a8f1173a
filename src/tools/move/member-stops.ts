// Takes the steps of a move that may stop pods, through the gate.
import type { Pod } from '../../core/api/generated/types.ts';
import { isControlledBy, nameOf, uidOf } from '../../core/api/meta/object.ts';
import { membersOnSide, type MoveSide } from '../../core/api/ordinal/move-record.ts';
import { ordinalOf } from '../../core/api/ordinal/pod-identity.ts';
import { workloadNameOf } from '../stops/read-workload.ts';
import { deleteSparePod, type StopGate } from '../stops/stop-gate.ts';
import { gateOf } from './lost-databases.ts';
import type { MoveOptions } from './move-options.ts';
import { overriddenFieldsPatch } from './plan/shape.ts';
import type { MoveStep, MoveView, WorkloadStep } from './plan/view.ts';
import { changeSet, type MoveCluster } from './site.ts';

export class MemberStops {
  readonly #options: MoveOptions;
  /** A gate remembers which pods it has prepared. */
  readonly #gates = new Map<MoveCluster['client'], StopGate>();
  /** The UIDs of the pods whose writes were paused. */
  readonly #paused = new Set<string>();

  constructor(options: MoveOptions) {
    this.#options = options;
  }

  async carryOut(
    site: MoveCluster,
    view: MoveView,
    step: Extract<MoveStep, { type: 'shape' | 'delete-pod' }>,
  ): Promise<void> {
    const gate = this.#gateOf(site);
    const leaving = leavingPodsOf(view, step.side);
    if (view.record.release?.sentinelsStopFirst) await this.#pauseWrites(site, leaving);
    if (step.type === 'shape') {
      const { set } = view[step.side];
      const spec = overriddenFieldsPatch(set, step.shape);
      await gate.stop(leaving, () => changeSet(site, set, { spec }));
    } else if (leaving.includes(step.pod)) await gate.stop(leaving, () => gate.delete(step.pod));
    else await deleteSparePod(site.client, step.pod);
  }

  /** Sends the request that stops Deployments and CronJobs. */
  async stopWorkloads(
    site: MoveCluster,
    { view, step }: { view: MoveView; step: WorkloadStep },
    request: () => Promise<void>,
  ): Promise<void> {
    const hasData = membersOnSide(view.record, step.side).length > 0;
    const isStopped = (pod: Pod) => {
      const { kind, name } = workloadNameOf(pod) ?? {};
      return step.workloads.some((one) => one.kind === kind && nameOf(one) === name);
    };
    const leaving = hasData ? (view[step.side].group?.pods.filter(isStopped) ?? []) : [];
    await this.#gateOf(site).stop(leaving, request);
  }

  #gateOf(site: MoveCluster): StopGate {
    const gate = this.#gates.get(site.client) ?? gateOf(site, this.#options.operations);
    this.#gates.set(site.client, gate);
    return gate;
  }

  /** Comes after the stop of the Sentinels, which would take a paused primary for a failed one. */
  async #pauseWrites(site: MoveCluster, members: readonly Pod[]): Promise<void> {
    const { operations, signal } = this.#options;
    if (signal.aborted) return;
    const running = members.filter(
      (pod) => pod.status?.phase === 'Running' && !this.#paused.has(uidOf(pod)),
    );
    await Promise.all(running.map(async (pod) => operations.pauseWrites?.(site, pod)));
    for (const pod of running) this.#paused.add(uidOf(pod));
  }
}

/** The pods that the record stops, on the side that has their data. */
function leavingPodsOf(view: MoveView, side: MoveSide): Pod[] {
  const own = membersOnSide(view.record, side);
  const ordinals = view.record.stopped?.ordinals.filter((ordinal) => own.includes(ordinal)) ?? [];
  return view[side].pods.filter(
    (pod) => isControlledBy(pod, view[side].set) && ordinals.includes(ordinalOf(pod)),
  );
}
