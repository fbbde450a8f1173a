// Escapes user-supplied text for HTML and XML.

/** Also replaces the control characters that XML does not allow. */
export function escapeMarkup(text: string): string {
  return text
    .replaceAll(/[^\P{Cc}\n\t]|[\uFFFE\uFFFF]/gu, '?')
    .replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
