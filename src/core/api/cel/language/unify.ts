// Type assignability and the unification of type parameters, as in upstream's checker.
import { DYN, isSameType, NULL, type CelType } from './types.ts';

/** The bindings of type parameters, by name. */
export type TypeBindings = Map<string, CelType>;

function isAny({ kind }: CelType): boolean {
  return kind === 'dyn' || kind === 'error';
}

/** The mapping under which one type is assignable to another; undefined if there is none. */
export function unifyTypes(
  mapping: TypeBindings,
  one: CelType,
  other: CelType,
): TypeBindings | undefined {
  return unifyTypeLists(mapping, [one], [other]);
}

/** Like `unifyTypes`, pairwise for two lists of types. */
export function unifyTypeLists(
  mapping: TypeBindings,
  types: readonly CelType[],
  others: readonly CelType[],
): TypeBindings | undefined {
  const copy = new Map(mapping);
  return fitAll(copy, types, others) ? copy : undefined;
}

function fitAll(
  mapping: TypeBindings,
  types: readonly CelType[],
  others: readonly CelType[],
): boolean {
  if (types.length !== others.length) return false;
  return types.every((type, index) => fit(mapping, type, others[index] ?? DYN));
}

function fit(mapping: TypeBindings, one: CelType, other: CelType): boolean {
  if (other.kind === 'param') {
    const { isValid, isKnown } = bind(mapping, one, other);
    if (isValid) return true;
    if (isKnown) return false;
  }
  if (one.kind === 'param') return bind(mapping, other, one).isValid;
  if (isAny(one) || isAny(other)) return true;
  if (one.kind === 'null') return isNullable(other);
  if (other.kind === 'null') return isNullable(one);
  if (one.kind !== other.kind) return false;
  switch (one.kind) {
    case 'type':
      return true;
    case 'list':
    case 'map':
    case 'opaque':
      return one.name === other.name && fitAll(mapping, one.parameters, other.parameters);
    default:
      return one.name === other.name;
  }
}

function isNullable({ kind }: CelType): boolean {
  return ['opaque', 'struct', 'duration', 'timestamp', NULL.kind].includes(kind);
}

function bind(
  mapping: TypeBindings,
  type: CelType,
  param: CelType,
): { readonly isValid: boolean; readonly isKnown: boolean } {
  if (isSameType(type, param)) return { isValid: true, isKnown: true };
  const known = mapping.get(param.name);
  if (known) {
    if (isSameType(type, known)) return { isValid: true, isKnown: true };
    if (!fit(mapping, type, known)) return { isValid: false, isKnown: true };
    const general = mostGeneral(type, known);
    if (isFree(mapping, param, general)) mapping.set(param.name, general);
    return { isValid: true, isKnown: true };
  }
  if (!isFree(mapping, param, type)) return { isValid: false, isKnown: false };
  mapping.set(param.name, type);
  return { isValid: true, isKnown: false };
}

/** The occurs check: true if the parameter does not occur in the type. */
function isFree(mapping: TypeBindings, param: CelType, type: CelType): boolean {
  if (isSameType(param, type)) return false;
  if (type.kind === 'param') {
    const known = mapping.get(type.name);
    return !known || isFree(mapping, param, known);
  }
  return type.parameters.every((part) => isFree(mapping, param, part));
}

/** The less specific of two compatible types. */
export function mostGeneral(one: CelType, other: CelType): CelType {
  return isLessSpecific(one, other) ? one : other;
}

function isLessSpecific(one: CelType, other: CelType): boolean {
  if (one.kind === 'dyn' || one.kind === 'param') return true;
  if (other.kind === 'dyn' || other.kind === 'param') return false;
  if (one.kind !== other.kind) return false;
  if (one.kind === 'type') return true;
  if (!['list', 'map', 'opaque'].includes(one.kind)) return isSameType(one, other);
  if (one.name !== other.name || one.parameters.length !== other.parameters.length) return false;
  return one.parameters.every((part, index) =>
    isLessSpecific(part, other.parameters[index] ?? DYN),
  );
}

/** Substitutes the type parameters. With `isFinal`, unbound ones become `dyn`. */
export function substitute(mapping: TypeBindings, type: CelType, isFinal = false): CelType {
  if (type.kind === 'param') {
    const known = mapping.get(type.name);
    if (known) return substitute(mapping, known, isFinal);
    return isFinal ? DYN : type;
  }
  if (type.parameters.length === 0) return type;
  const parameters = type.parameters.map((part) => substitute(mapping, part, isFinal));
  return { ...type, parameters };
}
