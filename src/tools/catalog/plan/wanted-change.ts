// A change to the manifests that advice recommends. For a chart, the value that produces this
// change is then found by rendering candidates.

export type RecommendedChange =
  | {
      readonly change:
        | 'recreate-strategy'
        | 'fs-group-policy'
        | 'parallel-start'
        | 'one-eviction'
        | 'readiness-probe'
        | 'startup-probe'
        | 'interrupt-hook';
    }
  /** With `path`, the change must put that file on a PVC. */
  | { readonly change: 'persistence'; readonly path?: string | undefined }
  | { readonly change: 'replicas' | 'user'; readonly value: number };

/** `object` is `kind/name` in lower case, such as `deployment/web`. */
export type WantedChange = RecommendedChange & { readonly object: string };

export const keyOfChange = (wanted: WantedChange): string =>
  [
    wanted.object,
    wanted.change,
    'value' in wanted ? wanted.value : '',
    'path' in wanted ? wanted.path : '',
  ]
    .join(' ')
    .trim();

/** The values that rendering has confirmed, as arguments of `--set`, by `keyOfChange`. */
export type ChartSettings = Readonly<Record<string, readonly string[]>>;

/** Appends the confirmed values to advice. `word` quotes them for the user's shell. */
export function withSettings(
  advice: string,
  settings: readonly string[] | undefined,
  word: (text: string) => string,
): string {
  const flags = settings?.map((setting) => `--set ${word(setting)}`).join(' ');
  return flags ? `${advice} In this chart: ${flags}` : advice;
}
