// Finds edits of a chart that Flux does not deploy, because the chart's version stays the same.
import { jsonEqual } from '../../../api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../api/meta/object.ts';
import { applicationOf } from '../application.ts';
import { helmKeepsOnUninstall } from '../effect/helm.ts';
import { identityOf, labelOf, listText } from '../object-names.ts';
import { linesOf } from './changed-lines.ts';
import { changesKnownValues } from './changed-values.ts';
import type { Pair } from './pairs.ts';
import { changesOf, filesOf } from './places.ts';
import type { RenderedApplication } from './rendered-application.ts';
import { objectsWithData, type SettingCheck } from './setting-check.ts';
import { titleOf } from './tools.ts';

export const undeployedChart: SettingCheck = (pair) => {
  const { old, next } = pair;
  const [from, to] = [old?.chart?.versioned, next?.chart?.versioned];
  if (!old || !next?.declaration || !from || !to) return undefined;
  const isStale =
    from.file === to.file && from.version === to.version && from.content !== to.content;
  if (!isStale || jsonEqual(old.objects, next.objects)) return undefined;
  const isOfChart =
    writesMark(pair, to.file) ||
    (!changesKnownValues(pair) && jsonEqual(old.declaration, next.declaration));
  const marked = isOfChart ? newlyKept(old, next) : [];
  const danger =
    marked.length > 0
      ? ` The setting that keeps the data of ${listText(marked.map(labelOf))} does not reach the cluster, so a later removal would still delete it.`
      : '';
  const text = filesOf(next).find(({ path }) => path === to.file)?.text ?? '';
  const index = linesOf(text).findIndex((line) => line.startsWith('version:'));
  return {
    rule: 'upgrade-rejected',
    severity: marked.length > 0 ? 'error' : 'warning',
    object: next.declaration,
    message: `The chart of ${titleOf(next)} changes, but its version stays ${to.version}, so Flux does not deploy the edit.${danger}`,
    how: "Raise the chart's version in this change, or set reconcileStrategy to Revision beside the chart's sourceRef.",
    place: { file: to.file, line: Math.max(index, 0) + 1 },
  };
};

/** A mark that comes from the values of the release is deployed with the old chart, too. */
const writesMark = (pair: Pair, chartFile: string) =>
  changesOf(pair).some(
    ({ file, text }) =>
      file.startsWith(chartFile.replace(/Chart\.yaml$/, '')) &&
      /resource-?policy|whenDeleted/i.test(text),
  );

function newlyKept(old: RenderedApplication, next: RenderedApplication): KubernetesObject[] {
  const [before, after] = [applicationOf(old.objects), applicationOf(next.objects)];
  const namespaces = old.objects.filter(({ kind }) => kind === 'Namespace');
  return [...objectsWithData(old), ...namespaces].filter((object) => {
    const identity = identityOf(object);
    const successor = after.objects.get(identity);
    if (!successor) return false;
    const workload = before.workloads.get(identity);
    if (workload && !workload.deletesClaims) return false;
    if (workload && !after.workloads.get(identity)?.deletesClaims) return true;
    return !helmKeepsOnUninstall(object) && helmKeepsOnUninstall(successor);
  });
}
