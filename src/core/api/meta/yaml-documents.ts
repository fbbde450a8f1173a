// Splits a text into its YAML documents, without parsing them.

export const splitDocuments = (text: string) => text.split(/^---(?=\s|$)/m);

/** Each document with the number of the line at which it begins. */
export function numberedDocuments(whole: string): { text: string; line: number }[] {
  let next = 1;
  return splitDocuments(whole).map((text) => {
    const line = next;
    next += text.split('\n').length - 1;
    return { text, line };
  });
}
