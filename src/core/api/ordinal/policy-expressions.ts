// Builds the CEL expressions of the admission policy for OrdinalSets. A policy reads objects
// without their schema, so these expressions themselves must treat a null as an absent field
// (OS-112).

/** The CEL expressions for the parts of the new or the old object. */
export interface Parts {
  readonly spec: string;
  readonly pod: string;
}

export const NEW: Parts = { spec: 'variables.spec', pod: 'variables.pod' };
export const OLD: Parts = { spec: 'variables.oldSpec', pod: 'variables.oldPod' };

const orElse = (value: string, empty: string) =>
  `optional.ofNonZeroValue(${value}).orValue(dyn(${empty}))`;

/** The field at a path such as `resources.limits`, or null if any part of the path is absent. */
const valueOf = (parent: string, path: string) =>
  path
    .split('.')
    .reduce(
      (value, name, at) => `${at === 0 ? value : orElse(value, '{}')}.?${name}.orValue(dyn(null))`,
      parent,
    );

export const isNotNull = (parent: string, path: string) => `(${valueOf(parent, path)} != null)`;
export const listOf = (parent: string, path: string) => orElse(valueOf(parent, path), '[]');
export const mapOf = (parent: string, path: string) => orElse(valueOf(parent, path), '{}');
export const textOf = (parent: string, path: string) => orElse(valueOf(parent, path), "''");
export const entryOf = (map: string, key: string, empty = "''") =>
  orElse(`${map}[?${key}].orValue(dyn(null))`, empty);

/** CEL 1.30 cannot flatten lists, so nested results are the lines of one string. */
export const each = (list: string, item: string, lines: string) =>
  `${list}.map(${item}, ${lines}).join('\\n')`;
/** Names a value for `lines`, which keeps the expression short and quick to compile. */
export const bind = (name: string, value: string, lines: string) => each(`[${value}]`, name, lines);
export const all = (...lines: string[]) => `[${lines.join(', ')}].join('\\n')`;
export const when = (condition: string, message: string) => `(${condition} ? ${message} : '')`;
export const linesOf = (lines: string) => `${lines}.split('\\n').filter(line, line != '')`;

/** Turns a text with `<<expression>>` into a CEL string. */
export const text = (template: string) => `'${template.replaceAll(/<<(.+?)>>/g, "' + $1 + '")}'`;
