// Parses kubectl's ways to name objects of any kind: `pods,pvc`, `pod a b` and `pod/a pvc/b`.

export interface ObjectArgument {
  /** As the user has typed it, such as `sts` or `all`. */
  readonly type: string;
  /** Absent for all objects of the type. */
  readonly name?: string;
}

/** Returns the mistake if there is one. */
export function parseArguments(words: readonly string[]): ObjectArgument[] | string {
  const [first, ...names] = words;
  if (first === undefined) return 'no type of object was given';
  if (names.some((word) => word.includes('/') !== first.includes('/'))) {
    return 'the arguments mix TYPE/NAME with separate types and names';
  }
  const parsed: ObjectArgument[] = first.includes('/')
    ? words.map(splitAtSlash)
    : [...new Set(first.split(','))].flatMap((type) =>
        names.length === 0 ? { type } : names.map((name) => ({ type, name })),
      );
  // An empty name, as from an unset variable, would otherwise mean the whole collection.
  const wrong = parsed.find(({ name }) => name !== undefined && !isObjectName(name));
  return wrong ? `"${wrong.name}" is not the name of an object` : parsed;
}

/** Undefined unless the words name exactly one object, as `TYPE/NAME` or `TYPE NAME`. */
export function parseOneObject(...words: readonly string[]): Required<ObjectArgument> | undefined {
  const parsed = parseArguments(words);
  const [first, second] = typeof parsed === 'string' ? [] : parsed;
  return first?.name === undefined || second
    ? undefined
    : { type: first.type.toLowerCase(), name: first.name };
}

export const isObjectName = (name: string) => !/^\.{0,2}$|[/%]/.test(name);

function splitAtSlash(word: string): ObjectArgument {
  const at = word.indexOf('/');
  return { type: word.slice(0, at), name: word.slice(at + 1) };
}
