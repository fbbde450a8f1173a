// Recognizes, for any program, a log line in which a file is refused, and finds its path.

export interface Refusal {
  /** `mode`: the program itself rejects a file that others may read or write. */
  readonly kind: 'read-only' | 'denied' | 'mode';
  /** Absent if the log names no absolute path. */
  readonly path?: string | undefined;
  /** The path is a directory that the program creates or changes, and not a file. */
  readonly isDirectory: boolean;
  readonly isCreation: boolean;
  /** PostgreSQL accepts a key of root that its group can read. */
  readonly allowsGroup: boolean;
}

const KINDS = [
  ['read-only', /read-only (file ?system|directory)|\bEROFS\b/i],
  [
    'mode',
    /(are|is) too open|has group or world access|accessible by owner only|must be owned by the database user|(insecure|bad|unsafe) (file )?permissions|(group|world)[- ](readable|writable|accessible)/i,
  ],
  [
    'denied',
    /permission denied|operation not permitted|\bEACCES\b|opening file.*: bad file\b(?! \w)/i,
  ],
] as const;

/** Neither a part of a URL or a date, nor a source file with a line number. */
const PATH = /(?<![\w/.~-]|\w:(?=\/\/))\/[\w.@+-]+(?:\/[\w.@+-]+)*(?![\w.@+-]|\/[\w.@+-]|:\d)/g;
/** `/entrypoint.sh: line 3: …` and `/usr/bin/server: cannot …` begin with the program. */
const PROGRAM = /^\/\S+: (?!read-only|permission denied|operation not)/i;
const OF_DIRECTORY =
  /mkdir|makedirs|chmod|chown|(create|make) (\w+ )?dir|directory:? ["'/]|changing (permissions|ownership)/i;
const CREATION = /creat|mkdir|makedirs|touch|writ(e|ing)\b/i;
/** Programs continue after these, so a later error is a likelier cause. */
const TOLERATED = /\bwarn(ing)?\b|"s":"W"|\bch(mod|own):/i;
const FAILURE = /\b(fatal|error|panic)\b/i;

export function refusalInLine(lines: readonly string[], index: number): Refusal | undefined {
  // GNU programs put paths in typographic quotes.
  const line = (lines[index] ?? '').replaceAll(/[‘’]/g, "'").replace(PROGRAM, '');
  const [kind, words] = KINDS.find(([, pattern]) => pattern.test(line)) ?? [];
  if (!kind || !words) return undefined;
  const later = lines.slice(index + 1);
  if (TOLERATED.test(line) && later.some((other) => FAILURE.test(other))) return undefined;
  const paths = [...line.matchAll(PATH)];
  const named = paths.findLast((path) => path.index < line.search(words)) ?? paths[0];
  // MySQL names its socket only in the next line.
  const ofSocket = /socket/i.test(line) ? later[0]?.match(PATH) : undefined;
  const path = (named ?? ofSocket)?.[0]?.replace(/\.$/, '');
  const isDirectory = OF_DIRECTORY.test(line);
  return {
    kind,
    path,
    isDirectory,
    isCreation: CREATION.test(line),
    allowsGroup: /private key file .* has group or world access/.test(line),
  };
}
