// Where each fault can run, and what it destroys on purpose.
import type { FaultName } from './schedule.ts';

interface Traits {
  /** The fault touches only the application's namespace, so it also runs with `--context`. */
  readonly isWithinNamespace: boolean;
  /**
   * What the fault destroys on purpose. Such files are not reported as `files-lost`. `old-writes`
   * destroys files too, but how much is lost depends on a file's size or a snapshot's age, so
   * `--max-loss` does not accept that loss.
   */
  readonly destroys: 'nothing' | 'files' | 'old-writes';
}

export const FAULT_TRAITS: Readonly<Record<FaultName, Traits>> = {
  restart: { isWithinNamespace: true, destroys: 'nothing' },
  crash: { isWithinNamespace: false, destroys: 'nothing' },
  'stop-all': { isWithinNamespace: true, destroys: 'nothing' },
  pause: { isWithinNamespace: false, destroys: 'nothing' },
  partition: { isWithinNamespace: false, destroys: 'nothing' },
  'power-loss': { isWithinNamespace: false, destroys: 'nothing' },
  drain: { isWithinNamespace: false, destroys: 'nothing' },
  upgrade: { isWithinNamespace: true, destroys: 'nothing' },
  'rolling-restart': { isWithinNamespace: true, destroys: 'nothing' },
  'scale-down': { isWithinNamespace: true, destroys: 'nothing' },
  'disk-full': { isWithinNamespace: false, destroys: 'nothing' },
  snapshot: { isWithinNamespace: true, destroys: 'nothing' },
  'empty-disk': { isWithinNamespace: true, destroys: 'files' },
  'old-disk': { isWithinNamespace: true, destroys: 'old-writes' },
  truncate: { isWithinNamespace: false, destroys: 'old-writes' },
  'flip-bit': { isWithinNamespace: false, destroys: 'old-writes' },
  restore: { isWithinNamespace: false, destroys: 'nothing' },
  reinstall: { isWithinNamespace: true, destroys: 'nothing' },
};

/** A saved history may have a fault that this version does not know. */
export const dataDestroyedBy = (fault: FaultName | undefined) =>
  fault && Object.hasOwn(FAULT_TRAITS, fault) ? FAULT_TRAITS[fault].destroys : 'nothing';
