// Shows a wait reason with its message, duration, remedy and command.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import type { Advice, Ref, WaitView } from '../../protocol.ts';
import { currentTimeSignal } from '../browser/browser-clock.ts';
import { capitalize } from '../words.ts';
import { ActionButton } from './action-dialog.tsx';
import { CommandLine, MessageText } from './marks.tsx';

/**
 * Shows one wait reason. If `target` is given, suggested commands that need no further input can be
 * run.
 */
export function Reason({ wait, target }: { wait: WaitView; target?: Ref }) {
  const { who, message, sinceMs, opensAtMs, byItself, waitsFor, advice } = wait;
  const nowMs = currentTimeSignal.value;
  const when = [
    sinceMs !== undefined && `For ${humanDuration(Math.max(nowMs - sinceMs, 0))}.`,
    opensAtMs !== undefined && opensAtMs > nowMs
      ? `It ${byItself ? 'continues' : 'is retried'} in ${humanDuration(opensAtMs - nowMs)}.`
      : byItself && waitsFor === undefined && 'It continues automatically.',
  ].filter(Boolean);
  return (
    <div class="reason">
      <p class="says">
        {who !== '' && <b>{who}</b>}
        <MessageText text={who === '' ? capitalize(message) : `: ${message}`} />
      </p>
      {wait.lastLines.length > 1 && <pre class="output soft">{wait.lastLines.join('\n')}</pre>}
      {when.length > 0 && <p class="soft">{when.join(' ')}</p>}
      {waitsFor === undefined && <Steps advice={advice} target={target} />}
    </div>
  );
}

export function Steps({ advice, target }: { advice: readonly Advice[]; target?: Ref | undefined }) {
  return (
    <>
      {advice.map(({ how, commands }) => (
        <div key={how} class="advice">
          <span>
            → <MessageText text={how} />
          </span>
          {commands.map(({ text, canRun }) => (
            <span key={text} class="run">
              <CommandLine text={text} />
              {canRun && target && (
                <ActionButton
                  action={{ type: 'advice', target, value: text }}
                  title="Run this command"
                  verb="Run"
                />
              )}
            </span>
          ))}
        </div>
      ))}
    </>
  );
}
