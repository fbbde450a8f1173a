// Follows the log of a container across connections that a load balancer closes while the log is
// quiet. The kubelet's timestamps tell which lines were passed on before.
import { monotonicMs, type Clock } from '../base/clock.ts';

/** Requests the log with these query parameters. */
export type OpenLog = (query: Record<string, string>) => Promise<AsyncIterable<Buffer>>;

/**
 * A connection that breaks sooner after its last output is an error. Lines may have been in flight,
 * and timestamps cannot tell which.
 */
const QUIET_MS = 2000;

/** Yields the bytes of the log until the container ends. Throws if a request fails. */
export async function* followLog(
  open: OpenLog,
  { tail, clock }: { readonly tail?: number | undefined; readonly clock: Clock },
): AsyncGenerator<Buffer> {
  const position = new LogPosition();
  const request = (query: Record<string, string>) => open({ ...query, timestamps: 'true' });
  // Without a line to print, the last one marks where the new ones begin.
  if (tail === 0) for await (const piece of await request({ tailLines: '1' })) position.take(piece);
  let query = tail ? { tailLines: `${tail}` } : position.resume();
  for (;;) {
    const pieces = await request({ ...query, follow: 'true' });
    let lastMs = monotonicMs(clock);
    try {
      for await (const piece of pieces) {
        yield position.take(piece);
        lastMs = monotonicMs(clock);
      }
      yield position.rest();
      return;
    } catch (error) {
      if (monotonicMs(clock) - lastMs < QUIET_MS) throw error;
      query = position.resume();
    }
  }
}

const STAMP = /^(\d{4}-\d\d-\d\dT[\d:]{8})(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /;
/** What may yet become a timestamp. */
const STAMP_BEGUN = /^\d[\dT:.Z+-]{0,34}$/;

/** Removes the timestamps of a log, and the bytes that an earlier connection has delivered. */
class LogPosition {
  /**
   * The newest timestamp in nanoseconds, and how many bytes had it. Lines without one count too.
   */
  #newest = { ns: 0n, bytes: 0 };
  #delivered: { ns: bigint; bytes: number } | undefined;
  /** The timestamp of the line that has begun. */
  #lineNs: bigint | undefined;
  #undecided = '';

  take(piece: Buffer): Buffer {
    const text = this.#undecided + piece.toString('latin1');
    this.#undecided = '';
    return Buffer.from(
      text.replaceAll(/[^\n]*\n|[^\n]+/g, (part) => this.#newOf(part)),
      'latin1',
    );
  }

  rest(): Buffer {
    return Buffer.from(this.#undecided, 'latin1');
  }

  /** Returns the query for the next connection. */
  resume(): Record<string, string> {
    const { ns, bytes } = this.#newest;
    // `tailLines` may have left out lines with this timestamp, so count only where that is needed.
    const isWhole = ns > 0n && this.#lineNs === undefined;
    this.#delivered = { ns, bytes: isWhole ? Infinity : bytes };
    this.#lineNs = undefined;
    this.#undecided = '';
    if (ns === 0n) return {};
    // The API takes whole seconds.
    const since = new Date(Number(ns / 1_000_000_000n) * 1000);
    return { sinceTime: since.toISOString().replace('.000', '') };
  }

  /** `part` is a line, its beginning or its continuation. */
  #newOf(part: string): string {
    if (this.#lineNs === undefined && STAMP_BEGUN.test(part)) {
      this.#undecided = part;
      return '';
    }
    const stamp = this.#lineNs === undefined ? STAMP.exec(part) : null;
    const ns = stamp ? nanoseconds(stamp) : (this.#lineNs ?? this.#newest.ns);
    this.#lineNs = part.endsWith('\n') ? undefined : ns;
    const text = this.#undelivered(ns, part.slice(stamp?.[0].length ?? 0));
    if (ns > this.#newest.ns) this.#newest = { ns, bytes: 0 };
    if (ns === this.#newest.ns) this.#newest.bytes += text.length;
    return text;
  }

  #undelivered(ns: bigint, text: string): string {
    const delivered = this.#delivered;
    if (!delivered || ns > delivered.ns) return text;
    if (ns < delivered.ns) return '';
    const skipped = Math.min(delivered.bytes, text.length);
    delivered.bytes -= skipped;
    return text.slice(skipped);
  }
}

const nanoseconds = ([, seconds, fraction = '', zone]: RegExpExecArray) =>
  BigInt(Date.parse(`${seconds}${zone}`) || 0) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
