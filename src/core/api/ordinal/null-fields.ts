// A null in an optional field of our own kinds means that the field is absent (OS-112). The API
// server stores these nulls, so they are dropped wherever such an object is read.
import { isJsonObject, type Json } from '../meta/object.ts';
import { ORDINAL_GROUP } from './any-set.ts';
import { DATABASES_GROUP } from './operator-names.ts';

/**
 * By API group, the paths of the maps and the patches, in which a null is an empty value or deletes
 * a field. They are listed here so that a client need not load the schemas.
 */
const VERBATIM = new Map([
  [
    ORDINAL_GROUP,
    /^spec\.overrides\.(template|volumeClaimTemplates)$|\.(labels|annotations|matchLabels|nodeSelector|limits|requests|overhead|flexVolume\.options|volumeAttributes|userAnnotations)$/,
  ],
  [DATABASES_GROUP, /^spec\.(template|resources|config)$/],
]);

export const hasNullableFields = (group: string) => VERBATIM.has(group);

/** Returns the object itself if it has no such null, or is of another kind. */
export function withoutNullFields<T>(object: T): T {
  const { apiVersion, spec } = (object ?? {}) as { apiVersion?: string; spec?: Json };
  const verbatim = VERBATIM.get(apiVersion?.split('/')[0] ?? '');
  if (!verbatim || !spec || !hasNull(spec)) return object;
  return { ...object, spec: withoutNulls(spec, 'spec', verbatim) };
}

const hasNull = (value: Json): boolean =>
  value === null || (typeof value === 'object' && Object.values(value).some(hasNull));

function withoutNulls(value: Json, path: string, verbatim: RegExp): Json {
  if (!hasNull(value) || verbatim.test(path)) return value;
  if (Array.isArray(value)) return value.map((item) => withoutNulls(item, path, verbatim));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, member]) => member !== null)
      .map(([name, member]) => [name, withoutNulls(member, `${path}.${name}`, verbatim)]),
  );
}
