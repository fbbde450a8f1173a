// Handles values that are encrypted, or that only the cluster has.
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { isJsonObject, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { applicationOf } from '../application.ts';
import type { RenderedApplication, UnknownValue } from './rendered-application.ts';

/** What was taken out of an object: each path without its indexes, and its value. */
const DROPPED = new WeakMap<KubernetesObject, [path: string, value: string][]>();

export const containsPlaceholder = ({ placeholder }: UnknownValue, text: string) =>
  placeholder !== undefined && placeholder !== '' && text.includes(placeholder);

/**
 * Removes the fields in which a placeholder stands where a number or quantity is required, so that
 * the rest of the object can be judged.
 */
export function withoutUnreadableFields(application: RenderedApplication): RenderedApplication {
  const { unknown = [], objects, repeated, chart } = application;
  if (!unknown.some(({ placeholder }) => placeholder)) return application;
  const repaired = (list: readonly KubernetesObject[]) => {
    const { malformed } = applicationOf(list);
    if (malformed.size === 0) return list;
    return list.map((object) => (malformed.has(object) ? repair(object, unknown) : object));
  };
  return {
    ...application,
    objects: repaired(objects),
    repeated: repeated && repaired(repeated),
    chart: chart?.upgraded ? { ...chart, upgraded: repaired(chart.upgraded) } : chart,
  };
}

function repair(object: KubernetesObject, unknown: readonly UnknownValue[]): KubernetesObject {
  const dropped: [string, string][] = [];
  const { apiVersion, kind } = object;
  const isReadable = (part: unknown) =>
    applicationOf([{ apiVersion, kind, metadata: {}, ...(part as object) }]).malformed.size === 0;
  // `alone` wraps a value in an otherwise empty object at the current path, so that the field can
  // be decoded on its own.
  const visit = (value: unknown, path: string, alone: (value: unknown) => unknown): unknown => {
    if (Array.isArray(value)) {
      const items = value.map((item) => visit(item, path, (inner) => alone([inner])));
      return items.filter((item) => item !== undefined);
    }
    if (isJsonObject(value)) {
      const members = Object.entries(value).map(([key, member]) => [
        key,
        visit(member, `${path}.${key}`, (inner) => alone({ [key]: inner })),
      ]);
      return Object.fromEntries(members.filter(([, member]) => member !== undefined));
    }
    const isUnknown =
      typeof value === 'string' && unknown.some((other) => containsPlaceholder(other, value));
    if (!isUnknown || isReadable(alone(value))) return value;
    dropped.push([path, value]);
    return undefined;
  };
  const result = visit(object, '', (value) => value) as KubernetesObject;
  DROPPED.set(result, dropped);
  return result;
}

/** The text in which to look for the placeholders that decide a field of these manifests. */
export function textOfField(change: FieldChange, manifests: readonly KubernetesObject[]): string {
  const field = `.${change.field.replaceAll(/\[.*?\]/g, '')}.`;
  const dropped = manifests
    .flatMap((manifest) => DROPPED.get(manifest) ?? [])
    .filter(([path]) => `${path}.`.startsWith(field));
  return jsonText([change, dropped]);
}

/** The text in which to look for placeholders anywhere in a manifest. */
export function textOfObject(manifest: KubernetesObject): string {
  const data = manifest.kind === 'Secret' && 'data' in manifest ? manifest.data : undefined;
  const decoded = Object.values(isJsonObject(data) ? data : {}).map((value) =>
    typeof value === 'string' ? Buffer.from(value, 'base64').toString() : '',
  );
  return jsonText([manifest, decoded, DROPPED.get(manifest)]);
}

const jsonText = (value: unknown) =>
  JSON.stringify(value, (_, member: unknown) =>
    typeof member === 'bigint' ? String(member) : member,
  );
