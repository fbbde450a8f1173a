// Patterns of namespaces, such as `pr-*`, in which `*` stands for any characters.

export const isPattern = (word: string) => word.includes('*');

/** True for the name of a namespace, or for a pattern that can match one. */
export const isNamespaceOrPattern = (word: string) =>
  /^[a-z0-9*]([a-z0-9*-]{0,61}[a-z0-9*])?$/.test(word);

/** It uses no regular expression, because one with many wildcards can take very long. */
export function matchesNamespace(pattern: string, namespace: string): boolean {
  const [first = '', ...middle] = pattern.split('*');
  const last = middle.pop();
  if (last === undefined) return pattern === namespace;
  // Cluster-scoped objects have an empty namespace.
  if (namespace === '' || !namespace.startsWith(first)) return false;
  let rest = namespace.slice(first.length);
  for (const part of middle) {
    if (!rest.includes(part)) return false;
    rest = rest.slice(rest.indexOf(part) + part.length);
  }
  return rest.endsWith(last);
}

export const matchesAnyNamespace = (patterns: readonly string[] | undefined, namespace: string) =>
  patterns?.some((pattern) => matchesNamespace(pattern, namespace)) === true;
