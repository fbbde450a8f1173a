// The operations that inject faults. They are idempotent, and throw Error if they are not possible.
import type { PersistentVolume, Pod } from '../../core/api/generated/types.ts';
import type { Breakage } from '../../core/api/ordinal/breakage.ts';

export type NodeFault = Extract<Breakage, 'cut' | 'stop' | 'power-loss'>;

export interface FaultBackend {
  breakNode(name: string, breakage: NodeFault, isBroken: boolean): Promise<void>;
  /** Sends SIGKILL to all running containers of the pod, and resolves when they have ended. */
  killPod(pod: Pod): Promise<void>;
  /**
   * Freezes the containers that started by `sinceMs`, or thaws all containers if `sinceMs` is
   * undefined. Restarted containers are not frozen. Returns whether any container is frozen.
   */
  freezePod(pod: Pod, sinceMs: number | undefined): Promise<boolean>;
  fillVolume(volume: PersistentVolume, isFull: boolean): Promise<void>;
}
