// Preloaded on Linux, this makes a program take its code paths for macOS. Code that reads /proc
// anyway finds nothing there.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

Object.defineProperty(process, 'platform', { value: 'darwin' });
for (const name of ['openSync', 'readFileSync', 'readdirSync', 'readlinkSync', 'statSync']) {
  const real = fs[name];
  fs[name] = (path, ...rest) =>
    real(typeof path === 'string' ? path.replace(/^\/proc\b/, '/no-proc') : path, ...rest);
}
syncBuiltinESMExports();
