// Names the fields in which an object differs from the stored one. It never returns a value,
// because the object may be a Secret. Pure.
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { isJsonObject, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { withoutClusterFields } from '../../objects/stored-objects.ts';

/** kubectl's copy of the other fields. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Paths of at most two steps, such as `spec.rules`, `data.password` or `metadata.labels`. */
export function differingFields(live: KubernetesObject, stored: KubernetesObject): string[] {
  const [present, earlier] = [contentOf(live), contentOf(stored)];
  return differingKeys(present, earlier).flatMap((field) => {
    const [now = {}, before = {}] = [present[field], earlier[field]];
    if (!isJsonObject(now) || !isJsonObject(before)) return field;
    return differingKeys(now, before).map((key) => `${field}.${key}`);
  });
}

type Fields = Readonly<Record<string, unknown>>;

const differingKeys = (first: Fields, second: Fields) =>
  Object.keys({ ...first, ...second })
    .filter((key) => !semanticEqual({ value: first[key] }, { value: second[key] }))
    .toSorted();

function contentOf(object: KubernetesObject): Fields {
  const { metadata, ...fields } = withoutClusterFields(object);
  const { [LAST_APPLIED]: _applied, ...annotations } = metadata.annotations ?? {};
  return { ...fields, status: undefined, metadata: { labels: metadata.labels, annotations } };
}
