// The lines in which two pod templates differ.
import { structuredPatch } from 'diff';
import { useMemo } from 'preact/hooks';

export function TextDiff({ from, to }: { from: string; to: string }) {
  const lines = useMemo(() => {
    const { hunks } = structuredPatch('', '', from, to, '', '', { context: 2 });
    return hunks.flatMap((hunk, at) => (at === 0 ? hunk.lines : [' …', ...hunk.lines]));
  }, [from, to]);
  return (
    <pre class="diff" tabIndex={0}>
      {lines.length === 0 && 'Both revisions have the same pod template.'}
      {lines.map((line, at) => (
        <div key={at} class={{ '+': 'added', '-': 'removed' }[line.charAt(0)]}>
          {line}
        </div>
      ))}
    </pre>
  );
}
