// How a verification waits for a server that is ready before it has recovered its data.

/** What the command of a wait prints while the server has not started, or still recovers. */
export const STILL_RECOVERING = 'ordinal: still recovering';
/** What it prints if it cannot tell, because it can read no file of a running server. */
export const NO_SERVER_FOUND = 'ordinal: no server found';

export interface RecoveryWait {
  readonly database: string;
  readonly container: string;
  /** Why its command prints `NO_SERVER_FOUND`. */
  readonly whyUnseen: string;
  /** A shell command that ends when the server no longer recovers. */
  readonly command: string;
}
