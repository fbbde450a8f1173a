// Shows the progress of a transfer on one line of a terminal.
import { formatBytes } from '../core/api/meta/byte-size.ts';
import { humanDuration } from '../core/api/meta/duration.ts';
import { monotonicMs, systemClock, type Clock } from '../core/base/clock.ts';
import { isRunByDashboard, tellDashboard } from '../core/shell/dashboard-channel.ts';
import type { Progress, OperationContext } from '../core/volume-copy/operation-context.ts';

const REDRAW_MS = 200;
/** No estimate is shown before this, because the measured rate is still unreliable. */
const ESTIMATE_AFTER_MS = 1000;
const CLEAR_LINE = '\r\u001b[K';

type Terminal = Pick<NodeJS.WriteStream, 'isTTY' | 'columns'> & { write(text: string): unknown };

/** Returns undefined without a TTY or a dashboard, so that logs stay clean. */
export function progressLine(
  terminal: Terminal = process.stderr,
  clock: Clock = systemClock,
): OperationContext['onProgress'] {
  if (!terminal.isTTY && !isRunByDashboard()) return undefined;
  // Keeps the end of a long line, where the numbers are, because a line that wraps could not be
  // cleared.
  const show = (progress: string) =>
    terminal.isTTY
      ? terminal.write(CLEAR_LINE + progress.slice(1 - (terminal.columns || 80)))
      : tellDashboard({ progress });
  let transfer:
    | { readonly startMs: number; readonly startBytes: number; drawnMs: number }
    | undefined;
  let drawn = '';
  return (progress) => {
    if (!progress) {
      if (transfer) show('');
      transfer = undefined;
      return;
    }
    const nowMs = monotonicMs(clock);
    transfer ??= { startMs: nowMs, startBytes: progress.bytes, drawnMs: -Infinity };
    if (progress.what === drawn && nowMs - transfer.drawnMs < REDRAW_MS) return;
    drawn = progress.what;
    transfer.drawnMs = nowMs;
    const elapsedMs = nowMs - transfer.startMs;
    const bytesPerMs =
      elapsedMs < ESTIMATE_AFTER_MS ? 0 : (progress.bytes - transfer.startBytes) / elapsedMs;
    show(formatProgress(progress, bytesPerMs));
  };
}

function formatProgress({ what, bytes, totalBytes }: Progress, bytesPerMs: number): string {
  const facts = [formatBytes(bytes) + (totalBytes ? ` of ${formatBytes(totalBytes)}` : '')];
  if (bytesPerMs > 0) facts.push(`${formatBytes(bytesPerMs * 1000)}/s`);
  if (bytesPerMs > 0 && totalBytes)
    facts.push(`${humanDuration(Math.max(totalBytes - bytes, 0) / bytesPerMs)} left`);
  return `${what}: ${facts.join(', ')}`;
}
