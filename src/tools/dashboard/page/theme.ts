// The dark or light theme, which follows the system until the user chooses one.
import { effect, signal } from '@preact/signals';

const system = matchMedia('(prefers-color-scheme: dark)');
const chosen = () => localStorage.getItem('theme') ?? (system.matches ? 'dark' : 'light');

export const theme = signal(chosen());
system.addEventListener('change', () => (theme.value = chosen()));
effect(() => void (document.documentElement.dataset['theme'] = theme.value));

export function switchTheme(): void {
  theme.value = theme.value === 'dark' ? 'light' : 'dark';
  localStorage.setItem('theme', theme.value);
}

/** Reads a theme colour for components that draw without CSS. */
export const colour = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
