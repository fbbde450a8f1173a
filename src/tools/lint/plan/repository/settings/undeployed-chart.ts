// Finds edits of a chart that Flux does not deploy, because the chart's version stays the same.
import { jsonEqual } from '../../../../../core/api/meta/json-equal.ts';
import { linesOf } from '../changed-lines.ts';
import { changesKnownValues } from '../changed-values.ts';
import type { RenderedApplicationPair } from '../pairs.ts';
import { changesOf, filesOf } from '../places.ts';
import { declarationTitleOf } from '../tools.ts';
import { newlyProtectedObjects, unprotectedText } from './newly-kept.ts';
import type { SettingCheck } from './setting-check.ts';

export const undeployedChart: SettingCheck = (pair) => {
  const { old, next } = pair;
  const from = old?.chart?.versioned;
  const to = next?.chart?.versioned;
  if (!old || !next?.declaration || !from || !to) return undefined;
  const isStale =
    from.file === to.file && from.version === to.version && from.content !== to.content;
  if (!isStale || jsonEqual(old.objects, next.objects)) return undefined;
  const isOfChart =
    writesMark(pair, to.file) ||
    (!changesKnownValues(pair) && jsonEqual(old.declaration, next.declaration));
  const marked = isOfChart ? newlyProtectedObjects(old, next) : [];
  const danger = marked.length > 0 ? ` ${unprotectedText(marked)}` : '';
  const text = filesOf(next).find(({ path }) => path === to.file)?.text ?? '';
  const index = linesOf(text).findIndex((line) => line.startsWith('version:'));
  return {
    rule: 'upgrade-rejected',
    severity: marked.length > 0 ? 'error' : 'warning',
    object: next.declaration,
    message: `The chart of ${declarationTitleOf(next)} changes, but its version stays ${to.version}, so Flux does not deploy the edit.${danger}`,
    how: "Raise the chart's version in this change, or set reconcileStrategy to Revision beside the chart's sourceRef.",
    place: { file: to.file, line: Math.max(index, 0) + 1 },
  };
};

/**
 * Whether the change adds a deletion protection to the chart's own files. One that comes from the
 * release's values is deployed even with the old chart.
 */
const writesMark = (pair: RenderedApplicationPair, chartFile: string) =>
  changesOf(pair).some(
    ({ file, text }) =>
      file.startsWith(chartFile.replace(/Chart\.yaml$/, '')) &&
      /resource-?policy|whenDeleted/i.test(text),
  );
