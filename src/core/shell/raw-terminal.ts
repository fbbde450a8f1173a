// Puts the user's terminal into raw mode, for a program that runs elsewhere.
import { spawnSync } from 'node:child_process';

/** Returns the function that restores the terminal. */
export function enterRawMode(): () => void {
  process.stdin.setRawMode(true);
  // Node.js leaves output processing on, which would add a carriage return to each line feed.
  spawnSync('stty', ['-opost'], { stdio: ['inherit', 'ignore', 'ignore'] });
  return () => void process.stdin.setRawMode(false);
}
