// What the lesson is made of: plain data, for a terminal or a page to show.
import type { ManifestName } from './manifests.ts';

export interface LessonStep {
  readonly title: string;
  readonly experiments: readonly Experiment[];
}

/**
 * One experiment of the lesson. Its fields are shown in this order, and it runs after the learner
 * has guessed and before the answer is revealed.
 */
export interface Experiment {
  readonly id: string;
  /** The terms that this experiment introduces. */
  readonly words: readonly GlossaryEntry[];
  /** Words that the question does not need. They are explained after the guess. */
  readonly laterWords?: readonly GlossaryEntry[];
  readonly intro: string;
  /** The manifests that this experiment introduces. */
  readonly manifests: readonly ManifestName[];
  readonly question: string;
  readonly choices: readonly string[];
  /** The index of the right choice. */
  readonly answer: number;
  /**
   * The statements that the experiment proves, by name. Each is checked against the cluster on
   * every run.
   */
  readonly claims: Readonly<Record<string, string>>;
  /** The misconception or bad habit that the experiment corrects. */
  readonly mistake?: { readonly kind: 'belief' | 'habit'; readonly text: string };
  readonly moral: string;
}

export interface GlossaryEntry {
  readonly word: string;
  readonly meaning: string;
}
