// `ordinal up --detach` in a bundle of its own, a tenth of the other: it starts the server, which
// loads the rest.
import { runCommandLine } from '../command-line.ts';
import { upCommand } from '../commands/up.ts';

export const programs = { ordinal: () => runCommandLine([upCommand()]) };
