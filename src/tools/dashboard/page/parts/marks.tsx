// Small status components that all pages share. None conveys its meaning by colour alone.
import { useState } from 'preact/hooks';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { HIGH_PERCENT } from '../../high-usage.ts';
import type { ClaimView, TruncatedList, StatusTone } from '../../protocol.ts';
import { runAfterDelay, currentTimeSignal } from '../browser/browser-clock.ts';
import { bytesText } from '../words.ts';

export function StatusBadge({ tone, children }: { tone: StatusTone; children: string }) {
  return <span class={`state ${tone}`}>{children}</span>;
}

/**
 * Renders the backticked parts of a message as code. Messages are written for a terminal, with
 * commands and names in backticks.
 */
export function MessageText({ text }: { text: string }) {
  const parts = text.split(/`([^`]+)`/);
  return <>{parts.map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>;
}

export function Age({ sinceMs }: { sinceMs: number }) {
  return <>{humanDuration(Math.max(currentTimeSignal.value - sinceMs, 0))}</>;
}

export function TruncatedListNote(props: {
  list: TruncatedList<unknown> | undefined;
  rest?: string;
}) {
  const { list, rest = 'search to find the others' } = props;
  const { rows = [], total = 0 } = list ?? {};
  return (
    <small>
      {' '}
      {total > rows.length ? `the first ${rows.length} of ${total}; ${rest}` : `${total} in total`}
    </small>
  );
}

export function VolumeUsageBar({ claim }: { claim: ClaimView }) {
  const { usedBytes, capacityBytes, growsToBytes, full, fullInMs, phase, sharedFreeBytes } = claim;
  const isHigh = (full ?? 0) >= HIGH_PERCENT;
  const size = bytesText(capacityBytes);
  return (
    <span class="fill">
      <span class={isHigh ? 'wait' : undefined}>
        {usedBytes === undefined ? size : `${bytesText(usedBytes)} of ${size}`}
        {isHigh && `, ${full} % full`}
        {phase !== 'Bound' && `, ${phase.toLowerCase()}`}
      </span>
      {sharedFreeBytes === undefined ? (
        <span class="disk">
          <i class={isHigh ? 'high' : undefined} style={{ width: `${full ?? 0}%` }} />
        </span>
      ) : (
        <span class="soft">on a shared file system with {bytesText(sharedFreeBytes)} free</span>
      )}
      {growsToBytes !== undefined && (
        <span class="soft">waiting to expand to {bytesText(growsToBytes)}</span>
      )}
      {fullInMs !== undefined && (
        <span class="soft">full in {humanDuration(fullInMs)} at this rate</span>
      )}
    </span>
  );
}

export function CommandLine({ text }: { text: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    runAfterDelay(1500, () => setCopied(false));
  };
  return (
    <span class="command">
      <code tabIndex={text.length > 300 || text.includes('\n') ? 0 : undefined}>{text}</code>
      <button type="button" class="quiet" onClick={() => void copy()}>
        {isCopied ? 'Copied' : 'Copy'}
      </button>
    </span>
  );
}

export function Failure({ error }: { error: string | undefined }) {
  return error === undefined ? null : (
    <p class="failure" role="alert">
      {error}
    </p>
  );
}
