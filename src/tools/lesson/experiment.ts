// What the lesson is made of: plain data, for a terminal or a page to show.
import type { ManifestName } from './manifests.ts';

export interface LessonStep {
  readonly title: string;
  readonly experiments: readonly Experiment[];
}

/** Shown in the order of its fields; it runs between the guess and the answer. */
export interface Experiment {
  readonly id: string;
  /** Those that stand here for the first time. */
  readonly words: readonly Word[];
  readonly intro: string;
  /** Those that are new here. */
  readonly manifests: readonly ManifestName[];
  readonly question: string;
  readonly choices: readonly string[];
  /** The index of the right choice. */
  readonly answer: number;
  /** By names. Each is checked against the cluster whenever the experiment runs. */
  readonly claims: Readonly<Record<string, string>>;
  /** What it cures. */
  readonly mistake?: { readonly kind: 'belief' | 'habit'; readonly text: string };
  readonly moral: string;
}

export interface Word {
  readonly word: string;
  readonly meaning: string;
}
