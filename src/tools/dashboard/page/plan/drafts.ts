// Texts that were not applied yet. They stay in memory only, because they may have Secrets, so the
// browser asks before it discards them.

export interface Draft {
  readonly text: string;
  /** The text from which the edit started. */
  readonly before: string;
}

export const drafts = new Map<string, Draft>();

export function keepDraft(place: string, draft: Draft): void {
  if (draft.text.trim() === draft.before.trim()) drafts.delete(place);
  else drafts.set(place, draft);
}

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});
