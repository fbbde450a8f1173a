// Loaded before a program on Linux, it has that take the ways that it takes on macOS; and what
// looks into /proc all the same finds nothing.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

Object.defineProperty(process, 'platform', { value: 'darwin' });
for (const name of ['openSync', 'readFileSync', 'readdirSync', 'readlinkSync', 'statSync']) {
  const real = fs[name];
  fs[name] = (path, ...rest) =>
    real(typeof path === 'string' ? path.replace(/^\/proc\b/, '/no-proc') : path, ...rest);
}
syncBuiltinESMExports();
