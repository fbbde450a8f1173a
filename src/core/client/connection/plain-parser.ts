// Keeps V8 from optimizing undici's HTTP parser, which is WebAssembly. That takes 0.1 s of CPU time
// and 35 MiB in each process, and gains little, because the parser skips over bodies.
import { setFlagsFromString } from 'node:v8';
import type { buildConnector } from 'undici';

/** A function that is compiled lazily, after the flags are back, would be optimized. */
const FLAGS = ['wasm-dynamic-tiering', 'wasm-tier-up', 'wasm-lazy-compilation'];

let hasParser = false;

/** undici compiles its parser while it receives its first connection. */
export function withPlainParser(connect: buildConnector.connector): buildConnector.connector {
  return (target, done) =>
    connect(target, (...result) => {
      if (hasParser || result[0]) return done(...result);
      hasParser = true;
      for (const flag of FLAGS) setFlagsFromString(`--no-${flag}`);
      try {
        done(...result);
      } finally {
        // V8 rejects cached code, also that of Node.js itself, while a flag differs.
        for (const flag of FLAGS) setFlagsFromString(`--${flag}`);
      }
    });
}
