// `ordinal ui` in a bundle of its own, a fifth of the other: its link comes sooner.
import { runCommandLine } from '../command-line.ts';
import { uiCommand } from '../commands/ui.ts';

export const programs = { ordinal: () => runCommandLine([uiCommand()]) };
