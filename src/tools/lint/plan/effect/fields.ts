// Reads the fields of custom resources, which nothing has validated.
import { isJsonObject } from '../../../../core/api/meta/object.ts';

/** `path` is as in `spec.syncPolicy.automated`. */
export function fieldOf(object: unknown, path: string): unknown {
  return path
    .split('.')
    .reduce((value, name) => (isJsonObject(value) ? value[name] : undefined), object);
}

export function listAt(object: unknown, path: string): unknown[] {
  const value = fieldOf(object, path);
  return Array.isArray(value) ? value : [];
}

export const textsAt = (object: unknown, path: string) =>
  listAt(object, path).filter((item) => typeof item === 'string');
