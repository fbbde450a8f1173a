// Selects backups by what they were taken of, without a cluster.
import { parseNonSetSubject, setKeyOf } from '../objects/set-name.ts';

/** Whether a scope such as `shop.web` is that of `sts/web`. */
export function scopeFilter(set: string | undefined, namespace: string | undefined) {
  const other = set === undefined ? undefined : parseNonSetSubject(set, '');
  const ending = other ? setKeyOf(other).split('/')[1] : set?.split('/').at(-1);
  const isSetWord =
    set !== undefined && /^((sts|statefulsets?|oset|ordinalsets?)(\.[^/]+)?\/)?[^/]+$/.test(set);
  return (scope: string) =>
    (ending === undefined || scope.endsWith(`.${ending}`)) &&
    !(isSetWord && /^[^.]+\.(deployment|release|namespace)\./.test(scope)) &&
    (namespace === undefined || scope.startsWith(`${namespace}.`));
}
