// Finds labels that change with each version in fields that cannot change.
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

type Labels = Readonly<Record<string, string>> | undefined;

export const versionInImmutableField: Rule = ({ after }) =>
  [...after.workloads.values()].flatMap(({ object, selector, disks }): Problem[] => {
    // The claim templates of an OrdinalSet may change.
    const templates = object.kind === 'StatefulSet' ? disks.map(({ template }) => template) : [];
    const places = [
      ...versionLabels(selector?.matchLabels).map((label) => `${label} in its selector`),
      ...templates
        .flatMap((template) => versionLabels(template?.metadata?.labels))
        .map((label) => `${label} in a claim template`),
    ];
    if (places.length === 0) return [];
    const message = `It has the label ${listText([...new Set(places)])}. That field is immutable, so Kubernetes rejects each upgrade that changes the version.`;
    const how = 'Keep labels with a version out of the selector and the claim templates.';
    return [{ severity: 'warning', object, message, steps: [{ how }] }];
  });

function versionLabels(labels: Labels): string[] {
  const isVersion = ([key, value]: [string, string]) =>
    key === 'app.kubernetes.io/version' || (/(^|\/)chart$/.test(key) && /\d+\.\d+/.test(value));
  return Object.entries(labels ?? {})
    .filter(isVersion)
    .map(([key]) => key);
}
