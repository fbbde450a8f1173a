// Lets the heap grow while a large stream passes through this process.
//
// V8 counts each buffer of a stream against the limit of the old generation. With a small heap,
// that starts a full collection every 10 MB, which costs more than the transfer itself. With more
// room, the buffers are freed by the cheap collections of the young generation.
import v8 from 'node:v8';

/** Streams shorter than this do not change the V8 settings. */
const BULK_BYTES = 4 * 2 ** 20;
/**
 * The extra heap room for a transfer. It exceeds the 32 MiB of buffers at which V8 collects the
 * young generation.
 */
const ROOM_BYTES = 64 * 2 ** 20;
/** The minimum heap growth in percent. On a large heap, this already provides ROOM_BYTES. */
const GROWTH_PERCENT_MIN = 30;

/** The number of large streams that are running in each V8 instance, whose flags they share. */
const running = new WeakMap<Engine, number>();

export interface BulkTransfer {
  readonly add: (piece: Uint8Array) => void;
  /**
   * Ends the transfer. It must be called, because V8 rejects cached code for as long as a transfer
   * keeps a V8 flag changed.
   */
  readonly end: () => void;
}

interface Engine {
  getHeapStatistics(): { used_heap_size: number };
  setFlagsFromString(flag: string): void;
}

export function bulkTransfer(engine: Engine = v8): BulkTransfer {
  const setGrowth = (percent: number) =>
    engine.setFlagsFromString(`--heap-growing-percent=${percent}`);
  const count = (change: 1 | -1) => {
    const streams = (running.get(engine) ?? 0) + change;
    running.set(engine, streams);
    return streams;
  };
  let bytes = 0;
  let state: 'small' | 'bulk' | 'ended' = 'small';
  return {
    add(piece) {
      bytes += piece.length;
      if (state !== 'small' || bytes < BULK_BYTES) return;
      state = 'bulk';
      if (count(1) > 1) return;
      const percent = Math.round((100 * ROOM_BYTES) / engine.getHeapStatistics().used_heap_size);
      if (percent > GROWTH_PERCENT_MIN) setGrowth(percent);
    },
    end() {
      if (state === 'bulk' && count(-1) === 0) setGrowth(0);
      state = 'ended';
    },
  };
}
