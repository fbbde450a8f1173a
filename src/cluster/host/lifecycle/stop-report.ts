// Reports shutdown progress: the pods that the server waits for, their deadline, and the user's
// options.
import type { Logger } from '../../../core/base/logger.ts';
import { warningLine, type Warn } from '../../../core/base/pure/warning.ts';
import type { Stoppable } from '../../../core/base/until-stopped.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import { clusterLocationArguments } from './cluster-location.ts';
import type { RunningServer } from './serve.ts';
import type { WaitingPod } from './stop-pods.ts';

/** The maximum number of pods listed by name. The rest are counted. */
const NAMES_MAX = 5;

/**
 * Formats `waiting for default/web-0 to terminate, until 12:00:30 at the latest`. Includes the date
 * unless the deadline is today.
 */
export function describeWaiting(pods: readonly WaitingPod[], nowMs = Date.now()): string {
  const latest = new Date(Math.max(...pods.map(({ untilMs }) => untilMs)));
  const day = latest.toDateString();
  const isToday = day === new Date(nowMs).toDateString();
  const until = `${isToday ? '' : `${day}, `}${latest.toTimeString().slice(0, 8)}`;
  return `waiting for ${listNames(pods)} to terminate, until ${until} at the latest`;
}

function listNames(pods: readonly WaitingPod[]): string {
  const names = pods.slice(0, NAMES_MAX).map(({ name }) => name);
  const more = pods.length - names.length;
  return [...names, ...(more > 0 ? [`${more} more`] : [])].join(', ');
}

export interface StopReportOptions {
  readonly dataDir: string;
  /** Without it, progress is printed on the terminal. */
  readonly logger: Logger | undefined;
}

/** Wraps the server so that stopping it reports progress. */
export function withStopReport(
  server: RunningServer,
  { dataDir, logger }: StopReportOptions,
): Stoppable {
  const place = clusterLocationArguments(dataDirectory(dataDir).root);
  const say: Warn = (text, remedy) => {
    if (logger) logger.warn(warningLine(text, remedy));
    else printMessage(`ordinal: ${text}`, remedy);
  };
  let left: readonly WaitingPod[] = [];
  let isSaid = false;
  return {
    stop({ hurry }) {
      const onWaiting = (pods: readonly WaitingPod[]) => {
        left = pods;
        if (isSaid || pods.length === 0) return;
        isSaid = true;
        say(
          describeWaiting(pods),
          `to kill them now, run: ${quotedOrdinal('down', '--now', ...place)}`,
        );
      };
      return server.stop({ hurry, onWaiting });
    },
    onAbandon() {
      const pods = left.length === 0 ? 'its pods' : listNames(left);
      say(
        `exiting without waiting: ${pods} may keep running`,
        `to stop them, run ${quotedOrdinal('down', ...place)}`,
      );
    },
  };
}
