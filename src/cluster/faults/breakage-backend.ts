// What the controller of breakage has done by others. All throw Error with the reason when it is
// not possible, and may be called again for what is so already.
import type { PersistentVolume, Pod } from '../../core/api/generated/types.ts';
import type { Breakage } from '../../core/api/ordinal/breakage.ts';

export type NodeBreakage = Extract<Breakage, 'cut' | 'stop' | 'power-loss'>;

export interface BreakageBackend {
  breakNode(name: string, breakage: NodeBreakage, isBroken: boolean): Promise<void>;
  /** Sends SIGKILL to all running containers of the pod, and resolves when they have ended. */
  killPod(pod: Pod): Promise<void>;
  /**
   * Has containers stand still that were started until `sinceMs`; undefined: none. Those that are
   * started again are well. Returns whether any stands still.
   */
  freezePod(pod: Pod, sinceMs: number | undefined): Promise<boolean>;
  fillVolume(volume: PersistentVolume, isFull: boolean): Promise<void>;
}
