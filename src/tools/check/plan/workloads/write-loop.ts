// The shell script that runs `--write` again and again, and the reader of its log.
import { parseTime } from '../../../../core/base/pure/time.ts';
import type { WriteRun } from '../traffic.ts';

/** The loop stops writing when this file appears. */
export const PAUSE_FILE = '/tmp/ordinal-check-pause';

/**
 * The shell script that repeats the write command. $1 is that command, and $2 is the first ID minus
 * one. Writes run one at a time, but if one hangs, the next starts in parallel, so that the check
 * measures the downtime rather than the timeout. The loop pauses after a slow write, so that an
 * expensive client does not starve the members of CPU.
 */
export const WRITE_LOOP = `
write=$1 ID=$2 patience=200 limit=
trap exit TERM
command -v timeout >/dev/null && limit='timeout -s KILL 30'
until [ -e ${PAUSE_FILE} ]; do
  ID=$((ID + 1))
  echo "sent $ID"
  (
    said=$(ID=$ID $limit sh -c "$write" 2>&1 </dev/null)
    code=$?
    if [ $code = 0 ]; then echo "ok $ID"; exit; fi
    set -f; set -- $said
    printf 'failed %s exit code %s %.300s\\n' "$ID" "$code" "$*"
    exit 1
  ) &
  ticks=0
  while sleep 0.05 2>/dev/null || sleep 1; do
    ticks=$((ticks + 1))
    if ! kill -0 $! 2>/dev/null; then wait $! && patience=$((20 + 2 * ticks)); break; fi
    [ $ticks -lt $patience ] || break
  done
  [ $ticks = 1 ] || sleep 0.2 2>/dev/null
done
echo paused
while :; do sleep 1 & wait $!; done`;

/** Turns the log of one loop into writes. A line may be given more than once. */
export class WriteLog {
  /** The loop has ended. Writes that still hang then count as unknown. */
  isPaused = false;
  readonly #startsMs = new Map<number, number>();
  #lastSent = 0;

  /**
   * Parses a log line, which begins with its timestamp. Returns the writes whose outcome this line
   * reports.
   */
  take(line: string): WriteRun[] {
    const [, time, event, digits, error = ''] =
      /^(\S+) (sent|ok|failed|paused) ?(\d*) ?(.*)$/.exec(line) ?? [];
    const endMs = parseTime(time);
    const id = Number(digits);
    if (endMs === undefined || this.isPaused) return [];
    if (event === 'paused') {
      this.isPaused = true;
      const hanging = { endMs, outcome: 'unknown', error: 'the command did not end' } as const;
      return [...this.#startsMs].map(([one, startMs]) => ({
        ids: [one, one],
        startMs,
        ...hanging,
      }));
    }
    if (event === 'sent') {
      if (id > this.#lastSent) this.#startsMs.set((this.#lastSent = id), endMs);
      return [];
    }
    const startMs = this.#startsMs.get(id);
    if (startMs === undefined) return [];
    this.#startsMs.delete(id);
    const write = { ids: [id, id], startMs, endMs } as const;
    // An exit code does not tell whether the write was stored.
    return [
      {
        ...write,
        ...(event === 'ok' ? { outcome: 'acknowledged' } : { outcome: 'unknown', error }),
      },
    ];
  }
}
